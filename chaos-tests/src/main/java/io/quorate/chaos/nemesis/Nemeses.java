package io.quorate.chaos.nemesis;

import io.quorate.chaos.day.Act;
import io.quorate.chaos.lab.Host.DiskUse;
import io.quorate.chaos.lab.Host.ProcessGroup;
import io.quorate.chaos.lab.Shape;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The catalog of all kinds of faults, by name. */
public final class Nemeses {
    private Nemeses() {}

    /** Returns the faults that apply to a lab of this shape. */
    public static List<Nemesis> applicableTo(Shape shape) {
        return all().stream().filter(nemesis -> nemesis.appliesTo(shape)).toList();
    }

    /** The groups into which the full tier divides the faults. */
    public enum Group {
        HOSTS,
        PROCESSES,
        NETWORKS,
        DISKS,
        CLOCKS,
        LOADS,
        MANUAL_ACTIONS,
        PAIRS
    }

    static List<Nemesis> all() {
        return in(Group.values());
    }

    /** Returns the faults of these groups. */
    public static List<Nemesis> in(Group... groups) {
        List<Nemesis> all = new ArrayList<>();
        for (Group group : groups) {
            switch (group) {
                case HOSTS -> addHosts(all);
                case PROCESSES -> addProcesses(all);
                case NETWORKS -> addNetworks(all);
                case DISKS -> addDisks(all);
                case CLOCKS -> addClocks(all);
                case LOADS -> addLoads(all);
                case MANUAL_ACTIONS -> addManualActions(all);
                case PAIRS -> addPairs(all);
            }
        }
        return List.copyOf(all);
    }

    private static void addHosts(List<Nemesis> all) {
        for (Target target : List.of(Target.PRIMARY, Target.STANDBY, Target.COORDINATOR)) {
            all.add(new HostKilled(target, false));
            all.add(new HostKilled(target, true));
            all.add(new HostFrozen(target));
        }
        all.add(new AllHostsKilled(false));
        all.add(new AllHostsKilled(true));
    }

    private static void addProcesses(List<Nemesis> all) {
        for (ProcessGroup part : List.of(
                ProcessGroup.AGENT,
                ProcessGroup.GUARDS,
                ProcessGroup.FIRST_PROCESS,
                ProcessGroup.POSTGRESQL,
                ProcessGroup.BACKEND)) {
            all.add(new PartKilled(Target.PRIMARY, part));
        }
        for (ProcessGroup part : List.of(
                ProcessGroup.AGENT,
                ProcessGroup.GUARDS,
                ProcessGroup.FENCES,
                ProcessGroup.FIRST_PROCESS,
                ProcessGroup.POSTGRESQL)) {
            all.add(new PartStopped(Target.PRIMARY, part));
        }
    }

    private static void addNetworks(List<Nemesis> all) {
        Arrays.stream(NetworkPartition.Kind.values()).map(NetworkPartition::new).forEach(all::add);
        Arrays.stream(PortCut.Service.values())
                .map(service -> new PortCut(Target.PRIMARY, service))
                .forEach(all::add);
        all.add(new Lossy(false));
        all.add(new Lossy(true));
        all.add(new Flapping(Target.PRIMARY));
        all.add(new NetworkSlow());
        all.add(new NamesFail());
    }

    private static void addDisks(List<Nemesis> all) {
        for (DiskUse use : DiskUse.values()) {
            all.add(new DiskReadOnly(use));
            all.add(new DiskHangs(use));
            all.add(new DiskFull(use));
            all.add(new DiskSlow(Target.PRIMARY, use));
        }
    }

    private static void addClocks(List<Nemesis> all) {
        Arrays.stream(ClockSet.Skew.values()).map(ClockSet::new).forEach(all::add);
    }

    private static void addLoads(List<Nemesis> all) {
        all.add(new CpuStarved());
        all.add(new Overloaded(Optional.empty()));
        all.add(new Overloaded(Optional.of(new NetworkPartition(NetworkPartition.Kind.PRIMARY_WITH_CLIENT))));
        all.add(new Overloaded(Optional.of(new PartStopped(Target.PRIMARY, ProcessGroup.AGENT))));
        all.add(new DiskThrottled());
        all.add(new MemoryPressure());
        all.add(new BackendsCrash());
    }

    private static void addManualActions(List<Nemesis> all) {
        all.add(new SwitchoverRequested());
        all.add(new StartedByHand(true));
        all.add(new StartedByHand(false));
        all.add(new OldCopyRestored());
        all.add(new StandbyReplaced());
        all.add(new SettingsChanged());
    }

    private static void addPairs(List<Nemesis> all) {
        Nemesis primaryIsGone = new HostKilled(Target.PRIMARY, false);
        all.add(new Together(primaryIsGone, new HostKilled(Target.STANDBY, true), false));
        all.add(new Together(
                new NetworkPartition(NetworkPartition.Kind.PRIMARY_WITH_CLIENT),
                new PartKilled(Target.STANDBY, ProcessGroup.AGENT),
                false));
        all.add(new Together(
                new PartStopped(Target.PRIMARY, ProcessGroup.AGENT), new HostFrozen(Target.STANDBY), false));
        all.add(new Together(new NamesFail(), primaryIsGone, false));
        all.add(new Together(new SettingsChanged(), primaryIsGone, false));
        all.add(new Together(new StandbyReplaced(), new PartKilled(Target.PRIMARY, ProcessGroup.AGENT), false));
    }

    /** Returns the faults that leave the target's host running, but slow or partly unreachable. */
    public static List<Nemesis> degrading(Target target) {
        List<Nemesis> faults = new ArrayList<>();
        // The coordinator can be a witness, which has no data disk.
        if (target == Target.PRIMARY || target == Target.STANDBY) {
            faults.add(new DiskSlow(target, DiskUse.DATA));
        }
        faults.add(new Flapping(target));
        if (target == Target.PRIMARY) {
            faults.add(new PortCut(target, PortCut.Service.POSTGRESQL));
        } else {
            faults.add(new DiskSlow(target, DiskUse.RAFT));
            faults.add(new PortCut(target, PortCut.Service.RAFT));
        }
        return List.copyOf(faults);
    }

    /** Returns a fault that performs a DBA action. It is not part of any fault list. */
    public static Nemesis of(Act act) {
        return new ActDone(act);
    }

    /** Returns a fault that performs a DBA action and kills the primary's host shortly afterwards. */
    public static Nemesis withLostHost(Act act) {
        return new Together(new ActDone(act), new HostKilled(Target.PRIMARY, false), act.keepsClients());
    }

    /**
     * Returns the fault with the given name.
     *
     * @throws IllegalArgumentException if there is no such fault
     */
    public static Nemesis named(String name) {
        // A move changes the lab permanently, and lost WAL leaves a second data directory on the disk, so random
        // plans include neither.
        return Stream.concat(
                        all().stream(),
                        Stream.of(new StandbyMoved(), new WalLost(Target.PRIMARY), new WalLost(Target.STANDBY)))
                .filter(nemesis -> nemesis.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown fault '" + name + "': expected one of "
                        + all().stream().map(Nemesis::name).toList()));
    }
}

package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Switchover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Injects the planned {@link Fault}s and repairs them later. */
final class Nemesis {
    private final World world;
    private final List<Host> hosts;
    private final List<Fault> armed = new ArrayList<>();
    private final List<Runnable> afterSuspicion = new ArrayList<>();
    private boolean isOver;

    Nemesis(World world) {
        this.world = world;
        this.hosts = List.copyOf(world.hosts());
        world.check().addListener(new Moments(this::onMoment));
    }

    void follow(List<Fault> plan) {
        plan.forEach(
                fault -> world.events().after(fault.when().at() - world.events().now(), () -> arm(fault)));
    }

    private void arm(Fault fault) {
        if (fault.when().moment() == Moment.ANY) {
            inject(fault);
        } else {
            armed.add(fault);
        }
    }

    private void onMoment(Moment moment) {
        if (moment == Moment.DOUBT) {
            afterSuspicion.forEach(end -> after(world.dice().millis(0, 120), end));
            afterSuspicion.clear();
        }
        for (Fault fault : List.copyOf(armed)) {
            if (fault.when().moment() == moment) {
                armed.remove(fault);
                after(fault.when().delay(), () -> inject(fault));
            }
        }
    }

    private void inject(Fault fault) {
        if (isOver) {
            return;
        }
        Host host = targetOf(fault);
        world.trace(fault.at(host.id()));
        world.coverage().onFault(fault, host);
        switch (fault.kind()) {
            case AGENT_IS_KILLED -> host.killAgent();
            case AGENT_IS_RESTARTED -> host.restartAgent(fault.durationNanos());
            case AGENT_FREEZES ->
                host.agent().ifPresent(agent -> during(fault, agent.process()::stop, agent.process()::continueRunning));
            case HOST_IS_SUSPENDED -> during(fault, host::suspend, host::resume);
            case HOST_LOSES_POWER -> during(fault, host::powerOff, host::powerOn);
            case ALL_LOSE_POWER -> {
                hosts.forEach(Host::powerOff);
                hosts.forEach(each ->
                        after(world.dice().millis(10, fault.durationNanos() / (double) Dice.MS), each::powerOn));
            }
            case ONE_GUARD_IS_KILLED -> {
                if (host.guard().arePaired()) {
                    host.guard().killOne();
                }
            }
            case WALL_CLOCK_IS_SET -> host.clock().setWall((fault.number() % 2 == 0 ? 1 : -1) * fault.durationNanos());
            case POSTGRES_IS_SLOW, GUARDS_ARE_SLOW -> overload(fault, host);
            case PORT_IS_BLOCKED -> {
                Network.PortFilter filter = world.dice()
                        .oneOf(List.of(
                                Network.PortFilter.DROP,
                                Network.PortFilter.REJECT,
                                Network.PortFilter.NEW_CONNECTIONS));
                hosts.forEach(other -> world.network().filterPort(other.id(), host.id(), filter));
                after(fault.durationNanos() + 8_000 * Dice.MS, world.network()::heal);
            }
            case PAUSE -> during(fault, this::pause, this::resume);
            case POLICY_CHANGES -> new PolicyOperator(world).request(fault.policyEdit());
            case COMMANDS_ARRIVE_LATE ->
                hosts.forEach(each -> during(fault, () -> each.delayCommands(true), () -> each.delayCommands(false)));
            case SWITCHOVER -> switchOver(host);
            case LEADER_IS_DEPOSED -> world.raft().depose();
            case IS_CUT_OFF, HEARS_NOBODY, IS_HEARD_BY_NOBODY, LINK_IS_CUT, NETWORK_IS_SLOW ->
                disturbNetwork(fault, host);
            case IS_CUT_OFF_UNTIL_DOUBTED, SEEMS_LOST, IS_DOUBTED_FOR_NOTHING, REPORTS_ARE_LOST, CONFIRMS_LATE ->
                alarm(fault, host);
            default -> injectIntoServer(fault, host);
        }
    }

    private void overload(Fault fault, Host host) {
        if (fault.kind() == Fault.Kind.POSTGRES_IS_SLOW) {
            host.overload(true);
            after(4 * fault.durationNanos(), () -> host.overload(false));
        } else {
            host.guard().delay(world.parts().slowGuardDelay());
            after(4 * fault.durationNanos(), () -> host.guard().delay(0));
        }
    }

    private void alarm(Fault fault, Host host) {
        switch (fault.kind()) {
            case IS_DOUBTED_FOR_NOTHING ->
                world.newest()
                        .lease()
                        .ifPresent(lease -> world.submit(new DoubtLease(lease.epoch(), lease.renewals())));
            case REPORTS_ARE_LOST -> during(fault, () -> host.loseReports(true), () -> host.loseReports(false));
            case CONFIRMS_LATE ->
                during(fault, () -> host.confirmLate(fault.durationNanos() / 4), () -> host.confirmLate(0));
            default -> {
                long longest = fault.durationNanos() + 1_500 * Dice.MS;
                disturbNetwork(new Fault(Fault.Kind.IS_CUT_OFF, fault.when(), longest, true, 0, 0), host);
                afterSuspicion.add(world.network()::heal);
                if (fault.kind() == Fault.Kind.SEEMS_LOST) {
                    host.agent().ifPresent(agent -> {
                        agent.process().stop();
                        after(longest, agent.process()::continueRunning);
                    });
                }
            }
        }
    }

    private void injectIntoServer(Fault fault, Host host) {
        SimPostgres server = host.postgres();
        switch (fault.kind()) {
            case POSTGRES_CRASHES -> {
                if (server.isRunning()) {
                    server.kill();
                }
            }
            case POSTGRES_HANGS -> during(fault, server::hang, server::resume);
            case WRITES_HANG -> {
                world.hangWrites(host.id());
                during(fault, server::hangWrites, server::resume);
            }
            case STREAMS_SLOWLY -> during(fault, () -> server.streamSlowly(true), () -> server.streamSlowly(false));
            case REPLAYS_SLOWLY -> during(fault, () -> server.pauseReplay(true), () -> server.pauseReplay(false));
            case DISK_IS_LOST -> replaceDisk(host, server.disk::lose);
            case DISK_IS_RESTORED -> {
                Disk copied = hosts.get(fault.other()).postgres().disk;
                replaceDisk(host, () -> server.disk.restore(copied, world.nextIncarnation(host.id())));
            }
            case LOSES_FLUSHED_WAL -> new WalLossFault(world, host, fault).inject();
            case STARTED_BY_HAND -> startByHand(host);
            case STARTED_BY_HAND_IN_A_LOOP -> host.manualStarts().repeatFor(fault.durationNanos());
            case POSTGRES_IS_RESTARTED -> host.restartServer();
            case DISK_IS_REVERTED -> {
                if (!server.isRunning()) {
                    server.disk.revert(fault.other() % 2 == 0);
                }
            }
            default -> throw new IllegalArgumentException("unsupported fault: " + fault);
        }
    }

    private Host targetOf(Fault fault) {
        return world.newest()
                .lease()
                .filter(lease -> fault.targetsPrimary() && !fault.kind().targetsStandby())
                .map(lease -> world.host(lease.holder()))
                .orElseGet(() -> hosts.get(fault.number()));
    }

    private void disturbNetwork(Fault fault, Host host) {
        Network network = world.network();
        for (Host other : hosts) {
            boolean isTarget = fault.kind() != Fault.Kind.LINK_IS_CUT || other == hosts.get(fault.other());
            if (other == host || !isTarget) {
                continue;
            }
            if (fault.kind() != Fault.Kind.HEARS_NOBODY && fault.kind() != Fault.Kind.NETWORK_IS_SLOW) {
                network.cut(host.id(), other.id());
            }
            if (fault.kind() != Fault.Kind.IS_HEARD_BY_NOBODY && fault.kind() != Fault.Kind.NETWORK_IS_SLOW) {
                network.cut(other.id(), host.id());
            }
        }
        if (fault.kind() == Fault.Kind.NETWORK_IS_SLOW) {
            network.slowDown(80);
        }
        after(fault.durationNanos(), network::heal);
    }

    private void during(Fault fault, Runnable begin, Runnable end) {
        begin.run();
        after(fault.durationNanos(), end);
    }

    private void after(long nanos, Runnable end) {
        world.events().after(nanos, end);
    }

    /**
     * Replaces the disk of a standby, and only if the other disks are intact. Otherwise the writes that only the last
     * lease holder has, or that only both nodes have, would be lost with the disks, and an operator would have to
     * decide.
     */
    private void replaceDisk(Host host, Runnable replacement) {
        ClusterState state = world.newest();
        List<Host> holding = hosts.stream().filter(each -> !each.isWitness()).toList();
        boolean areOthersIntact =
                holding.stream().allMatch(each -> each.postgres().disk.directory == DataDirectory.PRESENT);
        boolean areAllSynchronous = state.established()
                .filter(sync -> sync.members().size() == holding.size() - 1)
                .filter(sync -> !sync.holder().equals(host.id()))
                .isPresent();
        if (!host.isWitness() && areOthersIntact && areAllSynchronous) {
            if (host.postgres().isRunning()) {
                host.postgres().kill();
            }
            replacement.run();
        }
    }

    private void startByHand(Host host) {
        if (!host.isOff() && !host.isSuspended()) {
            host.postgres().startByHand();
        }
    }

    private void pause() {
        world.submit(new PauseCluster("a test"));
    }

    void resume() {
        if (world.newest().pause().kind() == PauseState.Kind.PAUSED) {
            world.submit(new ResumeCluster("a test"));
        }
    }

    private void switchOver(Host to) {
        ClusterState state = world.newest();
        Optional<NodeId> from = state.lease().map(Lease::holder);
        world.submit(new BeginSwitchover(
                state.lastSwitchoverId() + 1,
                Switchover.Kind.SWITCHOVER,
                from,
                to.id(),
                "a test",
                state.pause().blocksLeaseChanges()));
    }

    /** Proposes the format until it is in effect, because the Raft leader may lose the proposal. */
    void useFormat(int format) {
        if (world.newest().formatVersion() < format) {
            world.submit(new UseFormat(format));
            after(500 * Dice.MS, () -> useFormat(format));
        }
    }

    /** Repairs all faults that can be repaired. The cluster must then recover on its own. */
    void heal() {
        world.trace("all faults are repaired");
        isOver = true;
        world.network().heal();
        world.endErrors();
        for (Host host : hosts) {
            host.resume();
            host.powerOn();
            host.manualStarts().kill();
            host.loseReports(false);
            host.confirmLate(0);
            host.delayCommands(false);
            host.overload(false);
            host.guard().delay(0);
            host.postgres().resume();
            host.postgres().streamSlowly(false);
            host.postgres().pauseReplay(false);
            host.agent().ifPresent(agent -> agent.process().continueRunning());
        }
        resume();
        after(2_000 * Dice.MS, this::resume);
        after(8_000 * Dice.MS, this::resume);
        if (world.walLoss().hasOccurred()) {
            new HintOperator(world).begin();
        }
        if (world.parts().policyMode() == PolicyMode.WITH_FAULTS) {
            new PolicyOperator(world).keepUnblocked();
        }
    }
}

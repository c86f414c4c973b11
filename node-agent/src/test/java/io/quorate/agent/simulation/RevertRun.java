package io.quorate.agent.simulation;

import io.quorate.agent.core.decision.operator.Finding;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * One run in which a whole node is reverted to a snapshot: its data directory, its state files and its Raft state. A write
 * is protected if it was acknowledged 3 s before the fault and an unreverted disk has it. It must end up on the primary, or
 * on a node that a critical problem names, until an operator accepts its loss.
 */
final class RevertRun implements Invariant {
    private static final long SECOND = 1000 * Dice.MS;
    private static final long WINDOW = 3 * SECOND;

    /** The situations that a run can reach. */
    enum Outcome {
        REVERTED_ALONE,
        REVERTED_WITHOUT_PRIMARY,
        RAFT_LOG_FORKED,
        TIMELINE_ISSUED_TWICE,
        REWIND_REFUSED,
        FORCED_FAILOVER
    }

    private record Acknowledgement(long at, Wal write) {}

    private final Dice dice;
    private final World world;
    private final Nemesis nemesis;
    private final Set<Outcome> outcomes = EnumSet.noneOf(Outcome.class);
    private final List<Acknowledgement> acknowledgements = new ArrayList<>();
    private final Set<Timeline> timelines = new HashSet<>();
    private Optional<RunTracer> tracer = Optional.empty();
    private Wal lastProtected = Wal.EMPTY;
    private boolean wasPaused;

    /** True if an operator has chosen a primary before the cluster had continued without the protected writes. */
    private boolean isLossAccepted;

    RevertRun(long seed, Parts parts) {
        dice = new Dice(seed ^ 0x5DEECE66DL);
        ClusterProfile usual = ClusterProfile.defaults(3);
        ClusterProfile profile =
                new ClusterProfile(3, dice.happens(0.5), usual.priorities(), usual.settings(), usual.machines());
        world = new World(seed, profile, parts);
        // The other invariants assume that the Raft log and the disks forget nothing.
        world.check().disableAll();
        List.of(this, new OneWritablePrimary(world), new IncompleteDataNeverStarted(world))
                .forEach(world.check()::addListener);
        nemesis = new Nemesis(world);
    }

    /** Repeats a run without a seeded bug, and returns its last events. */
    static String trace(long seed) {
        OperationNotes notes = new OperationNotes();
        RevertRun run = new RevertRun(seed, notes);
        try (RunTracer tracer = new RunTracer(run.world, notes)) {
            run.tracer = Optional.of(tracer);
            return run.run().orElse("no invariant was violated") + "\n" + tracer.text();
        }
    }

    Set<Outcome> outcomes() {
        return outcomes;
    }

    /** Returns a description of the violated invariant, if there is one. */
    Optional<String> run() {
        try {
            simulate();
            return Optional.empty();
        } catch (Violation found) {
            return Optional.of(
                    found.getMessage() + " " + outcomes + "\n" + world + "\n" + new HintOperator(world).findings());
        } finally {
            world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
        }
    }

    private void simulate() {
        world.hosts().forEach(Host::startAgent);
        nemesis.useFormat(ClusterState.FORMAT_VERSION);
        require(until(60 * SECOND, this::isHealthy), "the cluster was not created");
        tracer.ifPresent(RunTracer::begin);
        new Clients(world, dice.split()).begin(3);
        pass(1, 3);
        injectRevert();
        pass(3, 20);
        nemesis.resume();
        if (!outcomes.contains(Outcome.RAFT_LOG_FORKED) && dice.happens(0.3)) {
            forceFailover();
        }
        nemesis.heal();
        pass(3, 3);
        until(25 * SECOND, this::isHealthy);
        requireServedOrReported();

        new HintOperator(world, dice.happens(0.5)).begin();
        require(until(120 * SECOND, this::isHealthy), "the commands in the hints have not repaired the cluster");
    }

    private void injectRevert() {
        Outcome kind = dice.oneOf(List.of(
                Outcome.REVERTED_ALONE,
                Outcome.REVERTED_WITHOUT_PRIMARY,
                Outcome.REVERTED_WITHOUT_PRIMARY,
                Outcome.RAFT_LOG_FORKED,
                Outcome.RAFT_LOG_FORKED,
                Outcome.RAFT_LOG_FORKED));
        Host reverted = dice.oneOf(world.hosts());
        Host stale = dice.oneOf(
                world.hosts().stream().filter(host -> host != reverted).toList());
        Runnable revertDisk = reverted.postgres().disk.takeImage();
        AppliedState applied = reverted.raft().applied();
        world.trace("a snapshot is taken of " + reverted.id());
        pass(0.2, 2);
        if (kind == Outcome.RAFT_LOG_FORKED) {
            powerOff(stale);
        } else if (dice.happens(0.3)) {
            stale.postgres().streamSlowly(true);
        }
        pass(1, 8);
        changeCluster();
        pass(4, 10);

        protectWrites(reverted);
        outcomes.add(kind);
        if (kind == Outcome.RAFT_LOG_FORKED) {
            world.hosts().forEach(this::powerOff);
            world.raft().forkAt(stale.raft().applied().state());
            stale.powerOn();
        } else if (kind == Outcome.REVERTED_WITHOUT_PRIMARY) {
            holder().ifPresent(this::powerOff);
        }
        powerOff(reverted);
        revertDisk.run();
        reverted.raft().revertTo(applied);
        world.trace(
                reverted.id() + " is reverted to " + reverted.postgres().disk.wal + "; protected: " + lastProtected);
        pass(1.5, 8);
        reverted.powerOn();
    }

    /** Causes a promotion that the snapshot does not know, or a pause, during which no renewal carries the position. */
    private void changeCluster() {
        Fault.Kind kind = dice.oneOf(List.of(Fault.Kind.SWITCHOVER, Fault.Kind.POSTGRES_CRASHES, Fault.Kind.PAUSE));
        if (dice.happens(0.6)) {
            nemesis.follow(List.of(new Fault(
                    kind,
                    Fault.When.at(world.events().now()),
                    20 * SECOND,
                    kind != Fault.Kind.SWITCHOVER,
                    dice.between(0, 2),
                    0)));
        }
    }

    private void protectWrites(Host reverted) {
        for (Acknowledgement each : acknowledgements) {
            if (each.at() <= world.events().now() - WINDOW
                    && world.others(reverted.id()).stream().anyMatch(server -> has(server, each.write()))) {
                lastProtected = each.write();
            }
        }
    }

    /** Accepts the loss instead of waiting for the last primary, which must still be able to rejoin. */
    private void forceFailover() {
        ClusterState state = world.newest();
        world.servers().stream()
                .filter(server -> server.isRunning() && state.lease().isEmpty())
                .findFirst()
                .ifPresent(server -> {
                    world.submit(new BeginSwitchover(
                            state.lastSwitchoverId() + 1,
                            Switchover.Kind.FAILOVER,
                            Optional.empty(),
                            server.node,
                            "a test"));
                    pass(3, 8);
                    isLossAccepted = outcomes.contains(Outcome.FORCED_FAILOVER);
                });
    }

    private void requireServedOrReported() {
        Optional<SimPostgres> primary = holder().map(Host::postgres).filter(SimPostgres::isWritable);
        if (primary.filter(server -> has(server, lastProtected)).isPresent()) {
            return;
        }
        List<Finding> critical = new HintOperator(world)
                .findings().stream()
                        .filter(finding -> finding.severity().severity().equals("critical"))
                        .toList();
        require(
                world.servers().stream()
                        .filter(server -> has(server, lastProtected))
                        .anyMatch(server -> critical.stream()
                                .anyMatch(finding -> finding.node().equals(Optional.of(server.node))
                                        || (primary.isEmpty() && finding.what().contains(server.node.name())))),
                "no critical problem names a node with " + lastProtected);
        require(
                primary.isEmpty()
                        || !world.newest().acknowledgements().incomplete().isEmpty(),
                "the history does not show the loss");
    }

    @Override
    public void check() {
        if (world.servers().stream()
                .noneMatch(
                        server -> has(server, lastProtected) || world.walLoss().isReinitRequested(server.node))) {
            throw new Violation("the last copy of " + lastProtected + " is discarded");
        }
    }

    @Override
    public void acknowledged(SimPostgres primary, Wal write) {
        acknowledgements.add(new Acknowledgement(world.events().now(), write));
    }

    @Override
    public void becameWritable(SimPostgres primary) {
        if (!timelines.add(primary.disk.wal.timeline())) {
            outcomes.add(Outcome.TIMELINE_ISSUED_TWICE);
        }
        Wal wal = primary.disk.wal;
        world.newest()
                .acknowledgements()
                .position()
                .ifPresent(position -> require(
                        wal.forks().stream()
                                .anyMatch(
                                        fork -> fork.timeline().equals(position.timeline()) && fork.reaches(position)),
                        primary.node + " is promoted without the recorded position " + position));
        // Neither a forked Raft log nor that of a paused cluster has a recent position.
        require(
                has(primary, lastProtected) || outcomes.contains(Outcome.RAFT_LOG_FORKED) || wasPaused,
                primary.node + " is promoted without the protected " + lastProtected);
    }

    @Override
    public void committed(ClusterCommand command) {
        wasPaused |= command instanceof PauseCluster;
        if (command instanceof GrantLease grant && grant.evidence() instanceof Evidence.OperatorChoice) {
            outcomes.add(Outcome.FORCED_FAILOVER);
            lastProtected = lastProtected.sharedWith(world.host(grant.holder()).postgres().disk.wal);
        }
    }

    @Override
    public void published(NodeStatus status) {
        if (status.isRewindRefused()) {
            outcomes.add(Outcome.REWIND_REFUSED);
            require(!isLossAccepted, status.node() + " refuses a rewind although the loss was accepted");
        }
    }

    private static boolean has(SimPostgres server, Wal write) {
        return !server.disk.isHalfCopied && write.isPrefixOf(server.disk.flushedWal());
    }

    private Optional<Host> holder() {
        return world.newest().lease().map(lease -> world.host(lease.holder()));
    }

    private boolean isHealthy() {
        return SimulationRun.isHealthy(world)
                && world.newest().acknowledgements().keptBy().isEmpty();
    }

    private void powerOff(Host host) {
        world.trace(host.id() + ": host loses power");
        host.powerOff();
    }

    private void pass(double minSeconds, double maxSeconds) {
        until(dice.millis(minSeconds * 1000, maxSeconds * 1000), () -> false);
    }

    private boolean until(long nanos, BooleanSupplier condition) {
        long end = world.events().now() + nanos;
        while (world.events().next(end)) {
            tracer.ifPresent(RunTracer::observe);
            world.check().check();
            if (condition.getAsBoolean()) {
                return true;
            }
        }
        return false;
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new Violation(otherwise);
        }
    }
}

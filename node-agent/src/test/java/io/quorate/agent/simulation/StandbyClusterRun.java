package io.quorate.agent.simulation;

import io.quorate.agent.core.decision.standbycluster.RoleChange;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * One run of two clusters with independent faults, in which an operator keeps switching the sites over. The operator also tries
 * to promote the standby cluster at all other times, such as during a failover or a switchover of its source.
 */
final class StandbyClusterRun {
    private static final long SECOND = 1000 * Dice.MS;
    private static final int FAULT_SECONDS = 30;

    /** The situations that a run can reach. */
    enum Outcome {
        SWITCHED_OVER,
        SOURCE_CHANGED_PRIMARY,
        DEMOTION_CANCELLED,
        /** No candidate of the standby cluster had usable data, so the operator promoted the demoted cluster again. */
        DEMOTION_REVERSED,
        /** The standby cluster was promoted during a network partition, and its former source was demoted. */
        TAKEN_OVER,
        /** The standby cluster was promoted during a network partition, and then demoted again. */
        REHEARSED
    }

    private final Dice dice;
    private final Events events;
    private final List<Site> sites;
    private final Set<Outcome> outcomes = EnumSet.noneOf(Outcome.class);
    private final Map<Timeline, Wal> timelines = new HashMap<>();
    private final List<String> trace = new ArrayList<>();
    /** The cluster whose writes must be kept. */
    private Site active;

    private Wal acknowledged = Wal.EMPTY;
    private Optional<Outcome> plannedSplit = Optional.empty();
    /** True from a false confirmation until one of the clusters follows again. */
    private boolean isSplit;

    private boolean isRepaired;
    private long nextDemotion;

    StandbyClusterRun(long seed, Parts parts) {
        dice = new Dice(seed ^ 0x5DEECE66DL);
        World first = new World(seed, ClusterProfile.of(dice.split()), parts);
        World second =
                new World(~seed, ClusterProfile.of(dice.split()), parts, UnaryOperator.identity(), Optional.of(first));
        events = first.events();
        sites = List.of(new Site(first, second), new Site(second, first));
        active = sites.get(0);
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
            return Optional.of(found.getMessage() + "\n" + String.join("\n", trace) + "\n" + sites);
        } finally {
            sites.forEach(
                    site -> site.world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill)));
        }
    }

    private void simulate() {
        active.start();
        require(until(60, () -> SimulationRun.isHealthy(active.world)), "the source was not created");
        standby().start();
        require(until(60, this::isSettled), "the standby cluster does not follow");
        if (dice.happens(0.4)) {
            plannedSplit = Optional.of(dice.oneOf(List.of(Outcome.TAKEN_OVER, Outcome.REHEARSED)));
        }
        nextDemotion = events.now() + dice.millis(0, 15_000);
        sites.forEach(Site::beginFaults);
        operate();
        until(FAULT_SECONDS, () -> false);
        isRepaired = true;
        sites.forEach(site -> site.nemesis.heal());
        until(3, () -> false);
        require(until(120, this::isSettled), "the clusters have not settled");
    }

    private void operate() {
        events.after(dice.millis(50, 400), this::operate);
        Site standby = standby();
        boolean isDue = !isRepaired && events.now() >= nextDemotion;
        if (isSplit) {
            if (active.world.newest().established().isPresent() && dice.happens(0.1)) {
                standby.source.demote();
            }
        } else if (plannedSplit.isPresent() && isDue) {
            partition(1, 3 * SECOND);
            standby.promote(true, change -> true);
        } else if (active.world.newest().isFollowing()) {
            standby.promote(false, this::keepsAllWrites);
            active.promote(isRepaired && standby.cannotCatchUp(), this::keepsAllWrites);
        } else {
            standby.promote(false, change -> true);
            if (active.world.newest().isDemoting() && dice.happens(0.05)) {
                active.promote(false, change -> true);
            } else if (isDue) {
                active.source.demote();
            }
        }
        if (!isRepaired && dice.happens(0.01)) {
            partition(dice.between(0.3, 1.0), dice.millis(200, 6_000));
        }
    }

    /** Trusts "no loss". That is not reported while a source host stays down, so the operator then compares the positions. */
    private boolean keepsAllWrites(RoleChange change) {
        return change.isLossless()
                || (isRepaired
                        && change.node()
                                .flatMap(active.world::postgres)
                                .flatMap(server -> server.disk.flushedWal().shutdownCheckpoint())
                                .equals(active.world.newest().standby().flatMap(StandbyCluster::demotedAt)));
    }

    /** Cuts the given share of the links between the clusters. */
    private void partition(double share, long nanos) {
        World world = active.world;
        for (SimPostgres own : world.servers()) {
            world.remote().stream()
                    .filter(any -> dice.happens(share))
                    .forEach(other -> world.network().cut(own.node, other.node));
        }
        events.after(nanos, world.network()::heal);
    }

    private Site standby() {
        return sites.get(1 - sites.indexOf(active));
    }

    private boolean isSettled() {
        ClusterState state = active.world.newest();
        return !isSplit
                && !state.isDemoting()
                && standby().world.servers().stream()
                        .allMatch(server -> server.isStreaming()
                                && server.upstream().equals(state.lease().map(Lease::holder)))
                && SimulationRun.isHealthy(active.world);
    }

    private boolean until(int seconds, BooleanSupplier condition) {
        long end = events.now() + seconds * SECOND;
        while (events.next(end)) {
            sites.forEach(site -> site.world.check().check());
            require(
                    isSplit || !standby().isWritable() || !active.isWritable(),
                    "both clusters are writable without a confirmation");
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

    /** One of the clusters, with the invariants that concern both. */
    private final class Site implements Invariant {
        final World world;
        final SimSource source;
        final Nemesis nemesis;
        /** True until the next acknowledged write if a promotion has announced a loss, or an election was asynchronous. */
        private boolean mayLoseWrites;

        Site(World world, World other) {
            this.world = world;
            this.source = new SimSource(world, other);
            // The other invariants would demand the writes that an operator has given up.
            world.check().disableAll();
            List.of(
                            this,
                            world.walLoss(),
                            new StartedByHandIsReadOnly(),
                            new OneWritablePrimary(world),
                            new ElectionsAreNotDelayed(world),
                            new PromotedAsHolder(world),
                            new OneHolderPerEpoch(world),
                            new IncompleteDataNeverStarted(world))
                    .forEach(world.check()::addListener);
            world.onTrace(line -> trace.add(events.now() / Dice.MS + " ms, cluster of "
                    + world.hosts().get(0).id() + ": " + line));
            this.nemesis = new Nemesis(world);
        }

        void start() {
            world.hosts().forEach(Host::startAgent);
            nemesis.useFormat(ClusterState.FORMAT_VERSION);
            source.watch();
        }

        void beginFaults() {
            new Clients(world, dice.split()).begin(3);
            world.beginErrors();
            List<Fault> faults = new FaultPlan(
                            dice.split(), world.hosts().size(), world.parts().faults(), false)
                    .draw(events.now(), FAULT_SECONDS * SECOND);
            // With all faults in both clusters, few demotions would pass their checks.
            double share = dice.between(0.2, 1.0);
            nemesis.follow(faults.stream().filter(any -> dice.happens(share)).toList());
        }

        void promote(boolean isConfirmed, Predicate<RoleChange> isWanted) {
            source.checkPromotion(isConfirmed)
                    .filter(isWanted)
                    .flatMap(RoleChange::command)
                    .ifPresent(source::propose);
        }

        boolean isWritable() {
            for (Host host : world.hosts()) {
                if (host.postgres().isWritable() && !host.isWakingUp()) {
                    return true;
                }
            }
            return false;
        }

        /** Returns true if every candidate needs a rewind or a clone, which a demoted source cannot supply. */
        boolean cannotCatchUp() {
            Optional<WalPosition> end = active.world.newest().standby().flatMap(StandbyCluster::demotedAt);
            return world.remote().stream()
                    .map(server -> server.disk.wal)
                    .filter(wal -> wal.shutdownCheckpoint().equals(end))
                    .anyMatch(last -> world.servers().stream()
                            .filter(server -> world.newest()
                                            .latestMember(server.node)
                                            .orElseThrow()
                                            .priority()
                                    > 0)
                            .noneMatch(server -> server.disk.directory == DataDirectory.PRESENT
                                    && server.disk.wal.isPrefixOf(last)));
        }

        @Override
        public void committed(ClusterCommand command) {
            if (command instanceof SourceCommand.Promote promote) {
                promoted(promote);
            } else if (command instanceof ClusterCommand.GrantLease) {
                mayLoseWrites |= world.newest().settings().isAsync();
                if (!acknowledged.equals(Wal.EMPTY)) {
                    outcomes.add(Outcome.SOURCE_CHANGED_PRIMARY);
                }
            } else if (command instanceof SourceCommand.Forget) {
                outcomes.add(Outcome.DEMOTION_CANCELLED);
            } else if (!(command instanceof SourceCommand.Follow
                    || command instanceof ClusterCommand.ReleaseLease
                    || command instanceof ClusterCommand.ReportPromoted)) {
                return;
            }
            world.trace(command.toString());
            world.newest()
                    .standby()
                    .flatMap(StandbyCluster::demotedAt)
                    .filter(end -> this == active && command instanceof ClusterCommand.ReleaseLease)
                    .ifPresent(end -> require(
                            world.remote().stream()
                                    .anyMatch(
                                            server -> server.disk.wal.timeline().equals(end.timeline())),
                            "the primary has stopped before the standby cluster reached its timeline"));
            isSplit &= !standby().world.newest().isFollowing();
        }

        private void promoted(SourceCommand.Promote command) {
            boolean isConfirmedFalsely = command.isConfirmed() && plannedSplit.isPresent();
            Outcome outcome = isConfirmedFalsely
                    ? plannedSplit.orElseThrow()
                    : this == active ? Outcome.DEMOTION_REVERSED : Outcome.SWITCHED_OVER;
            outcomes.add(outcome);
            isSplit = isConfirmedFalsely;
            mayLoseWrites = isConfirmedFalsely;
            plannedSplit = Optional.empty();
            nextDemotion = events.now() + dice.millis(0, 8_000);
            if (outcome != Outcome.REHEARSED) {
                active = this;
            }
            require(
                    isSplit || standby().world.newest().isFollowing(),
                    "both clusters can grant leases without a confirmation");
        }

        @Override
        public void becameWritable(SimPostgres primary) {
            Wal wal = primary.disk.wal;
            require(
                    timelines.put(wal.timeline(), wal) == null || outcomes.contains(Outcome.DEMOTION_REVERSED),
                    "timeline " + wal.timeline() + " has two histories");
            if (isCurrent(primary)) {
                require(
                        mayLoseWrites || acknowledged.isPrefixOf(wal),
                        primary.node + " has lost the acknowledged " + acknowledged);
                acknowledged = acknowledged.sharedWith(wal);
            }
        }

        @Override
        public void acknowledged(SimPostgres primary, Wal write) {
            if (isCurrent(primary) && write.length() > acknowledged.length()) {
                acknowledged = write;
                mayLoseWrites = false;
            }
        }

        private boolean isCurrent(SimPostgres primary) {
            return this == active && primary.disk.epoch.equals(world.newest().lastEpoch());
        }

        @Override
        public String toString() {
            return world + "\n" + world.newest().standby() + "\npromotion: "
                    + source.checkPromotion(false).map(RoleChange::reason) + "\n";
        }
    }
}

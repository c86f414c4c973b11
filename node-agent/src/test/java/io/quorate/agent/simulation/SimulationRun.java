package io.quorate.agent.simulation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * One simulation run: a cluster is created, faults are injected, and finally all faults are repaired and the cluster
 * must recover on its own.
 */
final class SimulationRun {
    private static final long SECOND = 1000 * Dice.MS;
    private static final long BOOTSTRAP = 60 * SECOND;
    private static final long FAULT_PERIOD = 30 * SECOND;
    private static final long RECOVERY = 90 * SECOND;
    private static final int MAX_EPOCHS_IN_RECOVERY = 6;
    private static final int MAX_EVENTS = 3_000_000;
    private static final int CLIENTS = 6;

    private final long seed;
    private final World world;
    private final Dice dice;
    private final Clients clients;
    private final LogicalConsumer consumer;
    private final Nemesis nemesis;
    private final FaultPlan plan;
    private List<Fault> faults = List.of();
    private Optional<RunTracer> narrator = Optional.empty();

    /**
     * The result of a run.
     *
     * @param epochs the number of epochs, including the first
     * @param violation a detailed description of the violated invariant, if any
     */
    record Result(
            long seed,
            List<Fault> faults,
            long events,
            long writes,
            long acknowledged,
            long epochs,
            Overlaps.Count suspicions,
            Map<RestartSituation, Long> restarts,
            PolicyCoverage.Counts policies,
            Set<WalLossOutcome> walLoss,
            LogicalConsumer.Progress consumer,
            Optional<String> violation) {}

    private SimulationRun(long seed, Parts parts) {
        this.seed = seed;
        this.dice = new Dice(seed ^ 0x5DEECE66DL);
        ClusterProfile drawn = ClusterProfile.of(dice.split());
        boolean startsEager = parts.isEager() && (parts.policyMode() == PolicyMode.UNCHANGED || dice.happens(0.35));
        ClusterProfile sort = startsEager ? drawn.eager() : drawn;
        this.world = parts.hasSites() ? SiteProfile.draw(seed, sort.machines(), parts) : new World(seed, sort, parts);
        this.clients = new Clients(world, dice.split());
        this.consumer = new LogicalConsumer(world);
        this.nemesis = new Nemesis(world);
        this.plan = new FaultPlan(dice.split(), world.hosts().size(), parts.faults(), parts.isEager());
    }

    /** Runs a simulation with the faults drawn from the seed. */
    static Result of(long seed, Parts parts) {
        return new SimulationRun(seed, parts).withConsumer().run(Optional.empty());
    }

    /** Runs a simulation without the logical consumer, whose violation could hide that of another invariant. */
    static Result withoutConsumer(long seed, Parts parts) {
        return new SimulationRun(seed, parts).run(Optional.empty());
    }

    /** Runs a simulation with the given faults instead of the drawn ones. */
    static Result of(long seed, Parts parts, List<Fault> faults) {
        return new SimulationRun(seed, parts).withConsumer().run(Optional.of(faults));
    }

    /** Returns the line-by-line trace of a run whose agents have no seeded bug. */
    static String trace(long seed, List<Fault> faults) {
        return trace(seed, faults, Parts.REAL);
    }

    static String trace(long seed, List<Fault> faults, Parts like) {
        OperationNotes notes = new OperationNotes(like);
        SimulationRun simulation = new SimulationRun(seed, notes).withConsumer();
        try (RunTracer narrator = new RunTracer(simulation.world, notes)) {
            simulation.narrator = Optional.of(narrator);
            String end = simulation.run(Optional.of(faults)).violation().orElse("no invariant was violated");
            return narrator.text() + "\n" + end.lines().findFirst().orElse("");
        }
    }

    private SimulationRun withConsumer() {
        world.check().addListener(consumer);
        return this;
    }

    private Result run(Optional<List<Fault>> given) {
        Optional<String> violation = Optional.empty();
        try {
            simulate(given);
        } catch (Violation found) {
            violation = Optional.of(found.getMessage() + "\n\ncurrent state:\n" + world);
        }
        world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
        return new Result(
                seed,
                faults,
                world.events().scheduledCount(),
                clients.writes(),
                clients.acknowledged(),
                world.newest().lastEpoch().number(),
                world.overlaps().count(),
                world.restarts().counts(),
                world.coverage().counts(),
                world.walLoss().outcomes(),
                consumer.progress(),
                violation);
    }

    private void simulate(Optional<List<Fault>> given) {
        world.hosts().forEach(Host::startAgent);
        if (world.parts().isEager()) {
            nemesis.useFormat(world.parts().format());
        }
        if (!advanceUntilHealthy(BOOTSTRAP)) {
            throw new Violation("the cluster was not created within 60 s");
        }
        narrator.ifPresent(RunTracer::begin);
        clients.begin(CLIENTS);
        PolicyMode mode = world.parts().policyMode();
        if (mode == PolicyMode.WITHOUT_FAULTS) {
            world.check().addListener(new UndisturbedChanges(world));
        } else {
            world.beginErrors();
        }
        List<Fault> drawn = plan.draw(world.events().now() + SECOND, FAULT_PERIOD);
        if (mode != PolicyMode.UNCHANGED) {
            drawn = new PolicyPlan(dice.split(), world.hosts().size())
                    .addTo(drawn, world.events().now() + SECOND, FAULT_PERIOD, mode);
        }
        faults = given.orElse(drawn);
        useFormat();
        nemesis.follow(faults);
        advanceTo(world.events().now() + SECOND + FAULT_PERIOD + 5 * SECOND);
        nemesis.heal();
        long epochBefore = world.newest().lastEpoch().number();
        if (!advanceUntilHealthy(RECOVERY)) {
            throw new Violation("the cluster has not recovered within 90 s");
        }
        long epochs = world.newest().lastEpoch().number() - epochBefore;
        if (epochs > MAX_EPOCHS_IN_RECOVERY) {
            throw new Violation("the recovery took " + epochs + " epochs");
        }
        if (mode == PolicyMode.UNCHANGED
                && faults.stream().anyMatch(fault -> fault.kind() == Fault.Kind.POSTGRES_IS_RESTARTED)) {
            new UndisturbedRestart(world, this::advanceTo).check();
        }
        advanceTo(world.events().now() + 3 * SECOND);
    }

    /** Schedules the upgrade of the Raft log format, either before the first fault or while faults are injected. */
    private void useFormat() {
        int format = world.parts().format();
        if (format > ClusterState.FIRST_FORMAT_VERSION) {
            long later = seed % 2 == 0 ? 0 : dice.millis(0, FAULT_PERIOD / (double) Dice.MS);
            world.events().after(later, () -> nemesis.useFormat(format));
        }
    }

    private void advanceTo(long until) {
        while (world.events().next(until)) {
            world.check().check();
            narrator.ifPresent(RunTracer::observe);
            checkEventLimit();
        }
    }

    private boolean advanceUntilHealthy(long nanos) {
        long until = world.events().now() + nanos;
        long nextCheck = 0;
        while (world.events().next(until)) {
            world.check().check();
            narrator.ifPresent(RunTracer::observe);
            checkEventLimit();
            if (world.events().now() >= nextCheck) {
                if (isHealthy(world)) {
                    return true;
                }
                nextCheck = world.events().now() + 50 * Dice.MS;
            }
        }
        return isHealthy(world);
    }

    private void checkEventLimit() {
        if (world.events().scheduledCount() > MAX_EVENTS) {
            throw new Violation("the run exceeded the maximum number of events");
        }
    }

    /**
     * Returns true if a primary serves clients, all other servers stream from it, all expected standbys are
     * synchronous, and the desired policy is active.
     */
    static boolean isHealthy(World world) {
        ClusterState state = world.newest();
        Optional<SimPostgres> primary =
                state.lease().flatMap(lease -> world.postgres(lease.holder())).filter(SimPostgres::takesWrites);
        if (primary.isEmpty()
                || !primary.get().admitsClients()
                || state.policies().isPending()) {
            return false;
        }
        NodeId serving = primary.get().node;
        if (world.parts().hasSites()) {
            return SiteProfile.isSettled(world, serving);
        }
        boolean isFollowed = world.others(serving).stream()
                .allMatch(standby -> standby.isStreaming() && standby.upstream().equals(Optional.of(serving)));
        long electable = state.members().values().stream()
                .filter(member -> member.isData() && member.priority() > 0)
                .filter(member -> !member.id().equals(serving))
                .count();
        boolean areEnough = electable >= state.settings().acknowledgements();
        long standbys = areEnough ? electable : world.others(serving).size();
        boolean isAsync = state.settings().durability() == Durability.ASYNC;
        Predicate<SyncReplication> countsAll = sync -> sync.members().size() == (isAsync ? 0 : standbys);
        return isFollowed && state.established().filter(countsAll).isPresent();
    }
}

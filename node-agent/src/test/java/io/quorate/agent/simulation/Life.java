package io.quorate.agent.simulation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * One simulation run: a cluster is created, faults are injected, and finally all faults are repaired and the cluster
 * must recover on its own.
 */
final class Life {
    private static final long SECOND = 1000 * Dice.MS;
    private static final long FOUNDING = 60 * SECOND;
    private static final long TROUBLE = 30 * SECOND;
    private static final long RECOVERY = 90 * SECOND;
    private static final int MOST_EPOCHS_IN_RECOVERY = 6;
    private static final int MOST_EVENTS = 3_000_000;
    private static final int CLIENTS = 6;

    private final long seed;
    private final World world;
    private final Dice dice;
    private final Clients clients;
    private final Nemesis nemesis;
    private final FaultPlan plan;
    private List<Fault> faults = List.of();
    private Optional<Narrator> narrator = Optional.empty();

    /**
     * The result of a run.
     *
     * @param epochs the number of epochs, including the first
     * @param violation a detailed description of the violated invariant, if any
     */
    record End(
            long seed,
            List<Fault> faults,
            long events,
            long writes,
            long acknowledged,
            long epochs,
            Overlaps.Count doubts,
            Optional<String> violation) {}

    private Life(long seed, Parts parts) {
        this.seed = seed;
        this.dice = new Dice(seed ^ 0x5DEECE66DL);
        Sort drawn = Sort.of(dice.split());
        Sort sort = parts.isEager() ? drawn.eager() : drawn;
        this.world = new World(seed, sort, parts);
        this.clients = new Clients(world, dice.split());
        this.nemesis = new Nemesis(world);
        this.plan = new FaultPlan(dice.split(), sort.nodes(), parts.faults(), parts.isEager());
    }

    /** Runs a simulation with the faults drawn from the seed. */
    static End of(long seed, Parts parts) {
        return new Life(seed, parts).run(Optional.empty());
    }

    /** Runs a simulation with the given faults instead of the drawn ones. */
    static End of(long seed, Parts parts, List<Fault> faults) {
        return new Life(seed, parts).run(Optional.of(faults));
    }

    /** Returns the line-by-line trace of a run whose agents have no seeded bug. */
    static String told(long seed, List<Fault> faults) {
        return told(seed, faults, Parts.REAL);
    }

    static String told(long seed, List<Fault> faults, Parts like) {
        OperationNotes notes = new OperationNotes(like.format(), like.isEager());
        Life life = new Life(seed, notes);
        try (Narrator narrator = new Narrator(life.world, notes)) {
            life.narrator = Optional.of(narrator);
            String end = life.run(Optional.of(faults)).violation().orElse("no invariant was violated");
            return narrator.text() + "\n" + end.lines().findFirst().orElse("");
        }
    }

    private End run(Optional<List<Fault>> given) {
        Optional<String> violation = Optional.empty();
        try {
            live(given);
        } catch (Violation found) {
            violation = Optional.of(found.getMessage() + "\n\ncurrent state:\n" + world);
        }
        world.hosts().forEach(host -> host.agent().ifPresent(SimAgent::kill));
        return new End(
                seed,
                faults,
                world.events().asked(),
                clients.writes(),
                clients.acknowledged(),
                world.newest().lastEpoch().number(),
                world.overlaps().count(),
                violation);
    }

    private void live(Optional<List<Fault>> given) {
        world.hosts().forEach(Host::startAgent);
        if (world.parts().isEager()) {
            nemesis.use(world.parts().format());
        }
        if (!passUntilWhole(FOUNDING)) {
            throw new Violation("the cluster was not created within 60 s");
        }
        narrator.ifPresent(Narrator::begin);
        clients.begin(CLIENTS);
        world.beginErrors();
        List<Fault> drawn = plan.draw(world.events().now() + SECOND, TROUBLE);
        faults = given.orElse(drawn);
        useFormat();
        nemesis.follow(faults);
        pass(world.events().now() + SECOND + TROUBLE + 5 * SECOND);
        nemesis.heal();
        long epochBefore = world.newest().lastEpoch().number();
        if (!passUntilWhole(RECOVERY)) {
            throw new Violation("the cluster has not recovered within 90 s");
        }
        long epochs = world.newest().lastEpoch().number() - epochBefore;
        if (epochs > MOST_EPOCHS_IN_RECOVERY) {
            throw new Violation("the recovery took " + epochs + " epochs");
        }
        pass(world.events().now() + 3 * SECOND);
    }

    /** Schedules the upgrade of the Raft log format, either before the first fault or while faults are injected. */
    private void useFormat() {
        int format = world.parts().format();
        if (format > ClusterState.FIRST_FORMAT_VERSION) {
            long later = seed % 2 == 0 ? 0 : dice.millis(0, TROUBLE / (double) Dice.MS);
            world.events().after(later, () -> nemesis.use(format));
        }
    }

    private void pass(long until) {
        while (world.events().next(until)) {
            world.check().holds();
            narrator.ifPresent(Narrator::look);
            requireFewEvents();
        }
    }

    private boolean passUntilWhole(long nanos) {
        long until = world.events().now() + nanos;
        long nextLook = 0;
        while (world.events().next(until)) {
            world.check().holds();
            narrator.ifPresent(Narrator::look);
            requireFewEvents();
            if (world.events().now() >= nextLook) {
                if (isWhole(world)) {
                    return true;
                }
                nextLook = world.events().now() + 50 * Dice.MS;
            }
        }
        return isWhole(world);
    }

    private void requireFewEvents() {
        if (world.events().asked() > MOST_EVENTS) {
            throw new Violation("the run exceeded the maximum number of events");
        }
    }

    /**
     * Returns true if a primary serves clients, all other servers stream from it, and all expected standbys are
     * synchronous.
     */
    static boolean isWhole(World world) {
        ClusterState state = world.newest();
        Optional<SimPostgres> primary =
                state.lease().flatMap(lease -> world.postgres(lease.holder())).filter(SimPostgres::takesWrites);
        if (primary.isEmpty() || !primary.get().admitsClients()) {
            return false;
        }
        NodeId serving = primary.get().node;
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

package io.quorate.agent.core.decision.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.sync.SyncWorld.Desired;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Explores every state that the plan can reach from its start states, when it is interrupted during and after every
 * step and the desired set changes each time. The safety invariant must hold in every state, for commits and for logical
 * consumers, and every desired set must be reachable from every state.
 */
class SyncPlanInterruptionTest {
    private static final Incarnation FIRST = new Incarnation("0000000000000001");
    private static final Incarnation SECOND = new Incarnation("0000000000000002");
    private static final Set<NodeId> OTHER_DATA_NODES = Set.of(node(0), node(1), node(2), node(3));

    @Test
    void the_plan_passes_the_exploration_that_detects_the_faulty_plans() {
        assertThat(faultsOf(SyncPlan::next)).isEmpty();
    }

    @Tag("slow")
    @Test
    void four_standbys_come_and_go_with_one_to_three_acknowledgements() {
        Exploration exploration = new Exploration(SyncPlan::next, wishes(4, false, 3));
        exploration.explore(starts(4, 3));
        assertThat(exploration.faults).isEmpty();
        assertThat(exploration.visited).hasSizeGreaterThan(1000);
    }

    @Tag("slow")
    @Test
    void three_standbys_lose_their_directories_and_ask_to_leave() {
        Exploration exploration = new Exploration(SyncPlan::next, wishes(3, true, 2));
        exploration.explore(starts(3, 2));
        assertThat(exploration.faults).isEmpty();
        assertThat(exploration.visited).hasSizeGreaterThan(1000);
    }

    @Test
    void detects_a_plan_that_narrows_before_it_applies() {
        assertThat(faultsOf(FaultyPlans::narrowsFirst)).isNotEmpty();
    }

    @Test
    void detects_a_plan_that_narrows_before_the_change_is_confirmed() {
        assertThat(faultsOf(FaultyPlans::trustsWhatIsWritten)).isNotEmpty();
    }

    @Test
    void detects_a_plan_that_records_or_establishes_without_confirmation() {
        assertThat(faultsOf(FaultyPlans::skipsConfirmation)).isNotEmpty();
    }

    @Test
    void detects_a_plan_that_disables_synchronous_replication_before_recording_it() {
        assertThat(faultsOf(FaultyPlans::stopsWaitingFirst)).isNotEmpty();
    }

    @Test
    void detects_a_plan_that_checks_only_the_old_and_the_new_set() {
        assertThat(faultsOf(FaultyPlans::checksOnlyTheTarget)).isNotEmpty();
    }

    @Test
    void detects_consumers_that_wait_for_no_standby_while_commits_are_blocked() {
        assertThat(faultsOfSlots((set, others) ->
                        set.equals(SyncSet.BLOCKED) ? Set.of() : SynchronizedSlots.standbysFor(set, others)))
                .isNotEmpty();
    }

    @Test
    void detects_consumers_that_wait_for_fewer_standbys_than_a_blocked_commit() {
        assertThat(faultsOfSlots((set, others) -> set.equals(SyncSet.BLOCKED) ? others : set.standbys()))
                .isNotEmpty();
    }

    @Test
    void detects_consumers_that_wait_for_one_standby_with_two_acknowledgements() {
        assertThat(faultsOfSlots((set, others) -> set.canAcknowledge() && set.acknowledgements() == 2
                        ? Set.of(set.standbys().iterator().next())
                        : SynchronizedSlots.standbysFor(set, others)))
                .isNotEmpty();
    }

    private static List<String> faultsOfSlots(BiFunction<SyncSet, Set<NodeId>, Set<NodeId>> slots) {
        Exploration exploration = new Exploration(SyncPlan::next, slots, wishes(3, true, 2));
        exploration.explore(starts(3, 2));
        return exploration.faults;
    }

    private static List<String> faultsOf(Function<SyncView, SyncStep> plan) {
        Exploration exploration = new Exploration(plan, wishes(3, false, 2));
        exploration.explore(starts(3, 2));
        return exploration.faults;
    }

    /**
     * Returns the start states: just promoted, with or without an older record; settled on every set and count; and
     * without standbys.
     */
    private static List<SyncWorld> starts(int standbys, int acknowledgements) {
        List<SyncWorld> starts = new ArrayList<>();
        starts.add(SyncWorld.promoted(Optional.empty()));
        starts.add(SyncWorld.promoted(Optional.of(
                SyncReplication.established(new Epoch(6), node(0), SyncWorld.OWN, Map.of(SyncWorld.SELF, FIRST), 1))));
        starts.add(SyncWorld.settled(Map.of(), 0));
        for (int members = 1; members < 1 << standbys; members++) {
            Map<NodeId, Incarnation> set = new TreeMap<>();
            for (int index = 0; index < standbys; index++) {
                if ((members >> index & 1) == 1) {
                    set.put(node(index), FIRST);
                }
            }
            for (int count = 1; count <= Math.min(acknowledgements, set.size()); count++) {
                starts.add(SyncWorld.settled(set, count));
            }
        }
        return starts;
    }

    /**
     * Returns all desired configurations. Each standby is either absent or present. With {@code withIncarnations}, it
     * can also be present with a new data directory, or be asking to leave.
     */
    private static List<Desired> wishes(int standbys, boolean withIncarnations, int acknowledgements) {
        List<Desired> wishes = new ArrayList<>();
        int kinds = withIncarnations ? 4 : 2;
        for (int code = 0; code < Math.pow(kinds, standbys); code++) {
            Map<NodeId, Incarnation> wished = new TreeMap<>();
            Set<NodeId> leaving = new TreeSet<>();
            for (int index = 0, rest = code; index < standbys; index++, rest /= kinds) {
                switch (rest % kinds) {
                    case 1 -> wished.put(node(index), FIRST);
                    case 2 -> wished.put(node(index), SECOND);
                    case 3 -> leaving.add(node(index));
                    default -> {}
                }
            }
            for (int count = 1; count <= acknowledgements; count++) {
                wishes.add(new Desired(wished, leaving, Durability.QUORUM, count));
                wishes.add(new Desired(wished, leaving, Durability.STRICT, count));
            }
            wishes.add(new Desired(wished, leaving, Durability.ASYNC, 1));
        }
        return wishes;
    }

    private static NodeId node(int index) {
        return new NodeId(String.valueOf((char) ('a' + index)));
    }

    /** A breadth-first search over all states, which tries every desired configuration in every state. */
    private static final class Exploration {
        private static final int ENOUGH_FAULTS = 3;

        private final SyncWalk walk;
        private final BiFunction<SyncSet, Set<NodeId>, Set<NodeId>> slots;
        private final List<Desired> wishes;
        private final Set<SyncWorld> visited = new HashSet<>();
        private final Map<SyncWorld, SyncWorld> origins = new HashMap<>();
        private final List<String> faults = new ArrayList<>();

        Exploration(Function<SyncView, SyncStep> plan, List<Desired> wishes) {
            this(plan, SynchronizedSlots::standbysFor, wishes);
        }

        Exploration(
                Function<SyncView, SyncStep> plan,
                BiFunction<SyncSet, Set<NodeId>, Set<NodeId>> slots,
                List<Desired> wishes) {
            this.walk = new SyncWalk(plan);
            this.slots = slots;
            this.wishes = wishes;
        }

        void explore(List<SyncWorld> starts) {
            Deque<SyncWorld> open = new ArrayDeque<>();
            starts.forEach(start -> {
                visited.add(start.summarised());
                open.add(start.summarised());
            });
            while (!open.isEmpty() && faults.size() < ENOUGH_FAULTS) {
                SyncWorld world = open.remove();
                for (Desired wish : wishes) {
                    for (SyncWorld next : walk.outcomes(world, wish)) {
                        visit(next, world, wish, open);
                    }
                    converges(world, wish);
                }
            }
        }

        private void visit(SyncWorld reached, SyncWorld from, Desired wish, Deque<SyncWorld> open) {
            if (!reached.isSafe() || !reached.isSafeForConsumers(slots.apply(reached.configured(), OTHER_DATA_NODES))) {
                faults.add("the invariant is violated in %s%nreached by %s%nfrom %s%nwith %s%n%s"
                        .formatted(reached, walk.plan().apply(from.view(wish)), from, wish, origin(from)));
                return;
            }
            SyncWorld world = reached.summarised();
            if (visited.add(world)) {
                origins.put(world, from);
                open.add(world);
            }
        }

        private String origin(SyncWorld world) {
            StringBuilder trace = new StringBuilder();
            for (SyncWorld at = origins.get(world); at != null; at = origins.get(at)) {
                trace.append("  after ").append(at).append(System.lineSeparator());
            }
            return trace.toString();
        }

        private void converges(SyncWorld world, Desired wish) {
            Optional<SyncWorld> end = walk.end(world, wish);
            if (end.isEmpty()) {
                faults.add("the plan does not terminate from " + world + " with " + wish);
            } else if (!isMet(end.get(), wish)) {
                faults.add("from " + world + " the plan ends with " + end.get() + ", but the desired state is " + wish);
            }
        }

        private static boolean isMet(SyncWorld world, Desired wish) {
            Map<NodeId, Incarnation> standbys = world.view(wish).desired();
            int count = switch (wish.durability()) {
                case ASYNC -> 0;
                case QUORUM -> Math.min(wish.acknowledgements(), standbys.size());
                case STRICT -> wish.acknowledgements();
            };
            if (count > standbys.size()) {
                return isBlockedBy(world, wish);
            }
            Map<NodeId, Incarnation> members = count == 0 ? Map.of() : standbys;
            return world.isProven()
                    && world.configured().equals(new SyncSet(members.keySet(), count))
                    && world.recorded()
                            .orElseThrow()
                            .equals(SyncReplication.established(
                                    SyncWorld.EPOCH, SyncWorld.SELF, SyncWorld.OWN, members, count));
        }

        /**
         * Returns true if no commit is acknowledged by fewer standbys than desired, no epoch is newly established, and
         * every standby that had to leave has left.
         */
        private static boolean isBlockedBy(SyncWorld world, Desired wish) {
            boolean waits = world.configured().equals(SyncSet.BLOCKED)
                    || world.configured().acknowledgements() >= wish.acknowledgements();
            if (!world.isEstablished()) {
                return !world.configured().isAsynchronous();
            }
            Set<NodeId> there = new HashSet<>(world.configured().standbys());
            there.addAll(world.recorded().orElseThrow().members().keySet());
            return waits && world.isProven() && there.stream().noneMatch(wish.leaving()::contains);
        }
    }
}

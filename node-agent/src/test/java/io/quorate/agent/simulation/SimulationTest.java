package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Simulates whole clusters with the real control loops, rule tables, request handlers and state machine. Whatever
 * faults a seed injects, no invariant may be violated and the cluster must recover in the end. Use
 * {@code -Dsimulation.seed=S -Dsimulation.seeds=N} to run other seeds.
 */
@ExtendWith(SuppressAgentLogs.class)
@Tag("sampled")
class SimulationTest {
    private static final int COUNT = Integer.getInteger("simulation.seeds", 50);

    /**
     * Runs fixed seeds as a regression test. The first of them once violated invariants because of bugs in the agent or
     * in the simulation.
     */
    @Tag("slow")
    @Test
    void no_invariant_is_violated_with_fixed_seeds() {
        SimulationRuns runs = new SimulationRuns();
        runs.run(1, 100);
        System.out.println(runs);

        assertThat(runs.consumedAcrossEpochs()).isGreaterThan(50);
    }

    @Test
    void no_invariant_is_violated() {
        SimulationRuns runs = new SimulationRuns(Parts.upgraded(Parts.REAL));
        runs.run(Seeds.first(0), COUNT);
        System.out.println(runs);
    }

    @Test
    void no_invariant_is_violated_with_graceful_agent_restarts() {
        SimulationRuns runs = new SimulationRuns(Parts.GRACEFUL_RESTARTS);
        runs.run(Seeds.first(0), Math.max(1, COUNT / 8));
        System.out.println(runs);
    }

    @Test
    void no_invariant_is_violated_with_eager_failover() {
        SimulationRuns runs = new SimulationRuns(Parts.EAGER);
        runs.run(Seeds.first(0), Math.max(1, COUNT * 3 / 10));
        System.out.println(runs);
    }

    @Test
    void no_invariant_is_violated_with_restarts_of_the_primary() {
        SimulationRuns runs = new SimulationRuns(Parts.RESTARTS);
        // With this seed, a failure in the last step of a promotion once turned a later restart into a failover.
        runs.run(52, 1);
        runs.run(Seeds.first(0), Math.max(1, COUNT / 5 - 1));
        System.out.println(runs);

        assertThat(runs.restarts()).containsKey(RestartSituation.TIMELINE_KEPT);
    }

    @Test
    void no_invariant_is_violated_with_policy_changes() {
        SimulationRuns runs = new SimulationRuns(Parts.POLICIES);
        // With this seed, a resumed primary acknowledges an old write after a stricter policy has become active.
        runs.run(3341, 1);
        runs.run(Seeds.first(0), Math.max(1, COUNT / 5 - 1));
        System.out.println(runs);
    }

    @Test
    void policy_changes_become_active_without_interrupting_clients() {
        SimulationRuns runs = new SimulationRuns(Parts.POLICIES_WITHOUT_FAULTS);
        runs.run(1, 4);
        runs.run(Seeds.first(0), Math.max(1, COUNT / 25));
        assertThat(runs.policies().activated()).containsKey(PolicyTransition.LONGER_LEASE);
    }

    @Test
    void no_invariant_is_violated_when_a_node_loses_flushed_wal() {
        SimulationRuns runs = new SimulationRuns(Parts.LOST_WAL);
        runs.run(1, 6);
        runs.run(Seeds.first(0), Math.max(1, COUNT / 8));
        System.out.println(runs);

        assertThat(runs.walLosses()).containsKey(WalLossOutcome.DETECTED);
    }

    @Test
    void a_lost_standby_holds_back_the_logical_consumer_only_until_it_has_left_the_synchronous_set() {
        long second = 1000 * Dice.MS;
        Fault loss = new Fault(Fault.Kind.HOST_LOSES_POWER, Fault.When.at(15 * second), 20 * second, false, 1, 0);

        SimulationRun.Result end = SimulationRun.of(1, Parts.REAL, List.of(loss));

        assertThat(end.violation()).isEmpty();
        assertThat(end.consumer().epochs()).isOne();
        assertThat(end.consumer().longestWait()).isBetween(2 * second, 7 * second);
    }

    @Test
    void a_run_can_be_traced_without_changing_its_outcome() {
        SimulationRun.Result silent = SimulationRun.of(7, Parts.REAL);

        assertThat(SimulationRun.trace(7, silent.faults()))
                .contains("EVENT     all faults are repaired")
                .contains("the lease of epoch " + silent.epochs() + " is granted")
                .endsWith("no invariant was violated");
    }

    @Test
    void a_seed_reproduces_the_same_run() {
        SimulationRun.Result first = SimulationRun.of(7, Parts.REAL);

        assertThat(SimulationRun.of(7, Parts.REAL)).isEqualTo(first);
        assertThat(SimulationRun.of(7, Parts.REAL, first.faults())).isEqualTo(first);
        assertThat(SimulationRun.of(8, Parts.REAL)).isNotEqualTo(first);
    }
}

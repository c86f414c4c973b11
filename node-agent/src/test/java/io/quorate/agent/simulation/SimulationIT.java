package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the checks of {@link SimulationTest} with more seeds. */
@ExtendWith(SuppressAgentLogs.class)
@Tag("slow")
@Tag("simulation")
class SimulationIT {
    private static final int COUNT = 400;

    @Test
    void no_invariant_is_violated_in_many_runs() {
        SimulationRuns runs = new SimulationRuns();
        // With this seed, a node on an unreported timeline wins against the former primary, which must be rewound.
        runs.run(122_788_740_000_039L, 1);
        runs.run(Seeds.first(10_000), COUNT);
        System.out.println(runs);
    }

    @Test
    void no_invariant_is_violated_with_graceful_agent_restarts() {
        SimulationRuns runs = new SimulationRuns(Parts.GRACEFUL_RESTARTS);
        runs.run(Seeds.first(20_000), COUNT / 4);
        System.out.println(runs);
    }

    @Test
    void no_invariant_is_violated_with_slow_servers_and_slow_guards() {
        new SimulationRuns(Parts.upgraded(Parts.OVERLOADED)).run(Seeds.first(40_000), COUNT / 10);
        new SimulationRuns(Parts.OVERLOADED_EAGER).run(Seeds.first(50_000), COUNT / 20);
    }

    @Test
    void no_invariant_is_violated_with_faults_at_every_step_of_a_restart() {
        SimulationRuns runs = new SimulationRuns(Parts.RESTARTS);
        runs.run(Seeds.first(60_000), COUNT / 2);
        System.out.println(runs);

        assertThat(runs.restarts()).containsOnlyKeys(RestartSituation.values());
    }

    @Test
    void no_invariant_is_violated_with_restarts_and_eager_failover() {
        SimulationRuns runs = new SimulationRuns(Parts.RESTARTS_EAGER);
        runs.run(Seeds.first(70_000), COUNT / 10);
        System.out.println(runs);
    }

    @Test
    void no_invariant_is_violated_when_a_node_loses_flushed_wal() {
        SimulationRuns runs = new SimulationRuns(Parts.LOST_WAL);
        // The fixed seeds reach the rare outcomes.
        runs.run(1, COUNT / 4);
        runs.run(Seeds.first(80_000), COUNT / 4);
        System.out.println(runs);

        assertThat(runs.walLosses()).containsOnlyKeys(WalLossOutcome.values());
    }

    @Test
    void standbys_keep_the_wal_that_a_primary_has_lost_without_noticing() {
        SimulationRuns runs = new SimulationRuns(Parts.LOST_WAL_HIDDEN);
        // With seed 44, the promotion after the loss is never recorded, and another node continues the timeline.
        runs.run(1, COUNT / 8);
        // These seeds interrupt the promotion of the damaged node, and of the node with the last copy.
        runs.run(700_134, 1);
        runs.run(700_200, 1);
        System.out.println(runs);

        assertThat(runs.walLosses()).containsKey(WalLossOutcome.REWIND_REFUSED);
    }

    @Test
    void no_invariant_is_violated_with_lost_wal_and_an_acknowledged_position() {
        new SimulationRuns(Parts.upgraded(Parts.LOST_WAL)).run(1, COUNT / 8);
        new SimulationRuns(Parts.upgraded(Parts.LOST_WAL_HIDDEN)).run(1, COUNT / 8);
    }

    @Test
    void no_invariant_is_violated_with_lost_wal_and_eager_failover() {
        // With seed 1865, a promotion that is never recorded follows the one after the loss.
        new SimulationRuns(Parts.LOST_WAL_EAGER).run(1865, 1);
        new SimulationRuns(Parts.LOST_WAL_EAGER).run(Seeds.first(90_000), COUNT / 10);
    }

    @Test
    void no_invariant_is_violated_with_eager_failover() {
        SimulationRuns runs = new SimulationRuns(Parts.EAGER);
        runs.run(Seeds.first(30_000), COUNT * 3 / 20);
        System.out.println(runs);

        assertThat(runs.suspicions().granted())
                .as("suspicions that resulted in a grant")
                .isPositive();
    }
}

package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Simulates policy changes and prints what the runs have covered. {@code -Dsimulation.seeds=N} sets the number of runs. */
@ExtendWith(SuppressAgentLogs.class)
@Tag("slow")
@Tag("simulation")
class PolicySimulationIT {
    private static final int COUNT = Integer.getInteger("simulation.seeds", 1000);

    @Test
    void no_invariant_is_violated_when_the_primary_is_lost_during_a_change() {
        SimulationRuns runs = new SimulationRuns(Parts.POLICIES);
        runs.run(Seeds.first(80_000), COUNT);
        System.out.println(runs);

        Set<PolicyCoverage.Loss> losses = runs.policies().losses().keySet();
        assertThat(losses).extracting(PolicyCoverage.Loss::transition).contains(PolicyTransition.values());
        assertThat(losses).extracting(PolicyCoverage.Loss::step).containsAll(PolicyPlan.STEPS);
    }

    @Test
    void every_transition_becomes_active_without_interrupting_clients() {
        SimulationRuns runs = new SimulationRuns(Parts.POLICIES_WITHOUT_FAULTS);
        runs.run(Seeds.first(90_000), COUNT / 5);
        System.out.println(runs);

        assertThat(runs.policies().activated()).containsOnlyKeys(PolicyTransition.values());
    }
}

package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Simulates two clusters that follow each other in turn. {@code -Dstandby.runs} sets the number of runs, and {@code -Dsimulation.seed} replaces the fixed seeds. */
@ExtendWith(SuppressAgentLogs.class)
@Tag("sampled")
class StandbyClusterSimulationTest {
    private static final int RUNS = Integer.getInteger("standby.runs", 6);

    @Test
    void random_faults_violate_no_invariant() {
        Map<StandbyClusterRun.Outcome, Integer> counts = new EnumMap<>(StandbyClusterRun.Outcome.class);
        List<String> violations = new ArrayList<>();
        long first = System.getProperty("simulation.seed", "").isEmpty() ? 0 : Seeds.first(0);
        for (long seed = first; seed < first + RUNS; seed++) {
            StandbyClusterRun run = new StandbyClusterRun(seed, Parts.REAL);
            run.run().map(("\n-Dsimulation.seed=" + seed + ": ")::concat).ifPresent(violations::add);
            run.outcomes().forEach(outcome -> counts.merge(outcome, 1, Integer::sum));
        }
        System.out.println(RUNS + " runs with standby clusters: " + counts);
        assertThat(violations).isEmpty();
    }
}

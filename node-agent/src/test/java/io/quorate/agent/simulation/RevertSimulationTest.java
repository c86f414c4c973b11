package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Reverts whole nodes. {@code -Drevert.runs} sets the number of runs, and {@code -Dsimulation.seed} replaces the fixed seeds. */
@ExtendWith(SuppressAgentLogs.class)
@Tag("lengthy")
class RevertSimulationTest {
    private static final int RUNS = Integer.getInteger("revert.runs", 16);

    @Test
    void no_automatic_action_destroys_the_last_copy_of_a_write() {
        Map<RevertRun.Outcome, Integer> counts = new EnumMap<>(RevertRun.Outcome.class);
        Map<Long, String> violations = new TreeMap<>();
        boolean isFixed = System.getProperty("simulation.seed", "").isEmpty();
        long first = isFixed ? 0 : Seeds.first(0);
        for (long seed = first; seed < first + RUNS; seed++) {
            RevertRun run = new RevertRun(seed, Parts.REAL);
            Optional<String> violation = run.run();
            if (violation.isPresent()) {
                violations.put(seed, violation.get().lines().findFirst().orElseThrow());
                System.out.println("-Dsimulation.seed=" + seed + ": " + RevertRun.trace(seed));
            }
            run.outcomes().forEach(outcome -> counts.merge(outcome, 1, Integer::sum));
        }
        System.out.println(RUNS + " runs with reverted nodes: " + counts);
        assertThat(violations).isEmpty();
        if (isFixed) {
            assertThat(counts).containsOnlyKeys(RevertRun.Outcome.values());
        }
    }
}

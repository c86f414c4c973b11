package io.quorate.agent.simulation;

import java.util.ArrayList;
import java.util.List;

/**
 * Minimizes a failing run by removing faults for as long as an invariant is still violated. The remaining faults are
 * easier to analyze than the full list that the seed generated.
 */
final class FaultShrinker {
    private FaultShrinker() {}

    /**
     * Returns the smallest run found that still violates an invariant.
     *
     * @param failed the result of a run with a violation
     */
    static SimulationRun.Result shrink(SimulationRun.Result failed, Parts parts) {
        SimulationRun.Result smallest = failed;
        boolean isSmaller = true;
        while (isSmaller) {
            isSmaller = false;
            for (int i = smallest.faults().size() - 1; i >= 0; i--) {
                List<Fault> fewer = new ArrayList<>(smallest.faults());
                fewer.remove(i);
                SimulationRun.Result end = SimulationRun.of(failed.seed(), parts, fewer);
                if (end.violation().isPresent()) {
                    smallest = end;
                    isSmaller = true;
                }
            }
        }
        return smallest;
    }
}

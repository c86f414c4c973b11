package io.quorate.agent.simulation;

import java.util.ArrayList;
import java.util.List;

/**
 * Minimizes a failing run by removing faults for as long as an invariant is still violated. The remaining faults are
 * easier to analyze than the full list that the seed generated.
 */
final class Shrinking {
    private Shrinking() {}

    /**
     * Returns the smallest run found that still violates an invariant.
     *
     * @param broken the result of a run with a violation
     */
    static Life.End of(Life.End broken, Parts parts) {
        Life.End smallest = broken;
        boolean isSmaller = true;
        while (isSmaller) {
            isSmaller = false;
            for (int i = smallest.faults().size() - 1; i >= 0; i--) {
                List<Fault> fewer = new ArrayList<>(smallest.faults());
                fewer.remove(i);
                Life.End end = Life.of(broken.seed(), parts, fewer);
                if (end.violation().isPresent()) {
                    smallest = end;
                    isSmaller = true;
                }
            }
        }
        return smallest;
    }
}

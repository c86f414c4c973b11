package io.quorate.chaos.scenario;

import io.quorate.chaos.nemesis.Nemesis;
import java.time.Duration;

/**
 * One fault of a plan.
 *
 * @param hold how long the fault lasts
 */
public record PlannedFault(Nemesis nemesis, Duration hold) {
    public PlannedFault {
        if (hold.isNegative() || hold.isZero()) {
            throw new IllegalArgumentException(
                    "the duration of " + nemesis.name() + " must be positive, but is " + hold);
        }
    }

    @Override
    public String toString() {
        return nemesis.name() + " for " + hold.toMillis() + " ms";
    }
}

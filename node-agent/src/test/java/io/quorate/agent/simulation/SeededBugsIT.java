package io.quorate.agent.simulation;

import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that the simulation detects each injected bug within a limited number of seeds. */
@Tag("slow")
@ExtendWith(Quiet.class)
class SeededBugsIT {
    private static final int MOST_SEEDS = 1500;

    @ParameterizedTest
    @EnumSource
    void a_bug_is_convicted(SeededBug bug) {
        convict(bug);
    }

    @ParameterizedTest
    @EnumSource
    void a_bug_of_eager_failover_is_convicted(EagerBug bug) {
        convict(bug);
    }

    private static void convict(Parts bug) {
        for (long seed = 1; seed <= MOST_SEEDS; seed++) {
            Optional<String> violation = Life.of(seed, bug).violation();
            if (violation.isPresent()) {
                System.out.printf(
                        "%-40s seed %d: %s%n",
                        bug, seed, violation.get().lines().findFirst().orElseThrow());
                return;
            }
        }
        throw new AssertionError(bug + " was not detected in " + MOST_SEEDS + " runs");
    }
}

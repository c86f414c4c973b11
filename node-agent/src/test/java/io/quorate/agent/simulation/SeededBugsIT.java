package io.quorate.agent.simulation;

import java.util.Optional;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that the simulation detects each injected bug within a limited number of seeds. */
@Tag("slow")
@ExtendWith(SuppressAgentLogs.class)
@Tag("simulation")
class SeededBugsIT {
    private static final int MAX_SEEDS = 1500;

    @ParameterizedTest
    @EnumSource
    void detects_an_injected_bug(SeededBug bug) {
        assertDetected(bug);
    }

    @ParameterizedTest
    @EnumSource
    void detects_an_injected_bug_in_eager_failover(EagerBug bug) {
        assertDetected(bug);
    }

    @ParameterizedTest
    @EnumSource
    void detects_an_injected_bug_in_a_restart(RestartBug bug) {
        assertDetected(bug);
    }

    @ParameterizedTest
    @EnumSource
    void detects_an_injected_bug_in_a_policy_change(PolicyBug bug) {
        assertDetected(bug, bug.symptom());
    }

    @ParameterizedTest
    @EnumSource
    void detects_a_missing_protection_against_lost_wal(WalBug bug) {
        assertDetected(bug, bug.symptom());
    }

    @ParameterizedTest
    @EnumSource
    void detects_an_injected_bug_in_the_wait_of_logical_consumers(ConsumerBug bug) {
        assertDetected(bug, bug.symptom(), seed -> SimulationRun.of(seed, bug).violation());
    }

    @ParameterizedTest
    @EnumSource
    void detects_an_injected_bug_in_a_standby_cluster(StandbyClusterBug bug) {
        assertDetected(bug, bug.symptom, seed -> new StandbyClusterRun(seed, bug).run());
    }

    @ParameterizedTest
    @EnumSource
    void detects_a_missing_protection_against_a_reverted_node(RevertBug bug) {
        assertDetected(bug, bug.symptom, seed -> new RevertRun(seed, bug).run());
    }

    private static void assertDetected(Parts bug) {
        assertDetected(bug, "");
    }

    private static void assertDetected(Parts bug, String symptom) {
        assertDetected(
                bug, symptom, seed -> SimulationRun.withoutConsumer(seed, bug).violation());
    }

    private static void assertDetected(Parts bug, String symptom, LongFunction<Optional<String>> run) {
        for (long seed = 1; seed <= MAX_SEEDS; seed++) {
            Optional<String> violation = run.apply(seed).filter(text -> text.contains(symptom));
            if (violation.isPresent()) {
                System.out.printf(
                        "%-40s seed %d: %s%n",
                        bug, seed, violation.get().lines().findFirst().orElseThrow());
                return;
            }
        }
        throw new AssertionError(bug + " was not detected in " + MAX_SEEDS + " runs");
    }
}

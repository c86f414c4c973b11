package io.quorate.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.report.Run;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs on every change. It has plans for power losses, partitions and a hanging disk, and a few random faults.
 */
@Tag("chaos-smoke")
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(600)
@Tag("failover")
class SmokeIT {
    /**
     * Twice the lease duration, which is long enough for the lease to expire, for another node to take over, and for
     * the fault to continue after that.
     */
    private static final Duration LONG = Duration.ofSeconds(12);

    private static final Duration SHORT = Duration.ofSeconds(4);
    private static final int RANDOM_FAULTS = 3;

    private final long seed = ChaosSeed.get();
    private final Tier tier = new Tier();
    /** The number of reads served by standbys, keyed by checker. */
    private final Map<String, Long> readsOfStandbys = new HashMap<>();

    /**
     * Verifies that reads on standbys were checked too. After each failover, some clients stay connected to the former
     * primary's host.
     */
    @AfterAll
    void standby_reads_were_checked() {
        tier.close();
        assertThat(readsOfStandbys)
                .containsOnlyKeys("append", "bank", "counter")
                .doesNotContainValue(0L);
    }

    Stream<Plan> plans() {
        return Stream.of(
                Plan.of(seed, SHORT, "the primary's host loses power"),
                Plan.of(seed, LONG, "the primary is cut off with a client"),
                Plan.of(seed, LONG, "the primary hears nobody"),
                Plan.of(seed, LONG, "the primary's data disk hangs"),
                Plan.of(seed, SHORT, "all hosts lose power"),
                Plan.random(seed, RANDOM_FAULTS));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("plans")
    void no_guarantee_is_violated(Plan plan) {
        Run run = tier.run(plan);

        run.results()
                .forEach(result -> result.figures().entrySet().stream()
                        .filter(figure -> figure.getKey().equals("reads-of-standbys"))
                        .forEach(figure -> readsOfStandbys.merge(result.checker(), figure.getValue(), Long::sum)));
        assertThat(run.verdict()).as(Tier.text(run)).isEqualTo(Verdict.VALID);
    }
}

package io.quorate.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.lab.Shape;
import io.quorate.chaos.nemesis.PolicyChanged;
import io.quorate.chaos.nemesis.PolicyChanged.Order;
import io.quorate.chaos.nemesis.Target;
import io.quorate.chaos.report.Run;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Changes the policy within a second of a lost host. The test has its own lab, because the changes stay in effect. */
@Tag("chaos")
@Timeout(1500)
@Tag("maintenance")
class PolicyChangeIT {
    /** Longer than every lease below, so that a lost primary is replaced. */
    private static final Duration HOLD = Duration.ofSeconds(20);

    private static final Duration LONGEST_OUTAGE = Duration.ofMinutes(2);

    /** No primary is lost while async is active, so the checkers can require every acknowledged write. */
    @Test
    void no_acknowledged_write_is_lost_and_every_change_becomes_active() {
        List<PlannedFault> faults = Stream.of(
                        new PolicyChanged(
                                "durability=strict acknowledgements=2 lease.duration=15s",
                                Order.BEFORE,
                                Target.PRIMARY),
                        new PolicyChanged(
                                "durability=async acknowledgements=1 eager_failover=false",
                                Order.AFTER,
                                Target.PRIMARY),
                        new PolicyChanged("durability=strict", Order.BEFORE, Target.STANDBY),
                        new PolicyChanged("durability=quorum lease.duration=10s", Order.BEFORE, Target.PRIMARY))
                .map(change -> new PlannedFault(change, HOLD))
                .toList();
        Shape shape = Shape.THREE.with("QUORATE_LEASE_DURATION", "10s");

        try (Tier tier = new Tier()) {
            Run run = tier.run(
                    new Plan("policy changes with lost hosts", shape, ChaosSeed.get(), faults, LONGEST_OUTAGE, false));

            assertThat(run.verdict()).as(Tier.text(run)).isEqualTo(Verdict.VALID);
        }
    }
}

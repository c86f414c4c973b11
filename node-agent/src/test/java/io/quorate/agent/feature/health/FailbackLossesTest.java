package io.quorate.agent.feature.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.decision.operator.TestCluster;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FailbackLossesTest {
    private Optional<String> rows = Optional.of("app.public.cache has rows");
    private int checks;
    private final FailbackLosses losses = new FailbackLosses(_ -> {
        checks++;
        return new SwitchoverLosses(true, rows, List.of());
    });

    @Test
    void a_failback_waits_until_the_unlogged_tables_are_empty_and_checks_them_once_a_minute() {
        for (int second = 0; second < 120; second++) {
            assertThat(isAllowedAt(second)).isFalse();
        }
        assertThat(checks).isEqualTo(2);

        rows = Optional.empty();
        assertThat(isAllowedAt(120)).isTrue();
        rows = Optional.of("app.public.cache has rows");
        assertThat(isAllowedAt(121)).as("an earlier permission is not reused").isFalse();
    }

    private boolean isAllowedAt(int second) {
        return losses.allowsFailback(TestCluster.healthy().view(), TimeUnit.SECONDS.toNanos(second));
    }
}

package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.LossLimit;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.SwitchoverActivity;
import io.quorate.common.OperationCode;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class PostponedHandOverTest {
    private long now;
    private final PostponedHandOver handOver = new PostponedHandOver(() -> now);

    @Test
    void a_long_checkpoint_does_not_use_up_the_time_for_postponements() {
        assertThat(handOver.begin(1)).isTrue();
        pass(Duration.ofMinutes(5));
        handOver.postpone("a session stays", 0);
        pass(Duration.ofSeconds(24));
        assertThat(handOver.begin(1)).isTrue();
        handOver.postpone("a session stays", 0);
        pass(Duration.ofSeconds(1));

        assertThat(handOver.begin(1)).isFalse();
        assertThat(handOver.lastReason()).contains("a session stays");
    }

    @Test
    void a_switchover_waits_for_as_long_as_the_target_catches_up() {
        for (long megabytes = 1000; megabytes > 0; megabytes -= 100) {
            assertThat(handOver.begin(1)).isTrue();
            handOver.postpone("the target is behind", megabytes << 20);
            pass(Duration.ofSeconds(20));
        }
        handOver.postpone("the target is behind", 200 << 20);
        pass(Duration.ofSeconds(20));

        assertThat(handOver.begin(1)).isFalse();
    }

    @Test
    void the_next_switchover_gets_the_full_time_and_no_old_reason() {
        assertThat(handOver.begin(1)).isTrue();
        handOver.postpone("a session stays", 0);
        pass(Duration.ofMinutes(1));

        assertThat(handOver.begin(2)).isTrue();
        assertThat(handOver.lastReason()).isEmpty();
    }

    @Test
    void each_attempt_reports_what_it_is_waiting_for() {
        LoopMemory memory = new LoopMemory(() -> now, () -> now, CrashPolicy.DEFAULT);
        memory.operationStarted(OperationCode.SWITCHOVER.named("switchover"), false);
        assertThat(memory.beginHandOver(1)).isTrue();
        assertThat(memory.view().operation()).contains(OperationCode.SWITCHOVER.named("switchover"));
        memory.handedOver(1, new HandOverOperation.Outcome.Postponed("a session stays", 0));
        memory.operationSucceeded();
        pass(Duration.ofSeconds(1));

        memory.operationStarted(OperationCode.SWITCHOVER.named("switchover"), false);
        assertThat(memory.beginHandOver(1)).isTrue();

        assertThat(memory.view().operation()).contains(SwitchoverActivity.postponed("a session stays"));
    }

    @Test
    void a_switchover_does_not_wait_forever_for_a_target_whose_lag_is_unknown() {
        assertThat(handOver.begin(1)).isTrue();
        handOver.postpone("the lag is unknown", LossLimit.UNKNOWN_BYTES);
        pass(Duration.ofSeconds(25));

        assertThat(handOver.begin(1)).isFalse();
    }

    private void pass(Duration time) {
        now += time.toNanos();
    }
}

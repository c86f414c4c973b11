package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.StopLimit;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

class StopOperationTest {
    @Test
    void half_of_the_time_is_kept_for_the_shutdown() {
        AtomicLong now = new AtomicLong();
        Stopwatch since = new Stopwatch(now::get);
        since.restart();
        var request = new StopOperation.Request(since, fixed(60), progress -> {}, new CompletableFuture<>());
        assertThat(request.limits().checkpoint()).isEqualTo(fixed(30));

        now.set(Duration.ofSeconds(30).toNanos());

        assertThat(request.limits().checkpoint()).isEqualTo(fixed(1));
        assertThat(request.limits().stop()).isEqualTo(fixed(30));
        assertThat(request.remaining()).isEqualTo(fixed(30));
    }

    @Test
    void only_a_fixed_limit_ends_work_that_makes_progress() {
        AtomicLong now = new AtomicLong();
        Stopwatch since = new Stopwatch(now::get);
        since.restart();
        StopLimit stall = StopLimit.withoutProgress(Duration.ofSeconds(60));
        var request = new StopOperation.Request(since, stall, progress -> {}, new CompletableFuture<>());
        BooleanSupplier byDefault = request.limits().checkpoint().start(now::get);
        BooleanSupplier withTimeout = fixed(60).start(now::get);
        assertThat(withTimeout.getAsBoolean()).isTrue();

        now.set(Duration.ofHours(1).toNanos());

        assertThat(byDefault.getAsBoolean()).isTrue();
        assertThat(request.remaining()).isEqualTo(stall);
        assertThat(withTimeout.getAsBoolean()).isFalse();
    }

    private static StopLimit fixed(int seconds) {
        return StopLimit.fixed(Duration.ofSeconds(seconds));
    }
}

package io.quorate.client.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Endpoint;
import io.quorate.client.pool.PoolProbe.Result;
import io.quorate.client.pool.PoolProbe.Target;
import io.quorate.common.PoolState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PoolMonitorTest {
    private final List<String> messages = new ArrayList<>();
    private long now;
    private int checks;
    private Optional<Target> target = inEpoch(1);
    private CompletableFuture<Result> result = new CompletableFuture<>();
    private final PoolMonitor monitor = new PoolMonitor(
            _ -> {
                checks++;
                return result;
            },
            () -> now,
            messages::add);

    @Test
    void only_a_lasting_fault_is_reported_and_it_is_logged_once() {
        assertThat(after(4, PoolState.OK)).isEqualTo(PoolState.OK);
        assertThat(after(9, PoolState.DOWN)).isEqualTo(PoolState.OK);
        after(4, PoolState.OK);
        assertThat(after(9, PoolState.DOWN)).isEqualTo(PoolState.OK);
        assertThat(after(20, PoolState.DOWN)).isEqualTo(PoolState.DOWN);
        assertThat(messages).hasSize(1);
        assertThat(after(4, PoolState.OK)).isEqualTo(PoolState.OK);
    }

    @Test
    void time_without_a_writable_primary_does_not_count() {
        after(9, PoolState.CANNOT_CONNECT);
        target = Optional.empty();
        assertThat(after(60, PoolState.CANNOT_CONNECT)).isEqualTo(PoolState.UNKNOWN);
        target = inEpoch(1);
        assertThat(after(9, PoolState.CANNOT_CONNECT)).isEqualTo(PoolState.UNKNOWN);
    }

    @Test
    void a_slow_check_is_neither_awaited_nor_applied_to_the_next_primary() {
        CompletableFuture<Result> slow = result;
        monitor.step(target);
        target = inEpoch(2);
        after(20, PoolState.DOWN);
        assertThat(checks).isOne();
        slow.complete(new Result(PoolState.OK));
        assertThat(after(4, PoolState.DOWN)).isEqualTo(PoolState.UNKNOWN);
    }

    @Test
    void an_error_in_a_check_is_logged_and_is_no_fault() {
        result.completeExceptionally(new NumberFormatException("many"));
        monitor.step(target);
        assertThat(monitor.step(target)).isEqualTo(PoolState.UNKNOWN);
        assertThat(messages).singleElement().asString().contains("many");
    }

    private PoolState after(int seconds, PoolState found) {
        result = CompletableFuture.completedFuture(new Result(found));
        for (int i = 0; i < seconds; i++) {
            monitor.step(target);
            now += Duration.ofSeconds(1).toNanos();
        }
        return monitor.step(target);
    }

    private static Optional<Target> inEpoch(long epoch) {
        return Optional.of(new Target(new Endpoint("n1", 5432), epoch, true));
    }
}

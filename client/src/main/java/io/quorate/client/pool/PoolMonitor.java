package io.quorate.client.pool;

import io.quorate.client.pool.PoolProbe.Result;
import io.quorate.client.pool.PoolProbe.Target;
import io.quorate.common.PoolState;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Checks the pool periodically, and reports a fault that lasts. It never waits for a check, so an unreachable primary does
 * not delay a pause or a change of the primary. Not thread-safe.
 */
final class PoolMonitor {
    private static final Duration INTERVAL = Duration.ofSeconds(3);
    /** Outlasts a restart of PgBouncer, and the time that the agents need to notice a failed primary. */
    private static final Duration MIN_FAULT_DURATION = Duration.ofSeconds(10);

    private final Function<Target, CompletableFuture<Result>> probe;
    private final LongSupplier nanoTime;
    private final Consumer<String> log;
    private Optional<Target> target = Optional.empty();
    private Optional<CompletableFuture<Result>> running = Optional.empty();
    /** Whether the target has changed since the last check began, which makes its result obsolete. */
    private boolean hasTargetChanged;

    private long startedAt;
    private Optional<Long> failingSince = Optional.empty();
    private PoolState state = PoolState.UNKNOWN;
    private PoolState logged = PoolState.OK;

    PoolMonitor(Function<Target, CompletableFuture<Result>> probe, LongSupplier nanoTime, Consumer<String> log) {
        this.probe = probe;
        this.nanoTime = nanoTime;
        this.log = log;
    }

    /**
     * Collects the result of a check, starts the next one if it is due, and returns the state to report.
     *
     * @param current empty while the pool is not expected to reach a primary
     */
    PoolState step(Optional<Target> current) {
        long now = nanoTime.getAsLong();
        if (!current.equals(target)) {
            target = current;
            hasTargetChanged = true;
            failingSince = Optional.empty();
            state = PoolState.UNKNOWN;
        }
        if (running.isPresent() && running.get().isDone()) {
            if (!hasTargetChanged) {
                accept(running.get().join(), now);
            }
            running = Optional.empty();
        }
        if (running.isEmpty() && (hasTargetChanged || now - startedAt >= INTERVAL.toNanos())) {
            // An error in a check must not stop the controller, on which the applications depend.
            running = target.map(probe)
                    .map(check -> check.exceptionally(
                            error -> new Result(PoolState.UNKNOWN, "could not check the pool: " + error)));
            hasTargetChanged = false;
            startedAt = now;
        }
        return state;
    }

    private void accept(Result result, long now) {
        if (!result.state().isFault()) {
            failingSince = Optional.empty();
        } else if (failingSince.isEmpty()) {
            failingSince = Optional.of(now);
        }
        if (failingSince.isPresent() && now - failingSince.get() < MIN_FAULT_DURATION.toNanos()) {
            return;
        }
        state = result.state();
        if (state != logged) {
            log.accept((state.isFault() ? "the pool cannot reach the primary: " : "") + result.message());
            logged = state;
        }
    }
}

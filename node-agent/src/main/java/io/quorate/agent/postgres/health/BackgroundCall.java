package io.quorate.agent.postgres.health;

import io.quorate.agent.os.RunningTime;
import io.quorate.agent.postgres.datadir.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Runs a request to the server on another thread, so that the caller can stop waiting without losing the session or the
 * response.
 */
final class BackgroundCall<T> {
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private final long startedAt = RunningTime.nanoTime();
    private volatile Optional<Duration> duration = Optional.empty();

    BackgroundCall(Executor threads, Callable<T> request) {
        threads.execute(() -> {
            try {
                T value = request.call();
                duration = Optional.of(elapsed());
                result.complete(value);
            } catch (Exception e) {
                duration = Optional.of(elapsed());
                result.completeExceptionally(e);
            }
        });
    }

    /** Returns the result, or empty if the request is still running at the deadline. */
    Optional<T> await(Deadline deadline) throws SQLException, InterruptedException {
        try {
            return Optional.of(deadline.await(result));
        } catch (TimeoutException late) {
            return Optional.empty();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SQLException failure) {
                throw failure;
            }
            throw new SQLException("the health check failed unexpectedly: " + e.getCause(), e.getCause());
        }
    }

    boolean hasFailed() {
        return result.isCompletedExceptionally();
    }

    /** Returns how long the request has been running, or how long it took. */
    Duration elapsed() {
        return duration.orElseGet(() -> Duration.ofNanos(RunningTime.nanoTime() - startedAt));
    }

    /** Passes the result, whenever it arrives, to an action that releases it. */
    void abandon(Consumer<T> release) {
        var _ = result.thenAccept(release);
    }
}

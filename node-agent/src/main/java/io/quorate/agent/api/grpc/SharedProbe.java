package io.quorate.agent.api.grpc;

import io.quorate.agent.os.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a probe that may hang on its own thread, at most once at a time. Callers that arrive while the probe is running
 * share its result. This class is thread-safe.
 *
 * @param <T> the type of the probe's result
 */
final class SharedProbe<T> {
    private final String thread;
    private final Callable<T> probe;
    private @Nullable CompletableFuture<T> last;

    /**
     * Creates a shared probe.
     *
     * @param thread the name of the thread that runs the probe
     */
    SharedProbe(String thread, Callable<T> probe) {
        this.thread = thread;
        this.probe = probe;
    }

    /**
     * Returns the result of the running probe, or starts a new one. The future fails with the probe's exception, or
     * with a TimeoutException. After a timeout the probe keeps running.
     */
    synchronized CompletableFuture<T> get(Duration limit) {
        CompletableFuture<T> answer = last;
        if (answer == null || answer.isDone()) {
            answer = begin();
            last = answer;
        }
        return answer.copy().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS);
    }

    private CompletableFuture<T> begin() {
        CompletableFuture<T> answer = new CompletableFuture<>();
        Thread worker = DaemonThreads.create(thread, () -> run(answer));
        worker.start();
        return answer;
    }

    private void run(CompletableFuture<T> answer) {
        try {
            answer.complete(probe.call());
        } catch (Exception failure) {
            answer.completeExceptionally(failure);
        } finally {
            // Complete the future even after a JVM error, because otherwise no new probe could ever start.
            answer.completeExceptionally(new IllegalStateException("the check was aborted by an unexpected error"));
        }
    }
}

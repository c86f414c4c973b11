package io.quorate.agent.api;

import io.quorate.agent.os.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A look that may hang: on a thread of its own, one at a time. Who asks while one is under way gets what that one finds. Thread-safe.
 *
 * @param <T> what it finds
 */
final class SharedLook<T> {
    private final String thread;
    private final Callable<T> look;
    private @Nullable CompletableFuture<T> last;

    /** @param thread the name of the thread that it runs on */
    SharedLook(String thread, Callable<T> look) {
        this.thread = thread;
        this.look = look;
    }

    /** Fails with what the look failed with, or with a TimeoutException; the look itself goes on then. */
    synchronized CompletableFuture<T> ask(Duration limit) {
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
            answer.complete(look.call());
        } catch (Exception failure) {
            answer.completeExceptionally(failure);
        } finally {
            // After an error of the JVM: else nobody could look any more.
            answer.completeExceptionally(new IllegalStateException("the look broke off"));
        }
    }
}

package io.quorate.consensus.ratis;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Submits requests to Ratis on a separate thread, and completes each request by its deadline even if Ratis hangs.
 *
 * <p>The {@code log-proposer} thread submits the requests in call order and may be blocked by a slow disk. The
 * {@code log-outcomes} thread enforces the deadlines and completes the futures, so that a caller's callbacks never run
 * on a Ratis thread.
 */
final class Submissions implements AutoCloseable {
    private static final int MAX_WAITING = 1000;

    private final ThreadPoolExecutor proposer = new ThreadPoolExecutor(
            1, 1, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_WAITING), daemon("log-proposer"));
    private final ScheduledThreadPoolExecutor outcomes = new ScheduledThreadPoolExecutor(1, daemon("log-outcomes"));
    /** Contains one action for each pending request, which abandons that request. */
    private final Set<Runnable> pending = ConcurrentHashMap.newKeySet();

    Submissions() {
        outcomes.setRemoveOnCancelPolicy(true);
    }

    /** Returns the executor on which the futures must be completed. */
    Executor outcomes() {
        return outcomes;
    }

    /**
     * Queues a request, and returns a future that completes by the deadline.
     *
     * @param unanswered builds the result for a request that gets no response, given the reason
     * @param submission submits the request and completes the given future; it is skipped if the deadline passes while
     *     it is queued
     */
    <T> CompletableFuture<T> request(
            Duration deadline, Function<String, T> unanswered, Consumer<CompletableFuture<T>> submission) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        Future<?> timeout;
        try {
            timeout = outcomes.schedule(
                    () -> answer.complete(
                            unanswered.apply("no response from the Raft log within " + deadline.toMillis() + " ms")),
                    deadline.toNanos(),
                    TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.completedFuture(unanswered.apply("the Raft log is closed"));
        }
        Runnable abandon =
                () -> answer.complete(unanswered.apply("the Raft log was closed while the request was pending"));
        pending.add(abandon);
        try {
            proposer.execute(() -> submit(answer, unanswered, submission));
        } catch (RejectedExecutionException e) {
            answer.complete(
                    unanswered.apply("the Raft log is closed, or " + MAX_WAITING + " requests are already waiting"));
        }
        return answer.whenComplete((value, failure) -> {
            timeout.cancel(false);
            pending.remove(abandon);
        });
    }

    /** Stops both threads. Every pending future is completed before this method returns. */
    @Override
    public void close() {
        proposer.shutdownNow();
        outcomes.shutdownNow();
        pending.forEach(Runnable::run);
    }

    private <T> void submit(
            CompletableFuture<T> answer, Function<String, T> unanswered, Consumer<CompletableFuture<T>> submission) {
        if (answer.isDone()) {
            return;
        }
        try {
            submission.accept(answer);
        } catch (RuntimeException e) {
            answer.complete(unanswered.apply(e.toString()));
        }
    }

    private static ThreadFactory daemon(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }
}

package io.quorate.client;

import io.grpc.Deadline;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Repeats a query that no agent confirmed although a majority responded. This happens in a healthy cluster whenever the
 * coordinator hands over its role, because only a coordinator can confirm a response.
 */
final class CoordinatorChange {
    /** A transfer takes far less time. A cluster that cannot elect a coordinator delays each query by this much. */
    private static final long LIMIT_MS = 2_000;

    private static final long PAUSE_MS = 100;

    private CoordinatorChange() {}

    /**
     * Returns the first confirmed result, or empty if there was none in time or the thread was interrupted.
     *
     * @param query receives the time at which it should stop waiting for agents
     */
    static <T> Optional<T> repeat(Deadline deadline, Function<Deadline, T> query, Predicate<T> isConfirmed) {
        Deadline end = deadline.minimum(Deadline.after(LIMIT_MS, TimeUnit.MILLISECONDS));
        try {
            while (end.timeRemaining(TimeUnit.MILLISECONDS) > PAUSE_MS) {
                TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
                T result = query.apply(end);
                if (isConfirmed.test(result)) {
                    return Optional.of(result);
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return Optional.empty();
    }
}

package io.quorate.agent.loop.eager;

import io.quorate.agent.postgres.DoubtSteps;
import io.quorate.agent.postgres.Upstream;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;

/** Asks the primary's postmaster while its agent is silent, one question at a time, on the thread {@code primary-probe}. Owned by the loop thread. */
final class PrimaryProbe implements AutoCloseable {
    /** For an answer, and from one question to the next. */
    private static final Duration LIMIT = Duration.ofMillis(250);

    /** One may be a lost packet. */
    private static final int UNANSWERED = 2;

    private final Optional<DoubtSteps> steps;
    private final ExecutorService thread;
    private final Executor loop;

    private boolean isAsking;
    private OptionalLong askedAt = OptionalLong.empty();
    private int unanswered;

    PrimaryProbe(Optional<DoubtSteps> steps, ExecutorService thread, Executor loop) {
        this.steps = steps;
        this.thread = thread;
        this.loop = loop;
    }

    /** Asks again, if that is due. True when the last questions were not answered. */
    boolean isSilent(Upstream primary, long now) {
        boolean isDue = askedAt.isEmpty() || now - askedAt.getAsLong() >= LIMIT.toNanos();
        if (isDue && !isAsking && steps.isPresent()) {
            isAsking = true;
            askedAt = OptionalLong.of(now);
            thread.execute(() -> {
                boolean isAnswered = steps.get().answers(primary, LIMIT);
                loop.execute(() -> ended(isAnswered));
            });
        }
        return unanswered >= UNANSWERED;
    }

    /** The primary was heard: what comes of a question that is under way says nothing any more. */
    void forget() {
        askedAt = OptionalLong.empty();
        unanswered = 0;
    }

    private void ended(boolean isAnswered) {
        isAsking = false;
        unanswered = isAnswered || askedAt.isEmpty() ? 0 : unanswered + 1;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}

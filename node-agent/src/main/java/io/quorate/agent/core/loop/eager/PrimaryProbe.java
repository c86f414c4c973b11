package io.quorate.agent.core.loop.eager;

import io.quorate.agent.core.server.SuspicionSteps;
import io.quorate.agent.core.server.Upstream;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;

/**
 * Probes the primary's postmaster while the primary's agent is silent. Probes run one at a time on the thread
 * {@code primary-probe}. This object is confined to the loop thread.
 */
final class PrimaryProbe implements AutoCloseable {
    /** The timeout of a probe, and also the interval between probes. */
    private static final Duration TIMEOUT = Duration.ofMillis(250);

    /** The timeout for a primary in another site. A probe takes two round trips. */
    private static final Duration REMOTE_TIMEOUT = Duration.ofMillis(600);

    /** The number of consecutive probes that must fail. A single failure may be a lost packet. */
    private static final int UNANSWERED = 2;

    private final Optional<SuspicionSteps> steps;
    private final ExecutorService thread;
    private final Executor loop;

    private boolean isProbing;
    private OptionalLong probedAt = OptionalLong.empty();
    private int unanswered;

    PrimaryProbe(Optional<SuspicionSteps> steps, ExecutorService thread, Executor loop) {
        this.steps = steps;
        this.thread = thread;
        this.loop = loop;
    }

    /** Starts another probe if one is due, and returns true if the most recent probes received no response. */
    boolean isSilent(Upstream primary, boolean isRemote, long now) {
        boolean isDue = probedAt.isEmpty() || now - probedAt.getAsLong() >= TIMEOUT.toNanos();
        if (isDue && !isProbing && steps.isPresent()) {
            isProbing = true;
            probedAt = OptionalLong.of(now);
            thread.execute(() -> {
                boolean isAnswered = steps.get().isResponding(primary, isRemote ? REMOTE_TIMEOUT : TIMEOUT);
                loop.execute(() -> onProbeFinished(isAnswered));
            });
        }
        return unanswered >= UNANSWERED;
    }

    /**
     * Resets the probe state because the primary has sent a heartbeat. The result of a probe in progress is ignored.
     */
    void reset() {
        probedAt = OptionalLong.empty();
        unanswered = 0;
    }

    private void onProbeFinished(boolean isAnswered) {
        isProbing = false;
        unanswered = isAnswered || probedAt.isEmpty() ? 0 : unanswered + 1;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}

package io.quorate.agent.core.observation;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Tracks how long observations have shown server processes whose postmaster has exited. Only the time between
 * observations counts, not the time since the last one. Not thread-safe.
 */
public final class OrphanTracker {
    /**
     * The longest gap between observations that is counted. An observation that times out takes longer than this, and
     * only repeats the previous state of the postmaster.
     */
    private static final Duration MAX_OBSERVATION_GAP = Duration.ofMillis(800);

    private final LongSupplier nanoTime;
    private Optional<Duration> seenFor = Optional.empty();
    private boolean hadPostmaster;
    private long observedAt;

    public OrphanTracker(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Records an observation of the server.
     *
     * @param counts false while an operation is starting, stopping or replacing the server
     */
    public void update(ServerObservation observation, boolean counts) {
        long now = nanoTime.getAsLong();
        Duration since = Duration.ofNanos(now - observedAt);
        if (!counts
                || observation.process() != ServerProcess.UNRESPONSIVE
                || observation.postmaster().isPresent()) {
            reset();
        } else if (hadPostmaster) {
            seenFor = Optional.of(Duration.ZERO);
        } else if (since.compareTo(MAX_OBSERVATION_GAP) < 0) {
            seenFor = seenFor.map(since::plus);
        }
        hadPostmaster = observation.postmaster().isPresent();
        observedAt = now;
    }

    public void reset() {
        seenFor = Optional.empty();
    }

    /** Returns how long orphaned processes have been observed, or empty if there are none. */
    public Optional<Duration> seenFor() {
        return seenFor;
    }
}

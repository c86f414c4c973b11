package io.quorate.agent.observation;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Tracks how long observations have shown server processes whose postmaster has exited. Only the time between
 * observations counts, not the time since the last one. Not thread-safe.
 */
public final class Orphans {
    /**
     * The longest gap between observations that is counted. An observation that times out takes longer than this, and
     * only repeats the previous state of the postmaster.
     */
    private static final Duration LONGEST_BETWEEN_LOOKS = Duration.ofMillis(800);

    private final LongSupplier nanoTime;
    private Optional<Duration> seenFor = Optional.empty();
    private boolean hadPostmaster;
    private long lookedAt;

    public Orphans(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Records an observation of the server.
     *
     * @param counts false while an operation is starting, stopping or replacing the server
     */
    public void saw(ServerObservation seen, boolean counts) {
        long now = nanoTime.getAsLong();
        Duration since = Duration.ofNanos(now - lookedAt);
        if (!counts
                || seen.process() != ServerProcess.UNRESPONSIVE
                || seen.postmaster().isPresent()) {
            forget();
        } else if (hadPostmaster) {
            seenFor = Optional.of(Duration.ZERO);
        } else if (since.compareTo(LONGEST_BETWEEN_LOOKS) < 0) {
            seenFor = seenFor.map(since::plus);
        }
        hadPostmaster = seen.postmaster().isPresent();
        lookedAt = now;
    }

    public void forget() {
        seenFor = Optional.empty();
    }

    /** Returns how long orphaned processes have been observed, or empty if there are none. */
    public Optional<Duration> seenFor() {
        return seenFor;
    }
}

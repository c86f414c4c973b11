package io.quorate.agent.observation;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/** For how long looks at a server have shown processes whose postmaster has gone. Only looks count, not the time since the last one. For one thread. */
public final class Orphans {
    /** A look that does not end in time takes longer, and repeats what the one before has shown of the postmaster. */
    private static final Duration LONGEST_BETWEEN_LOOKS = Duration.ofMillis(800);

    private final LongSupplier nanoTime;
    private Optional<Duration> seenFor = Optional.empty();
    private boolean hadPostmaster;
    private long lookedAt;

    public Orphans(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** @param counts no operation is starting, stopping or replacing the server */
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

    /** Empty when there are none. */
    public Optional<Duration> seenFor() {
        return seenFor;
    }
}

package io.quorate.agent.feature.backup;

import java.time.Duration;
import java.util.Optional;

/** Detects that the WAL archiver is stuck on one file. This class is not thread-safe. */
final class ArchiverStallDetector {
    /** The time after which the archiver counts as stuck. PostgreSQL has retried the file several times by then. */
    private static final Duration STUCK = Duration.ofMinutes(1);

    private Optional<String> first = Optional.empty();
    private long since;

    /**
     * Records which file is next to be archived.
     *
     * @param waiting the oldest file that is waiting to be archived; empty if there is none
     * @param now the current time of a monotonic clock, in nanoseconds
     * @return a message for the operator if the archiver is stuck
     */
    Optional<String> observe(Optional<String> waiting, long now) {
        if (!waiting.equals(first)) {
            first = waiting;
            since = now;
        }
        Duration waited = Duration.ofNanos(now - since);
        return first.filter(name -> waited.compareTo(STUCK) >= 0)
                .map(name -> name + " has been waiting to be archived for " + waited.toMinutes() + " min");
    }
}

package io.quorate.agent.backup;

import java.time.Duration;
import java.util.Optional;

/** Notices an archiver that does not get past a file. Used by one thread at a time. */
final class ArchiveWait {
    /** PostgreSQL has tried it several times by then. */
    private static final Duration STUCK = Duration.ofMinutes(1);

    private Optional<String> first = Optional.empty();
    private long since;

    /**
     * @param waiting the file that the archiver is at now; empty when none waits
     * @param now nanoseconds of a monotonic clock
     * @return for people, when it is stuck
     */
    Optional<String> see(Optional<String> waiting, long now) {
        if (!waiting.equals(first)) {
            first = waiting;
            since = now;
        }
        Duration waited = Duration.ofNanos(now - since);
        return first.filter(name -> waited.compareTo(STUCK) >= 0)
                .map(name -> name + " has waited for " + waited.toMinutes() + " min");
    }
}

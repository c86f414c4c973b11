package io.quorate.agent.feature.backup.model;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Consecutive WAL segments, or one timeline history file, that a recovery needs and the repository does not contain.
 *
 * @param first the name of the first missing file
 * @param last the name of the last missing file
 * @param from the latest time that is known to precede the gap; empty if the gap begins within the oldest backup
 * @param until the end of the first valid backup after the gap; empty while there is none
 */
public record ArchiveGap(String first, String last, Optional<Instant> from, Optional<Instant> until) {
    /** Returns the names of the missing files. They identify the gap. */
    public String files() {
        return first.equals(last) ? first : first + " to " + last;
    }

    /** Returns the missing files and the period that cannot be restored. */
    public String describe() {
        return files() + " (point-in-time recovery is not possible from "
                + from.map(time -> "about " + time.truncatedTo(ChronoUnit.SECONDS))
                        .orElse("the start of the oldest backup")
                + " until " + until.map(Instant::toString).orElse("the end of the next backup") + ")";
    }
}

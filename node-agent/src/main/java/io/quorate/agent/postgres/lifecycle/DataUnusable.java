package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.datadir.OperationFailed;
import java.util.List;

/** The server ended at its start because of what stands in its data directory, not because of its surroundings. */
public final class DataUnusable extends OperationFailed {
    private static final long serialVersionUID = 1L;

    /** What PostgreSQL says when its recovery gives up, and when it does not trust its control file or finds it too short. */
    private static final List<String> SIGNS =
            List.of("startup process failure", "in control file", "global/pg_control\": read");

    /** Recovery gives up for these as well, and would with any other data. */
    private static final List<String> SURROUNDINGS = List.of(
            "terminated by signal 9",
            "required WAL directory",
            "No space left on device",
            "Disk quota exceeded",
            "Permission denied",
            "Read-only file system",
            "Input/output error",
            "Too many open files",
            "Cannot allocate memory",
            "out of memory",
            "insufficient parameter settings",
            // The same in version 13.
            "is a lower setting than on the");

    private DataUnusable(String message) {
        super(message);
    }

    /** Its recovery needs a segment that is gone. */
    static DataUnusable lacking(String segment) {
        return new DataUnusable("PostgreSQL needs the WAL segment " + segment
                + " to make its data consistent, and it is neither in pg_wal nor anywhere else on this node");
    }

    /** @param logged what the server logged, in English; in another language it is blamed on nothing */
    static OperationFailed orNot(String message, String logged) {
        boolean isForData = SIGNS.stream().anyMatch(logged::contains)
                && SURROUNDINGS.stream().noneMatch(logged::contains);
        return isForData ? new DataUnusable(message) : new OperationFailed(message);
    }
}

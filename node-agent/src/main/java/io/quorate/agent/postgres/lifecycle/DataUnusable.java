package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.datadir.OperationFailed;
import java.util.List;

/**
 * Signals that the server exited during startup because of the contents of its data directory, and not because of its
 * environment.
 */
public final class DataUnusable extends OperationFailed {
    private static final long serialVersionUID = 1L;

    /** The messages that PostgreSQL logs when recovery fails, or when its control file is invalid or too short. */
    private static final List<String> DATA_ERRORS = List.of(
            "startup process failure",
            "in control file",
            "global/pg_control\": read",
            // The agent's own finding for a control file that consists of zeros.
            "invalid value \"0\" for timeline");

    /** The environmental causes for which recovery also fails, and would fail with any other data. */
    private static final List<String> ENVIRONMENT_ERRORS = List.of(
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
            // PostgreSQL 13's wording of the previous message.
            "is a lower setting than on the");

    private DataUnusable(String message) {
        super(message);
    }

    /** Returns the failure for a recovery that needs a missing WAL segment. */
    static DataUnusable missingSegment(String segment) {
        return new DataUnusable("PostgreSQL needs WAL segment " + segment
                + " to reach a consistent state, but the segment is missing or incomplete on this node");
    }

    /**
     * Returns a DataUnusable if the server log shows that the data is at fault, and a plain failure otherwise.
     *
     * @param logged the server log; only English messages are recognized
     */
    static OperationFailed classify(String message, String logged) {
        boolean isForData = DATA_ERRORS.stream().anyMatch(logged::contains)
                && ENVIRONMENT_ERRORS.stream().noneMatch(logged::contains);
        return isForData ? new DataUnusable(message) : new OperationFailed(message);
    }
}

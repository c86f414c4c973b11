package io.quorate.common;

/** The impact of a problem on the users of the cluster, from the most to the least severe. */
public enum ProblemSeverity {
    NO_PRIMARY,
    WRITES_WAIT,
    /** The primary may lack acknowledged writes. */
    WRITES_MISSING,
    /** The primary cannot archive its WAL, so no backup can be restored to the present. */
    NO_ARCHIVE,
    NO_SUCCESSOR,
    NODE,
    /** Nothing is broken, but a change is recommended. */
    ADVICE,
    /** Users are not affected. The note is informational, or points to something that can be cleaned up. */
    NOTE;

    /** Returns the severity that JSON output and metrics show: critical, warning or note. */
    public String severity() {
        return switch (this) {
            case NO_PRIMARY, WRITES_WAIT, WRITES_MISSING, NO_ARCHIVE -> "critical";
            case NO_SUCCESSOR, NODE, ADVICE -> "warning";
            case NOTE -> "note";
        };
    }
}

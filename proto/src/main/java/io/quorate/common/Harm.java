package io.quorate.common;

/** What a problem means for those who use the cluster, the worst first. */
public enum Harm {
    NO_PRIMARY,
    WRITES_WAIT,
    NO_SUCCESSOR,
    NODE,
    /** Better so, and nothing is broken. */
    ADVICE,
    /** Nobody is harmed: there is something to know, or to tidy up. */
    NOTE;

    /** Returns the severity that JSON output and metrics show: critical, warning or note. */
    public String severity() {
        return switch (this) {
            case NO_PRIMARY, WRITES_WAIT -> "critical";
            case NO_SUCCESSOR, NODE, ADVICE -> "warning";
            case NOTE -> "note";
        };
    }
}

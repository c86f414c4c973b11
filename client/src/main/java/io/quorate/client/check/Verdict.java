package io.quorate.client.check;

import java.util.Collection;
import java.util.Comparator;

/**
 * The result of a check, with the names and exit codes that monitoring plugins use. The constants are ordered from best
 * to worst.
 */
public enum Verdict {
    OK(0),
    UNKNOWN(3),
    WARNING(1),
    CRITICAL(2);

    private final int exitCode;

    Verdict(int exitCode) {
        this.exitCode = exitCode;
    }

    /** Returns the exit code of a monitoring plugin for this verdict. */
    public int exitCode() {
        return exitCode;
    }

    /** Returns the worst of the verdicts, or OK if there are none. */
    public static Verdict worst(Collection<Verdict> verdicts) {
        return verdicts.stream().max(Comparator.naturalOrder()).orElse(OK);
    }
}

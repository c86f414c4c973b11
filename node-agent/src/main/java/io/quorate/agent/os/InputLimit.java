package io.quorate.agent.os;

import java.io.IOException;

/**
 * Lists the limits on input that the agent holds in memory, so that no input exhausts the heap that also renews the
 * lease. The values are those for the default heap. They grow with a larger heap, up to eight times.
 */
public enum InputLimit {
    FILE_BYTES(4 << 20, "bytes"),
    RESULT_BYTES(8 << 20, "bytes"),
    RESULT_ROWS(50_000, "rows"),
    /** The estimated memory for the list of all backups. The agent can hold four such lists during a backup. */
    BACKUP_LIST_BYTES(16 << 20, "bytes of memory"),
    /** The JSON text of one backup, which can name every damaged file. */
    BACKUP_ENTRY_BYTES(4 << 20, "bytes"),
    /** The segments in each 4 GB of WAL are one group, and so is every other file. */
    WAL_GROUPS(50_000, "groups of files");

    private static final double DEFAULT_HEAP_BYTES = 128 << 20;
    private static final long FACTOR =
            Math.max(1, Math.min(8, Math.round(Runtime.getRuntime().maxMemory() / DEFAULT_HEAP_BYTES)));

    private final int withDefaultHeap;
    private final String unit;

    InputLimit(int withDefaultHeap, String unit) {
        this.withDefaultHeap = withDefaultHeap;
        this.unit = unit;
    }

    public int value() {
        return Math.toIntExact(withDefaultHeap * FACTOR);
    }

    /** Fails if the size of the named input is above this limit. */
    public void require(long size, Object input) throws IOException {
        if (size > value()) {
            throw new IOException(exceededBy(input));
        }
    }

    /** Returns the error message for an input that is above this limit. */
    public String exceededBy(Object input) {
        return input + " exceeds the limit of " + value() + " " + unit
                + ": reduce it, or double -Xmx in QUORATE_AGENT_JAVA_OPTS (default: -Xmx128m)";
    }
}

package io.quorate.agent.core.observation;

import java.util.Set;

/**
 * One reading of the kernel's counters, summed over the disks under all volumes of a server.
 *
 * @param operations the completed reads, writes, discards and flushes
 * @param requestMs the sum of the times that these operations took
 */
public record DiskCounters(Set<String> disks, long operations, long bytes, long requestMs, boolean isThrottled) {
    public DiskCounters {
        disks = Set.copyOf(disks);
    }

    /** Returns false if a disk was added or removed, or a counter has wrapped around. */
    boolean continues(DiskCounters earlier) {
        return disks.equals(earlier.disks)
                && operations >= earlier.operations
                && bytes >= earlier.bytes
                && requestMs >= earlier.requestMs;
    }
}

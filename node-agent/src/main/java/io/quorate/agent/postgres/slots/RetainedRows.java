package io.quorate.agent.postgres.slots;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Determines whether the primary retains the catalog rows that a standby's copy of a logical slot needs.
 *
 * <p>A logical slot needs the catalog rows as they were when the changes were made. A copy lags behind the primary's
 * slot, so the primary may have removed rows that only the copy needs. With {@code hot_standby_feedback}, the primary
 * retains such rows from the moment at which its physical slot for this standby shows a {@code catalog_xmin}. Rows
 * removed before that moment were not needed by the primary's own logical slot. A copy is therefore valid once it needs
 * nothing older than the primary's slot needed at that moment, and not earlier. With a new primary, or after a catch-up from
 * the archive, this process starts over with a new instance. Not thread-safe.
 */
final class RetainedRows {
    /** The {@code catalog_xmin} that each of the primary's slots had when the primary began to retain rows for this standby. */
    private final Map<String, Integer> retainedSince = new HashMap<>();

    /**
     * Returns true if the copy's rows are retained.
     *
     * @param feedback the {@code catalog_xmin} of the standby's physical slot, which must have been read before the original
     */
    boolean suffice(ReplicationSlot original, ReplicationSlot copy, Optional<Integer> feedback) {
        if (copy.catalogXmin().isEmpty() || original.catalogXmin().isEmpty()) {
            return false;
        }
        int needed = copy.catalogXmin().get();
        if (feedback.filter(xid -> !ReplicationSlot.isBefore(needed, xid)).isEmpty()) {
            return false;
        }
        int since = retainedSince.computeIfAbsent(
                original.name(), _ -> original.catalogXmin().get());
        return !ReplicationSlot.isBefore(needed, since);
    }

    /** Starts over for a slot whose copy is replaced. */
    void forget(String slot) {
        retainedSince.remove(slot);
    }
}

package io.quorate.consensus.model;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * The synchronous replication setting of a primary: PostgreSQL acknowledges a write once any {@code acknowledgements}
 * of these standbys have confirmed it.
 *
 * @param acknowledgements the number of standbys to wait for. With 0, commits do not wait. With more than there are
 *     standbys, no write is acknowledged.
 */
public record SyncSet(Set<NodeId> standbys, int acknowledgements) {
    /** Commits do not wait for any standby. */
    public static final SyncSet ASYNCHRONOUS = new SyncSet(Set.of(), 0);

    /** No write is acknowledged. Every server other than an established primary has this setting. */
    public static final SyncSet BLOCKED = new SyncSet(Set.of(), 1);

    public SyncSet {
        standbys = Collections.unmodifiableSet(new TreeSet<>(standbys));
        if (acknowledgements < 0 || (acknowledgements == 0 && !standbys.isEmpty())) {
            throw new IllegalArgumentException("invalid value \"" + acknowledgements
                    + "\" for the acknowledgements from " + standbys + ": expected at least 1");
        }
    }

    public boolean isAsynchronous() {
        return acknowledgements == 0;
    }

    /**
     * Returns true if a write can be acknowledged, because commits either do not wait or enough standbys are listed.
     */
    public boolean canAcknowledge() {
        return acknowledgements <= standbys.size();
    }

    @Override
    public String toString() {
        return isAsynchronous() ? "no standby" : acknowledgements + " of " + standbys;
    }
}

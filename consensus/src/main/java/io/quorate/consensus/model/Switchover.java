package io.quorate.consensus.model;

import java.util.Optional;

/**
 * A switchover or manual failover that an operator requested and that is in progress.
 *
 * @param id a sequence number, starting at 1
 * @param from the lease holder that hands over; empty for a failover while no node holds the lease
 */
public record Switchover(
        long id, Kind kind, Optional<NodeId> from, NodeId to, String requestedBy, ReasonFields fields) {
    /** Creates a record that has only a sentence, as earlier formats do. */
    public Switchover(long id, Kind kind, Optional<NodeId> from, NodeId to, String requestedBy) {
        this(id, kind, from, to, requestedBy, StoredSentences.ofSwitchover(Optional.empty(), requestedBy));
    }

    /** Distinguishes a switchover, in which the old primary cooperates, from a failover, in which it does not. */
    public enum Kind {
        SWITCHOVER,
        FAILOVER
    }
}

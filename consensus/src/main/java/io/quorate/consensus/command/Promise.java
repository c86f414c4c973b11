package io.quorate.consensus.command;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/**
 * A node's promise in an election that it will receive no more WAL from a primary of an older epoch. A node makes the
 * promise when no node holds the lease or the holder is suspected, and the promise survives restarts.
 *
 * @param position the end of the node's WAL, read after its WAL receiver had stopped
 * @param incarnation the incarnation of the node's data directory when it made the promise
 * @param epoch the epoch that will be granted next
 * @param renewals the renewal count of the suspected lease; the promise is binding, and counts, only until the next
 *     renewal. Empty if no node holds the lease, in which case the promise is binding permanently.
 */
public record Promise(
        NodeId node, WalPosition position, Incarnation incarnation, Epoch epoch, Optional<Long> renewals) {
    /** Creates a promise for an election in which no node holds the lease. */
    public Promise(NodeId node, WalPosition position, Incarnation incarnation, Epoch epoch) {
        this(node, position, incarnation, epoch, Optional.empty());
    }
}

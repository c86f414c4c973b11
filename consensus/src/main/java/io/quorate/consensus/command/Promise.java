package io.quorate.consensus.command;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/**
 * A node's word, given in a vacancy or a doubt and kept over restarts: it receives nothing more from a primary of an older epoch.
 *
 * @param position where its WAL ends, read after it had stopped receiving
 * @param incarnation the life of its data directory in which it says so
 * @param epoch the one that is to be granted next
 * @param renewals of the doubted lease: it binds, and counts, until there is one more. Empty in a vacancy: it binds for good
 */
public record Promise(
        NodeId node, WalPosition position, Incarnation incarnation, Epoch epoch, Optional<Long> renewals) {
    /** One of a vacancy. */
    public Promise(NodeId node, WalPosition position, Incarnation incarnation, Epoch epoch) {
        this(node, position, incarnation, epoch, Optional.empty());
    }
}

package io.quorate.consensus.ratis;

import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;

/**
 * A voter of the Raft group.
 *
 * @param incarnation the number of the node's Raft identity, starting at 1; a node that has lost its Raft directory
 *     rejoins with a new number
 * @param address the {@code host:port} at which the other voters reach this voter
 * @param isListener true if the node only receives the Raft log
 */
public record RaftVoter(NodeId node, int incarnation, String address, boolean isListener) {
    public RaftVoter(NodeId node, int incarnation, String address) {
        this(node, incarnation, address, false);
    }

    public RaftVoter {
        if (incarnation < 1) {
            throw new IllegalArgumentException("invalid value \"" + incarnation + "\" for the Raft incarnation of "
                    + node + ": expected at least 1");
        }
        if (!Member.isAddress(address)) {
            throw new IllegalArgumentException("invalid value \"" + address + "\" for the Raft address of " + node
                    + ": expected the form host:port");
        }
    }
}

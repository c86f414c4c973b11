package io.quorate.consensus.log;

import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/**
 * The leadership of the Raft group, as seen by one node.
 *
 * @param isSelfReady true if this node is the leader and has applied the first entry of its term
 */
public record Leadership(long term, Optional<NodeId> leader, boolean isSelfReady) {}

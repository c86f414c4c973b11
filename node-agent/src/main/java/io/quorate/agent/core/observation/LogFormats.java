package io.quorate.agent.core.observation;

import io.quorate.consensus.model.ClusterState;

/**
 * The Raft log format versions of a node.
 *
 * @param known the latest format that its agent supports
 * @param stored the format that an agent must support to open the node's stored Raft log
 */
public record LogFormats(int known, int stored) {
    /** The formats of an agent that does not report any. */
    public static final LogFormats FIRST =
            new LogFormats(ClusterState.FIRST_FORMAT_VERSION, ClusterState.FIRST_FORMAT_VERSION);
}

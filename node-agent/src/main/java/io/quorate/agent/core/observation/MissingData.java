package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;

/**
 * Relation data that a rewind or a clone has found to be missing on a node.
 *
 * @param offset the offset of a missing page, or {@link #WHOLE_FILE}
 * @param unchangedSince a position that is not before the LSN of that page
 */
public record MissingData(NodeId node, RelationPath path, long offset, Lsn unchangedSince) {
    public static final long WHOLE_FILE = -1;

    /** Limits the files that are reported and remembered for one node. */
    public static final int MAX_FILES = 100;
}

package io.quorate.agent.network.peer;

import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.Participation;
import java.util.function.BooleanSupplier;

/**
 * Determines whether an initial member has ever taken part in the Raft group, as far as this node knows. Votes are not
 * recorded. However, a node that votes also reports its status soon, and a lost vote does no harm before there is a
 * primary.
 */
public final class Participations {
    private final ClusterLog log;
    private final BooleanSupplier isLogEmpty;
    private final StatusBoard board;

    /**
     * Creates the check.
     *
     * @param isLogEmpty whether this node has stored no Raft entry since the bootstrap; false in a recovered group,
     *     whose log starts afresh
     */
    public Participations(ClusterLog log, BooleanSupplier isLogEmpty, StatusBoard board) {
        this.log = log;
        this.isLogEmpty = isLogEmpty;
        this.board = board;
    }

    /**
     * Returns what is known about the participation of a node.
     *
     * @param node the unvalidated name that the caller claims
     */
    public Participation of(String node) {
        ClusterState state = log.applied().state();
        boolean hasReported =
                NodeId.isValid(node) && board.last(new NodeId(node)).isPresent();
        if (hasReported || !state.lastEpoch().equals(Epoch.NONE)) {
            return Participation.PARTICIPATION_POSSIBLE;
        }
        if (isLogEmpty.getAsBoolean()) {
            return Participation.PARTICIPATION_NOTHING_STORED;
        }
        // Without a leader, the other nodes may have committed entries that have not reached this node.
        return state.isBootstrapped() && log.leadership().leader().isPresent()
                ? Participation.PARTICIPATION_NEVER
                : Participation.PARTICIPATION_NOT_KNOWN;
    }
}

package io.quorate.consensus.ratis;

import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * Converts cluster and node names to Ratis identifiers. A peer ID has the form {@code node.incarnation}; node names
 * contain no dot.
 */
final class RaftNames {
    private static final int NO_PRIORITY = 0;

    private RaftNames() {}

    /**
     * Returns the ID of the Raft group. Each quorum recovery creates a group with a different ID, so that voters of the
     * previous group cannot vote or be counted in it.
     */
    static UUID groupUuid(String cluster, String recovery) {
        String name = "quorate:" + cluster + (recovery.isEmpty() ? "" : ":" + recovery);
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }

    static RaftGroupId group(String cluster, String recovery) {
        return RaftGroupId.valueOf(groupUuid(cluster, recovery));
    }

    static RaftPeerId peerId(NodeId node, int incarnation) {
        return RaftPeerId.valueOf(node.name() + "." + incarnation);
    }

    /**
     * Returns the Ratis peer for a voter. All peers have the same priority, because a candidate would otherwise wait
     * for every peer with a higher priority, including failed ones.
     */
    static RaftPeer peer(RaftVoter voter) {
        return RaftPeer.newBuilder()
                .setId(peerId(voter.node(), voter.incarnation()))
                .setAddress(voter.address())
                .setPriority(NO_PRIORITY)
                .setStartupRole(voter.isListener() ? RaftPeerRole.LISTENER : RaftPeerRole.FOLLOWER)
                .build();
    }

    static RaftPeer peer(Member member) {
        return peer(new RaftVoter(member.id(), member.raftIncarnation(), member.raftAddress(), !member.isVoter()));
    }

    /** Returns the node name of a peer ID, without the incarnation. */
    static NodeId node(RaftPeerId peer) {
        String id = peer.toString();
        return new NodeId(id.substring(0, id.lastIndexOf('.')));
    }
}

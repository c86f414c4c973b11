package io.quorate.agent.routing;

import io.quorate.agent.observation.NodeRole;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.proto.v1.PrimaryNews;
import io.quorate.proto.v1.WritableNode;
import java.util.Map;
import java.util.Optional;

/** Builds the updates for pool followers from this node's view of the cluster. */
final class News {
    private News() {}

    /**
     * Returns the current update, without a sequence number.
     *
     * @param pauseFor the ID of the switchover for which the pools must pause, or 0
     */
    static PrimaryNews of(NodeStatus own, Map<NodeId, SeenStatus> others, ClusterState state, long pauseFor) {
        PrimaryNews.Builder news = PrimaryNews.newBuilder().setAgentIncarnation(own.agentIncarnation());
        state.members().values().stream()
                .filter(Member::isData)
                .forEach(member -> news.addApiAddresses(member.apiAddress()));
        state.primary().ifPresent(promotion -> {
            boolean isOwn = promotion.holder().equals(own.node());
            Member member = state.members().get(promotion.holder());
            if (member != null && (isOwn ? own.takesWrites() : isHeardToWrite(promotion, others, state))) {
                news.setPrimary(WritableNode.newBuilder()
                        .setNode(member.id().name())
                        .setEpoch(promotion.epoch().number())
                        .setPostgresAddress(member.postgresAddress())
                        .setFirstHand(isOwn)
                        .setPauseForSwitchover(isOwn ? pauseFor : 0));
            }
        });
        return news.build();
    }

    /**
     * Returns true if the primary's status shows that it accepts writes. The earliest agent versions do not report
     * whether they admit clients, and do so a few milliseconds after the epoch is established.
     */
    private static boolean isHeardToWrite(Promotion promotion, Map<NodeId, SeenStatus> others, ClusterState state) {
        boolean isEstablished = state.sync()
                .filter(sync -> sync.epoch().equals(promotion.epoch()))
                .isPresent();
        return Optional.ofNullable(others.get(promotion.holder()))
                .filter(SeenStatus::isFresh)
                .map(SeenStatus::status)
                .filter(said -> said.role() == NodeRole.PRIMARY)
                .filter(said -> isEstablished && said.admitsClients().orElse(true))
                .isPresent();
    }
}

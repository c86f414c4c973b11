package io.quorate.agent.feature.routing;

import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Timeline;
import io.quorate.proto.v1.PrimaryNews;
import io.quorate.proto.v1.WritableNode;
import java.util.Map;
import java.util.Optional;

/** Builds the updates for pool followers from this node's view of the cluster. */
final class PrimaryUpdates {
    private PrimaryUpdates() {}

    /**
     * Returns the current update, without a sequence number.
     *
     * @param pauseFor the ID of the switchover for which the pools must pause, or 0
     */
    static PrimaryNews of(NodeStatus own, Map<NodeId, SeenStatus> others, ClusterState state, long pauseFor) {
        PrimaryNews.Builder update = PrimaryNews.newBuilder()
                .setAgentIncarnation(own.agentIncarnation())
                .setSupportsPoolRole(state.formatVersion() >= ClusterCommand.POOL_ROLE_FORMAT)
                .setLastEpoch(state.lastEpoch().number())
                .setFollowing(state.isFollowing())
                .setSystemIdentifier(state.systemIdentifier().orElse(0L));
        if (state.isFollowing() && !state.history().isEmpty()) {
            update.setDemotedTimeline(state.history().getLast().timeline().number());
        }
        state.members().values().stream()
                .filter(Member::isData)
                .forEach(member -> update.addApiAddresses(member.apiAddress()));
        state.primary().ifPresent(promotion -> {
            boolean isOwn = promotion.holder().equals(own.node());
            Member member = state.members().get(promotion.holder());
            if (member != null && (isOwn ? own.acceptsWrites() : isReportedWritable(promotion, others, state))) {
                update.setPrimary(WritableNode.newBuilder()
                        .setNode(member.id().name())
                        .setEpoch(promotion.epoch().number())
                        .setPostgresAddress(member.postgresAddress())
                        .setFirstHand(isOwn)
                        .setProvenDemotionTimeline(state.standby()
                                .flatMap(StandbyCluster::provenDemotion)
                                .map(Timeline::number)
                                .orElse(0L))
                        .setPauseForSwitchover(isOwn ? pauseFor : 0));
            }
        });
        return update.build();
    }

    /**
     * Returns true if the primary's status shows that it accepts writes. The earliest agent versions do not report
     * whether they admit clients, and do so a few milliseconds after the epoch is established.
     */
    private static boolean isReportedWritable(Promotion promotion, Map<NodeId, SeenStatus> others, ClusterState state) {
        boolean isEstablished = state.sync()
                .filter(sync -> sync.epoch().equals(promotion.epoch()))
                .isPresent();
        return Optional.ofNullable(others.get(promotion.holder()))
                .filter(SeenStatus::isFresh)
                .map(SeenStatus::status)
                .filter(status -> status.role() == NodeRole.PRIMARY)
                .filter(said -> isEstablished && said.admitsClients().orElse(true))
                .isPresent();
    }
}

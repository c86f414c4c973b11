package io.quorate.agent.app.node;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.TaskEvent;
import io.quorate.common.Remark;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.StandbyCluster;
import java.util.List;

/** Derives the events of the {@link Scheduler} from the Raft log and from the nodes' reports. */
public record TaskEvents(NodeId self, Scheduler scheduler) {
    public void follow(ClusterLog log, StatusBoard board) {
        onState(log.applied().state());
        log.subscribe(applied -> onState(applied.state()));
        board.subscribeToAll(this::onStatus);
    }

    void onState(ClusterState state) {
        boolean isServing = state.switchover().isEmpty() && state.established().isPresent();
        scheduler.setOutage(!isServing && !state.history().isEmpty() && !state.isFollowing());
        List<?> settings = List.of(
                state.members(),
                state.postgresSettings(),
                state.settings(),
                state.pause(),
                state.isInMaintenance(self));
        scheduler.observe(TaskEvent.SETTINGS, self, settings);
        scheduler.observe(TaskEvent.PRIMARY, self, List.of(state.primary(), state.lastSwitchoverId()));
        List<?> other = List.of(
                state.lastEpoch(),
                state.sync(),
                state.systemIdentifier(),
                state.release(),
                state.schedule().lastId(),
                state.standby().map(StandbyCluster::phase));
        scheduler.observe(TaskEvent.CLUSTER, self, other);
    }

    void onStatus(NodeStatus status) {
        List<?> values = List.of(
                status.agentIncarnation(),
                status.role(),
                status.state(),
                status.upstream(),
                status.replayPaused(),
                status.guardAlive(),
                status.remarks().slots(),
                status.remarks().problems().stream().map(Remark::code).toList(),
                status.remarks().health().map(HealthReport::missingData),
                status.remarks()
                        .health()
                        .map(report -> report.fitness().defects().stream()
                                .map(Defect::key)
                                .toList()));
        scheduler.observe(TaskEvent.STATUS, status.node(), values);
    }
}

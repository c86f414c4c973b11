package io.quorate.agent.core.loop;

import io.quorate.agent.core.loop.eager.SuspicionMonitor;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.SourceServer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Publishes this node's status to the other nodes, immediately if they are waiting for the change. Confined to the loop
 * thread.
 */
final class StatusPublisher {
    private final NodeParts parts;
    private final LoopMemory memory;
    private final StatusWriter writer;
    private final KeptWalRecorder keptWal;
    private final WalArrival walArrival;
    private final Stopwatch sinceUrgent;
    private volatile Optional<NodeStatus> published = Optional.empty();

    StatusPublisher(NodeParts parts, LoopMemory memory) {
        this.parts = parts;
        this.memory = memory;
        keptWal = new KeptWalRecorder(parts);
        walArrival = new WalArrival(parts.nanoTime());
        sinceUrgent = new Stopwatch(parts.nanoTime());
        sinceUrgent.restart();
        writer = new StatusWriter(
                parts.agentIncarnation(),
                parts.agentVersion(),
                parts.isWitness(),
                parts.adoptionObstacle(),
                parts.margin()::report);
    }

    void publish(NodeView view) {
        Remarks remarks = memory.remarks(parts.server().remarks());
        NodeStatus written = writer.write(
                view,
                parts.clock().remaining(),
                memory.recentlyFailedEpoch(),
                memory.failure(),
                walArrival.update(view).map(remarks::and).orElse(remarks));
        // Keep reporting the last timeline while the server is down, because the number of a manually created timeline
        // must not be reused.
        NodeStatus status =
                written.isInMaintenance() ? written.orTimeline(published.flatMap(NodeStatus::timeline)) : written;
        boolean isUrgent = published
                .map(before -> ReportUrgency.isUrgent(view.state(), before, status))
                .orElse(true);
        isUrgent |= view.state().settings().eagerFailover()
                && sinceUrgent.elapsed().compareTo(SuspicionMonitor.REPORT_INTERVAL) >= 0;
        if (isUrgent) {
            sinceUrgent.restart();
        }
        published = Optional.of(status);
        parts.statuses().publish(status, isUrgent);
        keptWal.update(view, status);
    }

    /** Returns the latest status of every node, including this one. Any thread may call this method. */
    Map<NodeId, SeenStatus> withOthers() {
        Map<NodeId, SeenStatus> statuses = new HashMap<>(parts.statuses().others());
        published
                .map(own ->
                        parts.statuses().reportedHealth().map(own::withHealth).orElse(own))
                .ifPresent(own -> statuses.put(parts.self(), new SeenStatus(own, Duration.ZERO)));
        return statuses;
    }

    /** Returns true if another node is recorded as the primary and has recently reported that role itself. */
    boolean isPrimaryUp(ClusterState state) {
        return state.sourceServer().filter(SourceServer::isLive).isPresent()
                || state.primary()
                        .map(Promotion::holder)
                        .map(parts.statuses().others()::get)
                        .filter(SeenStatus::isFresh)
                        .filter(status -> status.status().role() == NodeRole.PRIMARY)
                        .isPresent();
    }
}

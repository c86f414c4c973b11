package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides whether a former primary postpones its start until clients have reached its successor. Crash recovery flushes the
 * whole data directory, which slows the promotion down if the nodes share storage or processors.
 */
final class DeferredStart {
    /** Bounds the delay, and with it the cost of wrongly assuming that this node is not needed. */
    static final Duration LIMIT = Duration.ofMillis(1500);

    /** The time that clients get to connect to the successor and to commit. */
    private static final Duration RECONNECTION = Duration.ofMillis(150);

    private DeferredStart() {}

    static boolean applies(NodeView view) {
        return view.server().process() == ServerProcess.DOWN
                && !view.memory().isStopping()
                && !view.state().isInMaintenance(view.self())
                && view.memory().withoutLease().compareTo(LIMIT) < 0
                && view.memory()
                        .servedEpoch()
                        .filter(served -> isBeingReplaced(view, served))
                        .isPresent();
    }

    private static boolean isBeingReplaced(NodeView view, Epoch served) {
        ClusterState state = view.state();
        ClusterView cluster = new ClusterView(state, view.others(), SeenStatus.FRESH);
        boolean isReleased = state.vacancy()
                .filter(vacancy ->
                        vacancy.wasReleasedByHolder() && vacancy.epoch().equals(served))
                .isPresent();
        boolean hasSuccessor = state.lastEpoch().equals(served.next())
                && cluster.holder()
                        .filter(holder -> !holder.equals(view.self()))
                        .isPresent();
        return (isReleased || hasSuccessor)
                && view.memory().otherPrimaryOpen().compareTo(RECONNECTION) < 0
                && state.sync()
                        .filter(record -> othersSuffice(record, cluster, view.self()))
                        .isPresent();
    }

    /**
     * Returns true if the election needs neither this node's WAL nor its promise, and the successor does not need its
     * acknowledgement. All synchronous standbys together have every acknowledged write. One of them is promoted, and the
     * rest must be enough to confirm its WAL.
     */
    private static boolean othersSuffice(SyncReplication record, ClusterView cluster, NodeId self) {
        int standbysLeft = record.members().size() - (record.holder().equals(self) ? 1 : 0);
        return !cluster.state().activeSettings().isAsync()
                && standbysLeft >= cluster.state().settings().acknowledgements()
                && record.members().keySet().stream().map(cluster::fresh).allMatch(DeferredStart::isAvailable);
    }

    private static boolean isAvailable(Optional<NodeStatus> status) {
        return status.filter(node -> node.role() != NodeRole.UNKNOWN && StandbySelection.canConfirmSoon(node))
                .isPresent();
    }
}

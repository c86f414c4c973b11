package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.ClusterConditions.when;

import io.quorate.agent.core.decision.SpareStandbys;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.util.List;
import java.util.Optional;

/**
 * Implements rule O03, which checks whether PostgreSQL on a node can be restarted now without affecting anything but
 * its own clients.
 */
public final class RestartPreflight {
    private static final Conditions<TargetServer> IN_PLACE = TargetServer.CONDITIONS;

    private static final Conditions<TargetServer> STANDBY = IN_PLACE.then(
                    Condition.single(
                            "the node is not the primary (unless `--in-place` is given)",
                            server -> when(
                                    server.isHolder(),
                                    server.node()
                                            + " is the primary: perform a switchover, which also restarts it, or restart it in place")))
            .then(Condition.single(
                    "the cluster, or the source of a standby cluster, has a primary",
                    server -> when(
                            server.view().primary().isEmpty() && !server.view().isSourceUp(),
                            server.view().state().isFollowing()
                                    ? "the source has no primary, and a promotion may need " + server.node()
                                    : "the cluster has no primary, and the election of a new one may need "
                                            + server.node())));

    private static final Conditions<TargetServer> WRITES = Conditions.of(Condition.single(
            "commits can proceed without this standby (unless `--few-standbys` is given)",
            RestartPreflight::blockedWritesRefusal));

    static final List<Conditions<?>> CONDITIONS = List.of(STANDBY, WRITES);

    private RestartPreflight() {}

    /**
     * Returns the reasons that prevent the restart, each as a sentence for the operator.
     *
     * @param isInPlace whether a primary may be restarted
     * @param mayWritesWait whether a standby may be restarted although commits need its acknowledgement
     */
    public static List<String> check(ClusterView view, NodeId node, boolean isInPlace, boolean mayWritesWait) {
        TargetServer server = new TargetServer(view, node);
        if (isInPlace && server.isHolder()) {
            return IN_PLACE.refusals(server);
        }
        List<String> refusals = STANDBY.refusals(server);
        return refusals.isEmpty() && !mayWritesWait ? WRITES.refusals(server) : refusals;
    }

    /** Returns a refusal if the other recorded synchronous standbys are not enough to acknowledge the next commit. */
    private static Optional<String> blockedWritesRefusal(TargetServer server) {
        ClusterView view = server.view();
        NodeId node = server.node();
        // In a pause, a restart is the way to start a stopped server, and it makes no commit wait longer.
        boolean isLeftStopped = view.state().isLeasePaused()
                && view.fresh(node)
                        .filter(status -> status.state() == NodeState.STOPPED)
                        .isPresent();
        if (isLeftStopped
                || view.state().isFollowing()
                || view.state().settings().durability() == Durability.ASYNC) {
            return Optional.empty();
        }
        Optional<SyncReplication> recorded = view.state().established();
        if (recorded.isEmpty()) {
            return Optional.of("the current epoch is not established yet, and establishing it may need " + node);
        }
        SyncReplication sync = recorded.get();
        if (!sync.members().containsKey(node) || SpareStandbys.canReplace(view, node)) {
            return Optional.empty();
        }
        List<NodeId> others = sync.members().keySet().stream()
                .filter(other -> !other.equals(node) && view.streamsFromPrimary(other))
                .toList();
        int needed = sync.copies();
        return when(
                others.size() < needed,
                "writes would block while " + node + " restarts: each commit needs " + needed + " of "
                        + Wording.list(sync.members().keySet()) + ", and "
                        + (others.isEmpty()
                                ? "none of the others is streaming"
                                : "the only others that are streaming are " + Wording.list(others))
                        + " (use --few-standbys or --let-writes-wait to restart anyway)");
    }
}

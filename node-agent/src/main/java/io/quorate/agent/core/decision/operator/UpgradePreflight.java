package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.ClusterConditions.when;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.NodeId;
import java.util.List;

/** Implements rule O09, which checks whether the cluster can be upgraded to another major version of PostgreSQL now. */
public final class UpgradePreflight {
    private static final Conditions<ClusterView> CLUSTER = ClusterConditions.ANY_CHANGE
            .after(ClusterConditions.NOT_STANDBY_CLUSTER)
            .and(ClusterConditions.PRIMARY_HAS_PROGRAMS)
            .and(
                    Condition.single(
                            "all agents support replacing the cluster's data",
                            view -> when(
                                    view.state().formatVersion() < ClusterCommand.REPLACEMENT_FORMAT,
                                    "the cluster uses Raft log format "
                                            + view.state().formatVersion() + ", but this operation requires format "
                                            + ClusterCommand.REPLACEMENT_FORMAT
                                            + ": first install the current version of Quorate on the nodes that 'clusterctl status' lists, and end any trial period with 'quorate-agent hold-format --end'")))
            .and(Condition.single(
                    "the cluster has a primary with all acknowledged writes: it responds, and its epoch is established",
                    view -> when(
                            view.primary().isEmpty()
                                    || view.state().established().isEmpty(),
                            "the cluster has no primary that is known to have all acknowledged writes")));

    private static final Conditions<TargetServer> NODE = Conditions.of(Condition.single(
            "the node is the primary, unless the request is only a check",
            server -> when(
                    !server.isHolder(),
                    server.node() + " is not the primary: only the primary's data can be replaced")));

    static final List<Conditions<?>> CONDITIONS = List.of(CLUSTER, NODE);

    private UpgradePreflight() {}

    /** Returns the reasons that prevent the upgrade, each as a sentence for the operator. */
    public static List<String> check(ClusterView view, NodeId node, boolean isDryRun) {
        List<String> refusals = CLUSTER.refusals(view);
        return refusals.isEmpty() && !isDryRun ? NODE.refusals(new TargetServer(view, node)) : refusals;
    }
}

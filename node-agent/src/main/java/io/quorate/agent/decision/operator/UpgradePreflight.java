package io.quorate.agent.decision.operator;

import static io.quorate.agent.decision.operator.ClusterConditions.when;

import io.quorate.agent.observation.ClusterView;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.NodeId;
import java.util.List;

/** Rule O09: whether the cluster's data can go on in another major release of PostgreSQL now. */
public final class UpgradePreflight {
    private static final Conditions<ClusterView> CLUSTER = ClusterConditions.ANY_CHANGE
            .and(
                    Condition.single(
                            "every agent knows that a database can be replaced",
                            view -> when(
                                    view.state().formatVersion() < ClusterCommand.REPLACEMENT_FORMAT,
                                    "the cluster uses format " + view.state().formatVersion()
                                            + " of its log, and this needs "
                                            + ClusterCommand.REPLACEMENT_FORMAT
                                            + ": first install the current version of Quorate on the nodes that 'clusterctl status' names")))
            .and(Condition.single(
                    "there is a primary that has every write: it answers, and its epoch is established",
                    view -> when(
                            view.primary().isEmpty()
                                    || view.state().established().isEmpty(),
                            "no primary is known to have every write")));

    private static final Conditions<Server> NODE = Conditions.of(Condition.single(
            "the node is the primary, unless it is only asked what speaks against it",
            server -> when(
                    !server.isHolder(),
                    server.node() + " is not the primary: only the primary's data can be replaced")));

    static final List<Conditions<?>> CONDITIONS = List.of(CLUSTER, NODE);

    private UpgradePreflight() {}

    /** What speaks against it, each a sentence for the operator. */
    public static List<String> check(ClusterView view, NodeId node, boolean isTrial) {
        List<String> refusals = CLUSTER.refusals(view);
        return refusals.isEmpty() && !isTrial ? NODE.refusals(new Server(view, node)) : refusals;
    }
}

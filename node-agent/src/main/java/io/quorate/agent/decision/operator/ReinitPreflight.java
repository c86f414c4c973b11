package io.quorate.agent.decision.operator;

import static io.quorate.agent.decision.operator.ClusterConditions.when;

import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;

/** Implements rule O04, which checks whether a node may replace its data with a new clone of the primary. */
public final class ReinitPreflight {
    private static final Conditions<TargetServer> DATA = TargetServer.CONDITIONS
            .then(
                    Condition.single(
                            "the node is not the primary",
                            server -> when(
                                    server.isHolder(),
                                    server.node()
                                            + " is the primary, from which the other nodes are cloned: switch over to another node first")))
            .then(Condition.single(
                    "the primary has every write: it is reachable, and its epoch is established",
                    server -> when(
                            server.view().primary().isEmpty()
                                    || server.view().state().established().isEmpty(),
                            "no primary is known to have every write, so the data of " + server.node()
                                    + " may still be needed")));

    private static final Conditions<TargetServer> COPIES = Conditions.<TargetServer>of(Condition.single(
                    "with `strict` durability, enough other standbys remain to acknowledge writes (override: `--last-copy`)",
                    ReinitPreflight::writes))
            .then(Condition.single(
                    "if this standby has a current copy of the data, another standby has one too (override: `--last-copy`)",
                    server -> when(
                            others(server).isEmpty() && server.view().streamsFromPrimary(server.node()),
                            "the primary would have the only copy of the data until " + server.node()
                                    + " is rebuilt: use --last-copy to proceed anyway")));

    static final List<Conditions<?>> CONDITIONS = List.of(DATA, COPIES);

    private ReinitPreflight() {}

    /**
     * Checks whether the node may be rebuilt.
     *
     * @param mayBeLastCopy true to allow rebuilding even the only standby that has a copy of the data
     * @return the reasons for rejecting the request, as messages for the operator
     */
    public static List<String> check(ClusterView view, NodeId node, boolean mayBeLastCopy) {
        TargetServer server = new TargetServer(view, node);
        List<String> refusals = DATA.refusals(server);
        return refusals.isEmpty() && !mayBeLastCopy ? COPIES.refusals(server) : refusals;
    }

    private static Optional<String> writes(TargetServer server) {
        boolean isStrict = server.view().state().settings().durability() == Durability.STRICT;
        int needed = server.view().state().settings().acknowledgements();
        return when(
                isStrict && others(server).size() < needed,
                "writes would block until " + server.node()
                        + " is rebuilt (durability strict): use --last-copy to proceed anyway");
    }

    private static List<NodeId> others(TargetServer server) {
        ClusterView view = server.view();
        return view.dataMembersExcept(view.primary()).stream()
                .filter(Member::canBeSynchronous)
                .map(Member::id)
                .filter(other -> !other.equals(server.node()) && keepsItsData(view, other))
                .toList();
    }

    /**
     * Returns true if the node is streaming and is not about to be rebuilt. A standby whose rebuild was just requested
     * still streams for a moment.
     */
    private static boolean keepsItsData(ClusterView view, NodeId node) {
        return view.streamsFromPrimary(node)
                && view.fresh(node).filter(NodeStatus::leavesSync).isEmpty();
    }
}

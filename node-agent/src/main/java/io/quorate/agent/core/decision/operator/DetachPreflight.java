package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.ClusterConditions.when;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.model.NodeId;
import java.util.List;

/** Implements rule O08, which checks whether the cluster can be detached from Quorate now. */
public final class DetachPreflight {
    private static final Conditions<ClusterView> PRIMARY = ClusterConditions.ANY_CHANGE
            .after(ClusterConditions.NOT_STANDBY_CLUSTER)
            .and(ClusterConditions.PRIMARY_HAS_PROGRAMS)
            .and(
                    Condition.single(
                            "there is a primary that has every write: it is reachable, and its epoch is established",
                            view -> when(
                                    view.primary().isEmpty()
                                            || view.state().established().isEmpty(),
                                    "no primary is known to have every write, so the data directory to detach cannot be determined")));

    private static final Conditions<Joining> MEMBERS = Conditions.of(Condition.single(
            "no member is being added",
            joining -> when(
                    !joining.nodes().isEmpty(),
                    joining.nodes()
                            + " has not joined yet: wait until it has, or remove it with 'clusterctl member remove'")));

    static final List<Conditions<?>> CONDITIONS = List.of(PRIMARY, MEMBERS);

    private record Joining(List<NodeId> nodes) {}

    private DetachPreflight() {}

    /**
     * Checks whether the cluster may be detached.
     *
     * @param joining the members that are not Raft voters yet
     * @return the reasons for rejecting the request, as messages for the operator
     */
    public static List<String> check(ClusterView view, List<NodeId> joining) {
        List<String> refusals = PRIMARY.refusals(view);
        return refusals.isEmpty() ? MEMBERS.refusals(new Joining(joining)) : refusals;
    }
}

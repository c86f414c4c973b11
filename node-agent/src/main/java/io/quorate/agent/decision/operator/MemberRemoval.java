package io.quorate.agent.decision.operator;

import static io.quorate.agent.decision.operator.ClusterConditions.when;

import io.quorate.agent.observation.ClusterView;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Implements rule O05, which checks whether a member may be removed or replaced.
 *
 * @param self the node that handles the request, which counts as reachable
 * @param successor the node that replaces the member; it has the same name if the member returns with empty disks
 */
public record MemberRemoval(ClusterView view, NodeId self, NodeId node, Optional<NodeId> successor) {
    private static final Conditions<MemberRemoval> MEMBER = Conditions.<MemberRemoval>of(
                    Condition.single(
                            "a node that is replaced under its own name is not reachable",
                            removal -> when(
                                    removal.successor.equals(Optional.of(removal.node))
                                            && removal.view.isReachable(removal.node),
                                    removal.node
                                            + " is still reachable: only a node that has lost its data needs to be replaced; to replace it anyway, stop its agent first")))
            .then(Condition.single("the remaining members that are reachable form a majority", MemberRemoval::majority))
            .then(Condition.checkedBy(
                    "the Raft log", "the removed member does not hold the lease, and no election needs its promise"));

    static final List<Conditions<?>> CONDITIONS = List.of(MEMBER);

    /** Returns the reasons for rejecting the removal, as messages for the operator. */
    public List<String> refusals() {
        return MEMBER.refusals(this);
    }

    /**
     * Checks that a majority of the remaining members is reachable, because they must commit this change and all later
     * ones by themselves.
     */
    private Optional<String> majority() {
        Set<NodeId> remaining = new TreeSet<>(view.state().members().keySet());
        remaining.remove(node);
        Set<NodeId> unreachable = new TreeSet<>(remaining);
        unreachable.removeIf(other -> other.equals(self) || view.isReachable(other));
        return when(
                2 * (remaining.size() - unreachable.size()) <= remaining.size(),
                "there would be no majority without " + node + ": of the remaining members " + remaining
                        + ", these are unreachable: " + unreachable);
    }
}

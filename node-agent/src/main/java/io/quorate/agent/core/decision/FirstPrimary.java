package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.ClusterAction.Propose;
import io.quorate.agent.core.decision.ClusterAction.Wait;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.LegacyText;
import io.quorate.common.PromotionCause;
import io.quorate.common.Remark;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the first primary of a new cluster. Every data member must first report whether it has data, because running
 * initdb on one node while another has existing data would discard that data.
 */
public final class FirstPrimary {

    private FirstPrimary() {}

    /**
     * Returns the action that chooses the first primary. Returns empty while a node holds the lease, and once the
     * cluster has had a primary.
     */
    public static Optional<ClusterAction> choose(ClusterView view) {
        if (view.state().lease().isPresent() || view.state().systemIdentifier().isPresent()) {
            return Optional.empty();
        }
        List<NodeId> unreported = unreported(view);
        if (!unreported.isEmpty()) {
            return Optional.of(new Wait(
                    "waiting for every data member to report before choosing the first primary; no report from "
                            + unreported));
        }
        List<NodeStatus> nodesWithData = nodesWithData(view);
        if (nodesWithData.size() > 1) {
            return Optional.of(new Wait(severalHaveData(nodesWithData)));
        }
        return nodesWithData.isEmpty()
                ? chooseByPriority(view, view.promotableExcept(Optional.empty()))
                : grant(view, nodesWithData.get(0).node(), PromotionCause.ADOPTION, LegacyText.ADOPTION_REASON);
    }

    /**
     * Returns the node from whose existing data the cluster will be created. Returns empty while this is uncertain, and
     * if no node has data.
     */
    public static Optional<NodeId> nodeWithExistingData(ClusterView view) {
        List<NodeStatus> nodesWithData = nodesWithData(view);
        return unreported(view).isEmpty() && nodesWithData.size() == 1
                ? Optional.of(nodesWithData.get(0).node())
                : Optional.empty();
    }

    private static List<NodeId> unreported(ClusterView view) {
        return view.promotableExcept(Optional.empty()).stream()
                .map(Member::id)
                .filter(node -> !view.isReachable(node))
                .toList();
    }

    private static List<NodeStatus> nodesWithData(ClusterView view) {
        return view.promotableExcept(Optional.empty()).stream()
                .flatMap(member -> view.fresh(member.id()).stream())
                .filter(status -> status.dataDirectory() == DataDirectory.PRESENT)
                .toList();
    }

    private static Optional<ClusterAction> chooseByPriority(ClusterView view, List<Member> data) {
        return data.stream()
                .filter(member -> member.priority() > 0 && !member.isMaintenanceRequested())
                .filter(member -> view.fresh(member.id())
                        .flatMap(NodeStatus::notElectable)
                        .isEmpty())
                .min(Comparator.comparingInt(Member::priority).reversed().thenComparing(Member::id))
                .flatMap(member -> grant(view, member.id(), PromotionCause.BOOTSTRAP, LegacyText.BOOTSTRAP_REASON));
    }

    private static Optional<ClusterAction> grant(ClusterView view, NodeId node, PromotionCause cause, String why) {
        Optional<Remark> refusal = view.fresh(node).flatMap(NodeStatus::notElectable);
        if (refusal.isPresent()) {
            return Optional.of(new Wait(node + " " + LegacyText.CANNOT_BE_FIRST_PRIMARY
                    + refusal.get().text()));
        }
        return Optional.of(new Propose(new GrantLease(
                node,
                view.state().lastEpoch().next(),
                new Evidence.FirstPrimary(),
                why,
                ReasonFields.of(cause).in(view.state()))));
    }

    private static String severalHaveData(List<NodeStatus> nodesWithData) {
        List<String> found = nodesWithData.stream()
                .map(status -> status.node() + " has system identifier "
                        + status.systemIdentifier().map(Long::toUnsignedString).orElse("(unknown)"))
                .toList();
        return "more than one node has existing data: " + String.join(", ", found)
                + "; keep exactly one data directory in place and move the others elsewhere";
    }
}

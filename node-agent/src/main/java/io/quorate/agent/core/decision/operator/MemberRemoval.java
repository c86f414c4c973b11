package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.ClusterConditions.when;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.common.LegacyText;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Implements rule O05, which checks whether a member may be removed or replaced.
 *
 * @param self the node that handles the request, which counts as reachable
 * @param successor the node that replaces the member; it has the same name if the member returns with empty disks
 */
public record MemberRemoval(ClusterView view, NodeId self, NodeId node, Optional<Member> successor) {
    private static final Conditions<MemberRemoval> MEMBER = Conditions.<MemberRemoval>of(
                    Condition.single(
                            "a node that is replaced under its own name is not reachable",
                            removal -> when(
                                    removal.replacesReachableNode(),
                                    removal.node + LegacyText.STILL_REACHABLE
                                            + ": only a node that has lost its data needs to be replaced; to replace it anyway, stop its agent first")))
            .and(Condition.single(
                    "the member is not an unreachable primary of a paused cluster",
                    removal -> PausedLease.ofUnreachableHolder(removal.view)
                            .filter(hint -> removal.view.holder().equals(Optional.of(removal.node)))
                            .map(hint -> removal.node + " still holds the lease, and " + hint.text())))
            .then(Condition.single("the remaining members that are reachable form a majority", MemberRemoval::majority))
            .then(Condition.single(
                    "with durability strict, enough members remain that can be synchronous standbys",
                    MemberRemoval::missingStandbys))
            .then(Condition.single(
                    "with durability strict, commits do not depend on the member while other standbys are down",
                    MemberRemoval::neededForCommits))
            .then(Condition.checkedBy(
                    "the Raft log", "the removed member does not hold the lease, and no election needs its promise"));

    static final List<Conditions<?>> CONDITIONS = List.of(MEMBER);

    /** Returns the reasons for rejecting the removal, as messages for the operator. */
    public List<String> refusals() {
        return MEMBER.refusals(this);
    }

    /** Returns true if the node is to be replaced under its own name although it still reports its status. */
    public boolean replacesReachableNode() {
        return successor.map(Member::id).equals(Optional.of(node)) && view.isReachable(node);
    }

    /** Checks that commits remain possible. The Raft log refuses the removal of the lease holder with a better hint. */
    private Optional<String> missingStandbys() {
        List<Member> before = List.copyOf(view.state().members().values());
        List<Member> after = Stream.concat(
                        before.stream().filter(member -> !member.id().equals(node)), successor.stream())
                .toList();
        int required = view.state().settings().requiredStandbys();
        long standbys = synchronousStandbys(after);
        return when(
                standbys < required && standbys < synchronousStandbys(before),
                "durability strict with acknowledgements " + required + " would block all commits, because only "
                        + standbys + " member(s) could be synchronous standbys without " + node
                        + ": add a member first, or run 'clusterctl policy set "
                        + (standbys == 0 ? "durability=quorum" : "acknowledgements=" + standbys) + "'");
    }

    /** Refuses only a removal that makes commits block, so that a failed standby can always be removed. */
    private Optional<String> neededForCommits() {
        List<Member> streaming = view.state().members().values().stream()
                .filter(member -> view.streamsFromPrimary(member.id()))
                .toList();
        List<Member> after = Stream.concat(
                        streaming.stream().filter(member -> !member.id().equals(node)), successor.stream())
                .toList();
        return when(
                view.primary().isPresent() && canAcknowledge(streaming) && !canAcknowledge(after),
                "durability strict would block all commits, because too few suitable standbys are streaming without "
                        + node + ": repair the other standbys first, or relax the policy with 'clusterctl policy set'");
    }

    private boolean canAcknowledge(List<Member> standbys) {
        ClusterSettings policy = view.state().settings();
        String primarySite = view.state().layout().siteOf(view.primary().orElseThrow());
        List<Member> remote = standbys.stream()
                .filter(member -> !member.placement().site().equals(primarySite))
                .toList();
        return synchronousStandbys(standbys) >= policy.requiredStandbys()
                && (!policy.sites().requiresRemote() || synchronousStandbys(remote) > 0);
    }

    private long synchronousStandbys(List<Member> members) {
        long count = members.stream()
                .filter(member -> member.isData() && member.mayAcknowledge())
                .filter(member -> !view.holder().equals(Optional.of(member.id())))
                .count();
        // Without a lease holder, one of these members becomes the primary.
        return Math.max(0, count - (view.holder().isEmpty() ? 1 : 0));
    }

    /**
     * Checks that a majority of the remaining members is reachable, because they must commit this change and all later
     * ones by themselves.
     */
    private Optional<String> majority() {
        Set<NodeId> remaining = new TreeSet<>(view.state().layout().voters());
        remaining.remove(node);
        Set<NodeId> unreachable = new TreeSet<>(remaining);
        unreachable.removeIf(other -> other.equals(self) || view.isReachable(other));
        return when(
                2 * (remaining.size() - unreachable.size()) <= remaining.size(),
                "there would be no majority without " + node + ": of the remaining members " + remaining
                        + ", these are unreachable: " + unreachable);
    }
}

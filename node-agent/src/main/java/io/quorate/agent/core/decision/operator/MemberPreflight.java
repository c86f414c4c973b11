package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.sync.SiteSelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Checks that enough synchronous standbys remain after a change to a member. This class has no side effects. */
public final class MemberPreflight {
    private MemberPreflight() {}

    /**
     * Returns a message for the operator if the change leaves too few synchronous standbys. Returns empty if enough
     * remain, or if the change does not affect them.
     */
    public static Optional<String> check(ClusterView view, Member.Change change) {
        ClusterState state = view.state();
        List<Member> before = List.copyOf(state.members().values());
        List<Member> after = before.stream()
                .map(member -> member.id().equals(change.node()) ? change.appliedTo(member) : member)
                .toList();
        boolean isLess = count(after, Member::canBeSynchronous) < count(before, Member::canBeSynchronous);
        if (!isLess || state.settings().durability() == Durability.ASYNC) {
            return Optional.empty();
        }
        int acknowledgements = state.settings().acknowledgements();
        Predicate<Member> mayAcknowledge = member -> member.isData() && member.mayAcknowledge();
        if (count(after, mayAcknowledge) <= acknowledgements) {
            return Optional.of("every primary needs " + acknowledgements + " synchronous standby(s), but only "
                    + Wording.list(names(after, mayAcknowledge)) + " would remain eligible: " + consequence(state));
        }
        Predicate<Member> isAvailable = member -> member.canBeSynchronous() && view.streamsFromPrimary(member.id());
        return view.primary().equals(Optional.of(change.node()))
                        || new SiteSelection(state, view.holder().orElse(change.node()))
                                        .usable(names(after, isAvailable))
                                >= acknowledgements
                ? Optional.empty()
                : Optional.of(
                        "too few standbys would be streaming without " + change.node() + ": " + consequence(state));
    }

    private static String consequence(ClusterState state) {
        return state.settings().durability() == Durability.STRICT
                ? "writes would block"
                : "automatic failover would not be possible";
    }

    private static long count(List<Member> members, Predicate<Member> filter) {
        return names(members, filter).size();
    }

    private static List<NodeId> names(List<Member> members, Predicate<Member> filter) {
        return members.stream().filter(filter).map(Member::id).toList();
    }
}

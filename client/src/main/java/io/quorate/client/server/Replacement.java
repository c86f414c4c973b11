package io.quorate.client.server;

import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.common.status.MemberState;
import io.quorate.common.status.MemberView;
import io.quorate.common.status.NodeRemarks;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** How far a node is that clones its data anew. */
public final class Replacement {

    private Replacement() {}

    /**
     * @param before the life of the data directory that it gives up; empty when it had none
     * @return what it does, and what is wrong with it; empty when it streams with other data
     */
    public static Optional<String> missing(ClusterStatus status, String node, String before) {
        Optional<MemberStatus> member = member(status, node);
        if (member.isEmpty()) {
            return Optional.of(node + " is no member any more");
        }
        MemberView view = MemberView.of(member.get());
        String now = member.get().getStatus().getIncarnation();
        boolean isReplaced = !now.isEmpty() && !now.equals(before);
        if (isReplaced && view.isIn(MemberState.STREAMING)) {
            return Optional.empty();
        }
        String problems =
                cloneFailures(status, member.get()).map(what -> "; " + what).collect(Collectors.joining());
        return Optional.of(
                node + " is " + view.state().map(MemberState::word).orElse("in a state that is not known") + problems);
    }

    /** Returns why cloning failed, from the node's own status or from the problem list of an earlier version. */
    private static Stream<String> cloneFailures(ClusterStatus status, MemberStatus member) {
        Stream<String> reported = NodeRemarks.all(member.getStatus()).stream()
                .filter(remark -> member.getReachable() && remark.code() == ProblemCode.CLONE_FAILED)
                .map(Remark::text);
        Stream<String> withoutCode = status.getProblemsList().stream()
                .filter(problem -> problem.getCode().isEmpty()
                        && problem.getNode().equals(member.getMember().getName()))
                .flatMap(problem -> LegacyText.cloneFailure(problem.getWhat()).stream());
        return Stream.concat(reported, withoutCode).distinct();
    }

    /** Whether the node does something else than to clone, and still has the data that it was to give up. */
    public static boolean isGivenUp(ClusterStatus status, String node, String before) {
        return member(status, node)
                .filter(member ->
                        !before.isEmpty() && member.getStatus().getIncarnation().equals(before))
                .map(MemberView::of)
                .filter(view -> !view.isIn(MemberState.CLONING) && !view.isIn(MemberState.UNREACHABLE))
                .isPresent();
    }

    private static Optional<MemberStatus> member(ClusterStatus status, String node) {
        return status.getMembersList().stream()
                .filter(each -> each.getMember().getName().equals(node))
                .findFirst();
    }
}

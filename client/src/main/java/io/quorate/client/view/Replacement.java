package io.quorate.client.view;

import io.quorate.common.status.MemberState;
import io.quorate.common.status.MemberView;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.Problem;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** How far a node is that clones its data anew. */
public final class Replacement {
    /** Agents of older versions say it without "failed", and list it by itself. */
    private static final Pattern CLONING_FAILED = Pattern.compile("^(does not stream: )?cloning( failed)?: ");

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
        String problems = status.getProblemsList().stream()
                .filter(problem -> problem.getNode().equals(node))
                .map(Problem::getWhat)
                .filter(what -> CLONING_FAILED.matcher(what).find())
                .map(what -> "; " + what.substring(what.indexOf("cloning")))
                .collect(Collectors.joining());
        return Optional.of(
                node + " is " + view.state().map(MemberState::word).orElse("in a state that is not known") + problems);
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

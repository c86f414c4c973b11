package io.quorate.client.server;

import io.quorate.client.invocation.ProgressWait;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.common.status.MemberState;
import io.quorate.common.status.MemberView;
import io.quorate.common.status.NodeRemarks;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Determines the progress of a node that is being rebuilt. */
public final class ReinitProgress {

    private ReinitProgress() {}

    /** The stages of a rebuild. Each is final once it has lasted for its time, except for {@link #RUNNING}. */
    enum Stage {
        RUNNING(ChronoUnit.FOREVER.getDuration()),
        /**
         * The WAL receiver of a restored backup also streams for a moment before it reaches the end of a timeline, or
         * before the primary reports that the WAL has been removed.
         */
        STREAMING(Duration.ofSeconds(2)),
        /** The node still has its old data. A status can be older than the request. */
        ABANDONED(Duration.ofSeconds(5)),
        /** The new data cannot catch up. After a failover, the missing WAL may still reach the archive. */
        STUCK(Duration.ofSeconds(15)),
        REMOVED(Duration.ofSeconds(5));

        private final Duration finalAfter;

        Stage(Duration finalAfter) {
            this.finalAfter = finalAfter;
        }

        boolean isFinalAfter(Duration time) {
            return time.compareTo(finalAfter) >= 0;
        }
    }

    static Stage stage(ClusterStatus status, String node, String oldIncarnation) {
        Optional<MemberStatus> member = member(status, node);
        if (member.isEmpty()) {
            return Stage.REMOVED;
        }
        if (missing(status, node, oldIncarnation).isEmpty()) {
            return Stage.STREAMING;
        }
        MemberView view = MemberView.of(member.get());
        String incarnation = member.get().getStatus().getIncarnation();
        if (incarnation.isEmpty() || view.isIn(MemberState.CLONING) || view.isIn(MemberState.UNREACHABLE)) {
            return Stage.RUNNING;
        }
        if (incarnation.equals(oldIncarnation)) {
            return Stage.ABANDONED;
        }
        boolean isAdvancing = ProgressWait.noteOf(status, node).isPresent();
        return !isAdvancing && cloneFailures(status, member.get()).findAny().isPresent() ? Stage.STUCK : Stage.RUNNING;
    }

    /**
     * Describes the state and the clone failures of a node whose rebuild has not finished.
     *
     * @param oldIncarnation the incarnation of the data directory that is being replaced; empty if the node had none
     * @return the description, or empty if the node is streaming with new data
     */
    public static Optional<String> missing(ClusterStatus status, String node, String oldIncarnation) {
        Optional<MemberStatus> member = member(status, node);
        if (member.isEmpty()) {
            return Optional.of(node + " is no longer a member");
        }
        MemberView view = MemberView.of(member.get());
        String now = member.get().getStatus().getIncarnation();
        boolean isReplaced = !now.isEmpty() && !now.equals(oldIncarnation);
        if (isReplaced && view.isIn(MemberState.STREAMING)) {
            return Optional.empty();
        }
        String problems =
                cloneFailures(status, member.get()).map(what -> "; " + what).collect(Collectors.joining());
        return Optional.of(
                node + " is " + view.state().map(MemberState::word).orElse("in an unknown state") + problems);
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

    private static Optional<MemberStatus> member(ClusterStatus status, String node) {
        return status.getMembersList().stream()
                .filter(each -> each.getMember().getName().equals(node))
                .findFirst();
    }
}

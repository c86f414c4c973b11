package io.quorate.common.status;

import com.google.protobuf.ByteString;
import io.quorate.common.Hint;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.common.ProblemSeverity;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.Problem;
import io.quorate.proto.v1.StatusSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Collects all problems with their hints: those that the agents report, and those that follow from the status itself.
 */
public final class ProblemList {
    private static final double MS_PER_SECOND = 1_000.0;

    private ProblemList() {}

    /**
     * Returns the problems, starting with those that prevent writes, followed by the others in the agents' order of
     * severity.
     */
    public static List<Problem> of(ClusterStatus status) {
        return all(status).stream().filter(problem -> !problem.getNote()).toList();
    }

    /** Returns the reasons why the node cannot serve data that another node can. A defect that all nodes share is not among them. */
    public static List<Problem> unfitnessOf(ClusterStatus status, MemberStatus member) {
        String node = member.getMember().getName();
        boolean counts = member.getUnfit() || node.equals(status.getPrimary());
        return status.getProblemsList().stream()
                .filter(problem -> counts && problem.getNode().equals(node))
                .filter(problem -> ProblemCode.of(problem.getCode()).isUnfitness())
                .toList();
    }

    /** Returns the notes, which are informational and harmless. */
    public static List<Problem> notesOf(ClusterStatus status) {
        return all(status).stream().filter(Problem::getNote).toList();
    }

    /** Returns the problems and the notes. Every entry has a code and a severity, whichever version reported it. */
    public static List<Problem> all(ClusterStatus status) {
        List<Problem> problems = new ArrayList<>(ofCluster(status));
        status.getProblemsList().forEach(problem -> problems.add(withCode(problem)));
        for (MemberStatus member : status.getMembersList()) {
            problems.addAll(ofMember(member, status));
        }
        // The hashCode of a message loads all protobuf descriptors, which would slow down clusterctl.
        Set<ByteString> seen = new HashSet<>();
        problems.removeIf(problem -> !seen.add(problem.toByteString()));
        problems.replaceAll(problem -> InstanceHints.adapt(status, problem));
        return problems;
    }

    private static Problem withCode(Problem problem) {
        if (!problem.getCode().isEmpty()) {
            return problem;
        }
        ProblemCode code = LegacyText.problemCode(problem.getWhat());
        // The earlier agent has decided whether the entry is a note.
        ProblemSeverity asProblem = code.harm() == ProblemSeverity.NOTE ? ProblemSeverity.NODE : code.harm();
        ProblemSeverity harm = problem.getNote() ? ProblemSeverity.NOTE : asProblem;
        return problem.toBuilder()
                .setCode(code.id())
                .setSeverity(harm.severity())
                .build();
    }

    private static List<Problem> ofCluster(ClusterStatus status) {
        List<Problem> problems = new ArrayList<>();
        if (status.getSource() != StatusSource.STATUS_SOURCE_QUORUM) {
            problems.add(problem(
                    "",
                    ProblemCode.STATUS_UNCONFIRMED,
                    "no majority confirmed this status: it shows only what the reachable agents know",
                    quorumHint(status)));
        } else if (status.getPrimary().isEmpty()
                && !SourceStatus.isFollowing(status)
                && !isMissingPrimaryReported(status)) {
            problems.add(problem("", ProblemCode.NO_PRIMARY, "no primary: the cluster accepts no writes"));
        } else if (!status.getPrimary().isEmpty()) {
            WritablePrimary.clusterObstacle(status)
                    .ifPresent(why -> problems.add(problem(
                            "", ProblemCode.WRITES_BLOCKED, "writes are blocked: " + why, blockedWritesHint(status))));
        }
        return problems;
    }

    /** Names the policy change that unblocks commits. It weakens the durability, so the hint does not offer it as a command to run. */
    private static Hint blockedWritesHint(ClusterStatus status) {
        if (!WritablePrimary.isEstablished(status) || !WritablePrimary.lacksStandbys(status)) {
            return ProblemCode.WRITES_BLOCKED.hint("");
        }
        long streaming = WritablePrimary.streamingStandbys(status);
        List<String> changes = new ArrayList<>();
        if (WritablePrimary.lacksRemoteStandby(status)) {
            changes.add("synchronous_site=prefer_remote");
        }
        if (streaming < Math.max(1, status.getSettings().getAcknowledgements())) {
            changes.add(streaming == 0 ? "durability=quorum" : "acknowledgements=" + streaming);
        }
        return Hint.of("start or repair the standbys; to accept commits with fewer copies instead, run"
                + " 'clusterctl policy set " + String.join(" ", changes)
                + "'");
    }

    /**
     * Returns true if the agent has already reported that there is no primary. Its report is preferred, because it says
     * which node held the lease and why no node is promoted.
     */
    private static boolean isMissingPrimaryReported(ClusterStatus status) {
        return status.getProblemsList().stream()
                .anyMatch(problem -> problem.getNode().isEmpty()
                        && ProblemCode.of(withCode(problem).getCode()).explainsMissingPrimary());
    }

    private static Hint quorumHint(ClusterStatus status) {
        String missing = status.getMembersList().stream()
                .filter(member -> MemberView.of(member).isIn(MemberState.UNREACHABLE))
                .map(member -> member.getMember().getName())
                .collect(Collectors.joining(", "));
        boolean isPaused = status.getPause().getKind() == PauseState.Kind.KIND_PAUSED;
        return missing.isEmpty()
                ? ProblemCode.STATUS_UNCONFIRMED.hint("")
                : Hint.of(
                        "start the agents of " + missing + "; without a majority, "
                                + (status.getPause().getStopped()
                                        ? "'clusterctl start' cannot start the stopped cluster"
                                        : isPaused
                                                ? "only the paused primary keeps running"
                                                : "no node can remain or become the primary"),
                        Hint.SHOW_AGENT_STATUS);
    }

    /**
     * Returns the problems that the node itself reports. A problem is derived from the node's state only if no report
     * explains that state.
     */
    private static List<Problem> ofMember(MemberStatus member, ClusterStatus status) {
        String name = member.getMember().getName();
        MemberView view = MemberView.of(member);
        List<Problem> problems = new ArrayList<>();
        if (!view.isIn(MemberState.UNREACHABLE)) {
            NodeRemarks.all(member.getStatus()).stream()
                    .filter(remark -> !isListed(status, name, remark.text()))
                    .forEach(remark ->
                            problems.add(problem(name, remark.id(), ProblemSeverity.NODE, remark.text(), Hint.NONE)));
        }
        boolean isExplained = !problems.isEmpty()
                || status.getProblemsList().stream()
                        .anyMatch(problem -> problem.getNode().equals(name));
        if (!isExplained) {
            view.state()
                    // Without a primary, a fenced node has no server to stream from, so that is not a separate problem.
                    .filter(state ->
                            state != MemberState.FENCED || !status.getPrimary().isEmpty())
                    // The other nodes have no data until the running server has been adopted.
                    .filter(state -> state != MemberState.STOPPED
                            || PendingAdoption.waitingNode(status).isEmpty())
                    .filter(state -> state == MemberState.UNREACHABLE
                            || !status.getPause().getStopped())
                    .flatMap(state -> fromState(name, state, member))
                    .ifPresent(problems::add);
        }
        return problems;
    }

    /**
     * Returns true if the responding agent has already listed this problem with a hint, either for that node or as the
     * cause of a cluster-wide problem.
     */
    private static boolean isListed(ClusterStatus status, String node, String what) {
        return status.getProblemsList().stream()
                .filter(problem ->
                        problem.getNode().isEmpty() || problem.getNode().equals(node))
                .anyMatch(problem -> problem.getWhat().contains(what));
    }

    private static Optional<Problem> fromState(String name, MemberState state, MemberStatus member) {
        return switch (state) {
            case UNREACHABLE ->
                Optional.of(
                        problem(name, ProblemCode.NODE_UNREACHABLE, "the node is unreachable" + lastReport(member)));
            case STOPPED -> Optional.of(problem(name, ProblemCode.POSTGRES_STOPPED, "PostgreSQL is stopped"));
            case FENCED ->
                Optional.of(problem(
                        name,
                        ProblemCode.NODE_FENCED,
                        "the node is fenced: it accepts no writes and does not stream WAL"));
            case RUNNING, STREAMING, CATCHING_UP, CLONING, REWINDING, STARTING -> Optional.empty();
        };
    }

    private static String lastReport(MemberStatus member) {
        return member.hasStatus()
                ? String.format(Locale.ROOT, ", last report %.1f s ago", member.getAgeMs() / MS_PER_SECOND)
                : "";
    }

    /** Creates a problem with the severity and the hint of its code. */
    public static Problem problem(String node, ProblemCode code, String what) {
        return problem(node, code, what, code.hint(node));
    }

    private static Problem problem(String node, ProblemCode code, String what, Hint hint) {
        return problem(node, code.id(), code.harm(), what, hint);
    }

    /**
     * Creates a problem or a note.
     *
     * @param node empty if it concerns the cluster
     * @param code the identifier of a {@link ProblemCode}, possibly of a later version
     */
    public static Problem problem(String node, String code, ProblemSeverity harm, String what, Hint hint) {
        return Problem.newBuilder()
                .setNode(node)
                .setCode(code)
                .setSeverity(harm.severity())
                .setNote(harm == ProblemSeverity.NOTE)
                .setWhat(what)
                .setRemedy(hint.text())
                .addAllCommands(hint.commands())
                .build();
    }
}

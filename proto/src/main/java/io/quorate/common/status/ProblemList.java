package io.quorate.common.status;

import io.quorate.common.Harm;
import io.quorate.common.Hint;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.Problem;
import io.quorate.proto.v1.StatusSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Everything that is wrong, each with what to do: what agents report, and what follows from the status itself. */
public final class ProblemList {
    private static final double MS_PER_SECOND = 1_000.0;

    private ProblemList() {}

    /** What keeps clients from writing first, then as the agents order it: by harm. */
    public static List<Problem> of(ClusterStatus status) {
        return all(status).stream().filter(problem -> !problem.getNote()).toList();
    }

    /** What harms nobody. */
    public static List<Problem> notesOf(ClusterStatus status) {
        return all(status).stream().filter(Problem::getNote).toList();
    }

    /** Returns the problems and the notes. Every entry has a code and a severity, whichever version reported it. */
    public static List<Problem> all(ClusterStatus status) {
        Set<Problem> problems = new LinkedHashSet<>(ofCluster(status));
        status.getProblemsList().forEach(problem -> problems.add(withCode(problem)));
        for (MemberStatus member : status.getMembersList()) {
            problems.addAll(ofMember(member, status));
        }
        return new ArrayList<>(problems);
    }

    private static Problem withCode(Problem problem) {
        if (!problem.getCode().isEmpty()) {
            return problem;
        }
        ProblemCode code = LegacyText.problemCode(problem.getWhat());
        // The earlier agent has decided whether the entry is a note.
        Harm asProblem = code.harm() == Harm.NOTE ? Harm.NODE : code.harm();
        Harm harm = problem.getNote() ? Harm.NOTE : asProblem;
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
                    "no majority confirmed this status: it is what the reachable agents know",
                    reach(status)));
        } else if (status.getPrimary().isEmpty() && !isToldWithoutPrimary(status)) {
            problems.add(problem("", ProblemCode.NO_PRIMARY, "no primary: nothing can be written"));
        } else if (!status.getPrimary().isEmpty()) {
            WritablePrimary.clusterObstacle(status)
                    .ifPresent(why -> problems.add(problem("", ProblemCode.WRITES_BLOCKED, "writes wait: " + why)));
        }
        return problems;
    }

    /** The agent knows more: who held the lease, and why nobody is chosen. */
    private static boolean isToldWithoutPrimary(ClusterStatus status) {
        return status.getProblemsList().stream()
                .anyMatch(problem -> problem.getNode().isEmpty()
                        && ProblemCode.of(withCode(problem).getCode()).explainsMissingPrimary());
    }

    private static Hint reach(ClusterStatus status) {
        String missing = status.getMembersList().stream()
                .filter(member -> MemberView.of(member).isIn(MemberState.UNREACHABLE))
                .map(member -> member.getMember().getName())
                .collect(Collectors.joining(", "));
        boolean isPaused = status.getPause().getKind() == PauseState.Kind.KIND_PAUSED;
        return missing.isEmpty()
                ? ProblemCode.STATUS_UNCONFIRMED.hint("")
                : Hint.of(
                        "start the agents of " + missing + "; without a majority "
                                + (isPaused
                                        ? "nothing but the paused primary goes on"
                                        : "no node stays or becomes primary"),
                        Hint.SHOW_AGENT_STATUS);
    }

    /** What the node says itself; what its state says only if nobody explained it. */
    private static List<Problem> ofMember(MemberStatus member, ClusterStatus status) {
        String name = member.getMember().getName();
        MemberView view = MemberView.of(member);
        List<Problem> problems = new ArrayList<>();
        if (!view.isIn(MemberState.UNREACHABLE)) {
            NodeRemarks.all(member.getStatus()).stream()
                    .filter(remark -> !isListed(status, name, remark.text()))
                    .forEach(remark -> problems.add(problem(name, remark.id(), Harm.NODE, remark.text(), Hint.NONE)));
        }
        boolean isExplained = !problems.isEmpty()
                || status.getProblemsList().stream()
                        .anyMatch(problem -> problem.getNode().equals(name));
        if (!isExplained) {
            view.state()
                    // Without a primary there is nobody to stream from.
                    .filter(state ->
                            state != MemberState.FENCED || !status.getPrimary().isEmpty())
                    .flatMap(state -> fromState(name, state, member))
                    .ifPresent(problems::add);
        }
        return problems;
    }

    /** The agent that answers tells it with a remedy, of that node or as the reason of something worse. */
    private static boolean isListed(ClusterStatus status, String node, String what) {
        return status.getProblemsList().stream()
                .filter(problem ->
                        problem.getNode().isEmpty() || problem.getNode().equals(node))
                .anyMatch(problem -> problem.getWhat().contains(what));
    }

    private static Optional<Problem> fromState(String name, MemberState state, MemberStatus member) {
        return switch (state) {
            case UNREACHABLE ->
                Optional.of(problem(name, ProblemCode.NODE_UNREACHABLE, "not reachable" + lastHeard(member)));
            case STOPPED -> Optional.of(problem(name, ProblemCode.POSTGRES_STOPPED, "PostgreSQL is stopped"));
            case FENCED ->
                Optional.of(problem(name, ProblemCode.NODE_FENCED, "fenced: it accepts no writes and does not stream"));
            case RUNNING, STREAMING, CATCHING_UP, CLONING, REWINDING, STARTING -> Optional.empty();
        };
    }

    private static String lastHeard(MemberStatus member) {
        return member.hasStatus()
                ? String.format(Locale.ROOT, ", last heard of %.1f s ago", member.getAgeMs() / MS_PER_SECOND)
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
    public static Problem problem(String node, String code, Harm harm, String what, Hint hint) {
        return Problem.newBuilder()
                .setNode(node)
                .setCode(code)
                .setSeverity(harm.severity())
                .setNote(harm == Harm.NOTE)
                .setWhat(what)
                .setRemedy(hint.text())
                .addAllCommands(hint.commands())
                .build();
    }
}

package io.quorate.client.view;

import io.quorate.common.status.MemberState;
import io.quorate.common.status.MemberView;
import io.quorate.common.status.WritablePrimary;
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
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Everything that is wrong, each with what to do: what agents report, and what follows from the status itself. */
public final class ProblemList {
    private static final double MS_PER_SECOND = 1_000.0;
    private static final Pattern NO_PRIMARY = Pattern.compile("^no (known )?primary|^the cluster has not been founded");

    private ProblemList() {}

    /** What keeps clients from writing first, then as the agents order it: by harm. */
    public static List<Problem> of(ClusterStatus status) {
        return all(status).stream().filter(problem -> !problem.getNote()).toList();
    }

    /** What harms nobody. */
    public static List<Problem> notesOf(ClusterStatus status) {
        return all(status).stream().filter(Problem::getNote).toList();
    }

    private static List<Problem> all(ClusterStatus status) {
        Set<Problem> problems = new LinkedHashSet<>(ofCluster(status));
        problems.addAll(status.getProblemsList());
        for (MemberStatus member : status.getMembersList()) {
            problems.addAll(ofMember(member, status));
        }
        return new ArrayList<>(problems);
    }

    private static List<Problem> ofCluster(ClusterStatus status) {
        List<Problem> problems = new ArrayList<>();
        if (status.getSource() != StatusSource.STATUS_SOURCE_QUORUM) {
            problems.add(problem(
                    "", "no majority confirmed this status: it is what the reachable agents know", reach(status)));
        } else if (status.getPrimary().isEmpty() && !isToldWithoutPrimary(status)) {
            problems.add(problem(
                    "",
                    "no primary: nothing can be written",
                    "a failover takes some seconds; if this stays, look at the other problems and the agents' logs"));
        } else if (!status.getPrimary().isEmpty()) {
            WritablePrimary.clusterObstacle(status)
                    .ifPresent(why -> problems.add(problem(
                            "",
                            "writes wait: " + why,
                            "wait some seconds; if this stays, the problems of the nodes say why")));
        }
        return problems;
    }

    /** The agent knows more: who held the lease, and why nobody is chosen. */
    private static boolean isToldWithoutPrimary(ClusterStatus status) {
        return status.getProblemsList().stream()
                .anyMatch(problem -> problem.getNode().isEmpty()
                        && NO_PRIMARY.matcher(problem.getWhat()).find());
    }

    private static String reach(ClusterStatus status) {
        String missing = status.getMembersList().stream()
                .filter(member -> MemberView.of(member).isIn(MemberState.UNREACHABLE))
                .map(member -> member.getMember().getName())
                .collect(Collectors.joining(", "));
        boolean isPaused = status.getPause().getKind() == PauseState.Kind.KIND_PAUSED;
        return missing.isEmpty()
                ? "repeat it in some seconds; give the endpoints of all nodes"
                : "start the agents of " + missing + "; without a majority "
                        + (isPaused ? "nothing but the paused primary goes on" : "no node stays or becomes primary");
    }

    /** What the node says itself; what its state says only if nobody explained it. */
    private static List<Problem> ofMember(MemberStatus member, ClusterStatus status) {
        String name = member.getMember().getName();
        MemberView view = MemberView.of(member);
        List<Problem> problems = new ArrayList<>();
        if (!view.isIn(MemberState.UNREACHABLE)) {
            member.getStatus().getProblemsList().stream()
                    .filter(what -> !isListed(status, name, what))
                    .forEach(what -> problems.add(problem(name, what, "")));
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
                Optional.of(problem(
                        name,
                        "not reachable" + lastHeard(member),
                        "check its host and network, and start its agent; it comes back by itself"));
            case STOPPED ->
                Optional.of(problem(name, "PostgreSQL is stopped", "look at the log of the agent of " + name));
            case FENCED ->
                Optional.of(problem(
                        name,
                        "fenced: it accepts no writes and does not stream",
                        "look at the log of the agent of " + name));
            case RUNNING, STREAMING, CATCHING_UP, CLONING, REWINDING, STARTING -> Optional.empty();
        };
    }

    private static String lastHeard(MemberStatus member) {
        return member.hasStatus()
                ? String.format(Locale.ROOT, ", last heard of %.1f s ago", member.getAgeMs() / MS_PER_SECOND)
                : "";
    }

    private static Problem problem(String node, String what, String remedy) {
        return Problem.newBuilder()
                .setNode(node)
                .setWhat(what)
                .setRemedy(remedy)
                .build();
    }
}

package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Degradation;
import io.quorate.agent.core.decision.sync.SiteSelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Workload;
import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Names each degraded node, and the commands that move the work away from it. This class has no side effects. */
final class DegradedProblems {
    private DegradedProblems() {}

    static Stream<Finding> find(ClusterView given) {
        ClusterView view = given.toleratingGaps();
        return view.state().members().keySet().stream().flatMap(node -> of(view, node).stream());
    }

    private static Optional<Finding> of(ClusterView view, NodeId node) {
        List<Degradation> found = Degradation.of(view, node);
        if (found.isEmpty()) {
            return Optional.empty();
        }
        Workload workload = view.latencies(node).workload();
        Finding finding = Finding.of(
                node,
                ProblemCode.NODE_DEGRADED,
                "the node is degraded: "
                        + found.stream()
                                .map(each -> each.describe() + work(each, workload))
                                .collect(Collectors.joining("; ")));
        return Optional.of(finding.preferring(view.primary()
                .filter(primary -> found.stream().anyMatch(Degradation::delaysCommits))
                .flatMap(primary -> primary.equals(node)
                        ? Optional.of(forPrimary(view, node, found))
                        : forStandby(view, primary, node))));
    }

    private static String work(Degradation found, Workload workload) {
        boolean isSaturated = found.isSaturated(workload);
        Optional<String> figures = switch (found.resource()) {
            case WAL_DISK ->
                workload.disks()
                        .map(work -> (isSaturated ? "its disks are saturated with " : "its disks complete only ")
                                + work.describe());
            case RAFT_DISK -> Optional.empty();
            case NETWORK ->
                workload.networkBytesPerSecond()
                        .filter(bytes -> isSaturated)
                        .map(bytes -> "its link may be saturated with " + bytes / 1000 + " kB per second");
        };
        return figures.map(text -> " (" + text + ")").orElse("");
    }

    /** Returns what the primary does by itself. A defective disk takes precedence, because a switchover would have to flush it. */
    private static String plan(ClusterView view, NodeId primary, List<Degradation> unexplained) {
        boolean isDisk = unexplained.stream().anyMatch(each -> each.resource() == Degradation.Resource.WAL_DISK);
        String action = isDisk ? "automatic failover" : "automatic switchover";
        return (isDisk ? DefectiveDisk.obstacle(view, primary) : DegradedSwitchover.networkObstacle(view, primary))
                .or(() -> view.latencies(primary).obstacle())
                .map(reason -> "there is no " + action + ", because " + reason)
                .orElse("an " + action + " follows if this persists");
    }

    private static Hint forPrimary(ClusterView view, NodeId primary, List<Degradation> found) {
        if (view.state().switchover().isPresent()) {
            return Hint.toWait("wait: a switchover is in progress");
        }
        Workload workload = view.latencies(primary).workload();
        List<Degradation> unexplained = found.stream()
                .filter(each -> each.delaysCommits() && !each.isSaturated(workload))
                .toList();
        if (unexplained.isEmpty()) {
            return Hint.of("find the load in pg_stat_activity or on the host, and reduce it or add capacity; "
                    + "the load of clients would follow the primary to another node");
        }
        String plan = plan(view, primary, unexplained);
        Optional<NodeId> to = DegradedSwitchover.successor(view, primary);
        if (to.isEmpty()) {
            return Hint.of(
                    plan + "; 'clusterctl switchover --dry-run' shows the obstacles",
                    "clusterctl switchover --dry-run");
        }
        String command = "clusterctl switchover --to " + to.get();
        Optional<Hint> then = forStandby(view, to.get(), primary);
        return new Hint(
                Hint.Kind.OTHER,
                plan + "; to move the primary now, run '" + command + "'"
                        + then.map(hint -> "; afterwards, " + hint.text()).orElse(""),
                Stream.concat(Stream.of(command), then.stream().flatMap(hint -> hint.commands().stream()))
                        .toList());
    }

    /** Returns how to stop the commits from waiting for the standby, or empty if they do not wait for it. */
    private static Optional<Hint> forStandby(ClusterView view, NodeId primary, NodeId standby) {
        List<NodeId> others = new ArrayList<>(DegradedSwitchover.synchronousCandidates(view, primary));
        if (!others.remove(standby) || DegradedSwitchover.hasFastStandbys(view, primary)) {
            return Optional.empty();
        }
        ClusterSettings settings = view.state().settings();
        int remaining = new SiteSelection(view.state(), primary).usable(others);
        List<String> commands = new ArrayList<>();
        if (remaining < settings.requiredStandbys()) {
            commands.add("clusterctl policy set durability=quorum"
                    + (settings.sites().requiresRemote() ? " synchronous_site=prefer_remote" : ""));
        }
        commands.add("clusterctl member set " + standby + " --no-sync --few-standbys");
        return Optional.of(new Hint(
                Hint.Kind.OTHER,
                "commits wait for " + standby + " unless you run '" + String.join("' and '", commands) + "'"
                        + (remaining < settings.acknowledgements()
                                ? ", which leaves each commit with fewer copies than configured"
                                : ""),
                commands));
    }
}

package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.DiskWork;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.Workload;
import io.quorate.consensus.model.NodeId;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * A resource of one node that is much slower than the same resource of the other nodes. The verdict is always a
 * comparison, so equally slow nodes are not degraded, and a missing measurement counts neither as slow nor as fast.
 *
 * @param latency the node's flushes, or the best of the round trips of the other voters to the node
 * @param othersMs the typical value of the other nodes
 */
public record Degradation(NodeId node, Resource resource, Latency latency, int othersMs) {
    public static final int SLOW_MS = 100;
    private static final int RATIO = 5;

    /** A link that loses packets is degraded from this mean delay on, although most of its round trips are fast. */
    private static final int LOSSY_MS = 20;

    private static final int LOSSY_PERCENT = 10;

    /** The resources that the agents measure. */
    public enum Resource {
        WAL_DISK,
        RAFT_DISK,
        NETWORK
    }

    /** Returns the resources of the node that have been slow for about 15 s. */
    public static List<Degradation> of(ClusterView view, NodeId node) {
        return find(view, node, Latency::sustainedMs);
    }

    /** Returns true if the node should not be given a role, which needs less evidence than taking a role away. */
    public static boolean isLikely(ClusterView view, NodeId node) {
        return !find(view, node, Latency::typicalMs).isEmpty();
    }

    public static boolean isLikelyOnNetwork(ClusterView view, NodeId node) {
        return find(view, node, Latency::typicalMs).stream().anyMatch(each -> each.resource() == Resource.NETWORK);
    }

    /** Returns true if the delay justifies an automatic action. */
    public boolean isSevere() {
        return latency.sustainedMs() >= SLOW_MS;
    }

    /** Returns true if the delay still occurs. The other figures stay high for up to 8 s after a repair. */
    public boolean isOngoing() {
        return latency.recentMs() >= SLOW_MS;
    }

    /** Returns true if the node's own load is known to be enough to explain the delay. */
    public boolean isSaturated(Workload workload) {
        return switch (resource) {
            case WAL_DISK -> workload.areDisks(DiskWork.Verdict.SATURATED);
            case RAFT_DISK -> false;
            case NETWORK -> workload.isNetworkBusy();
        };
    }

    /** Returns true if the flushes are fast in themselves, and not only by comparison. */
    public static boolean isFast(Latency flushes) {
        return flushes.typicalMs() < SLOW_MS;
    }

    public boolean delaysCommits() {
        return resource != Resource.RAFT_DISK;
    }

    public boolean delaysRaft() {
        return resource != Resource.WAL_DISK;
    }

    public String describe() {
        String flush = " disk takes " + latency.typicalMs() + " ms, compared with " + othersMs + " ms on other nodes";
        return switch (resource) {
            case WAL_DISK -> "a flush of its WAL" + flush;
            case RAFT_DISK -> "a flush of its Raft log" + flush;
            case NETWORK ->
                "network round trips to it are delayed by " + latency.typicalMs() + " ms, compared with " + othersMs
                        + " ms between other nodes, and " + latency.latePercent()
                        + " % of the status reports are late or lost";
        };
    }

    static List<Degradation> find(ClusterView view, NodeId node, ToIntFunction<Latency> measure) {
        Latencies own = view.latencies(node);
        if (own.equals(Latencies.UNKNOWN)) {
            return List.of();
        }
        List<NodeId> others = view.state().layout().voters().stream()
                .filter(voter -> !voter.equals(node))
                .toList();
        List<Latencies> theirs = others.stream().map(view::latencies).toList();
        // A witness has no load, so its Raft disk alone is not a valid baseline for the data nodes.
        int majority = others.size() / 2 + 1;
        return Stream.of(
                        own.walDisk()
                                .flatMap(disk -> fastest(theirs.stream().map(Latencies::walDisk), 1)
                                        .map(usual -> new Degradation(node, Resource.WAL_DISK, disk, usual))),
                        own.raftDisk()
                                .flatMap(disk -> fastest(theirs.stream().map(Latencies::raftDisk), majority)
                                        .map(usual -> new Degradation(node, Resource.RAFT_DISK, disk, usual))),
                        network(node, others, theirs, measure))
                .flatMap(Optional::stream)
                .filter(each -> each.exceedsLimits(measure.applyAsInt(each.latency())))
                .toList();
    }

    /** Takes the best link to the node, because a single bad link does not show which of its ends is at fault. */
    private static Optional<Degradation> network(
            NodeId node, List<NodeId> others, List<Latencies> theirs, ToIntFunction<Latency> measure) {
        List<Latency> toNode =
                theirs.stream().flatMap(each -> each.link(node).stream()).toList();
        if (toNode.size() < 2) {
            return Optional.empty();
        }
        Latency best = Collections.min(toNode, Comparator.comparingInt(measure))
                .withRecentMs(toNode.stream().mapToInt(Latency::recentMs).min().orElseThrow());
        return fastest(theirs.stream().flatMap(each -> others.stream().map(each::link)), 2)
                .map(usual -> new Degradation(node, Resource.NETWORK, best, usual));
    }

    /** Returns the typical value that the given number of measurements stay within. */
    private static Optional<Integer> fastest(Stream<Optional<Latency>> measurements, int count) {
        return measurements
                .flatMap(Optional::stream)
                .map(Latency::typicalMs)
                .sorted()
                .skip(count - 1L)
                .findFirst();
    }

    private boolean exceedsLimits(int millis) {
        return resource == Resource.NETWORK
                ? latency.latePercent() >= LOSSY_PERCENT && millis >= LOSSY_MS && millis / RATIO >= othersMs
                : isMuchSlower(millis, othersMs);
    }

    static boolean isMuchSlower(int millis, int othersMs) {
        return millis >= SLOW_MS && millis / RATIO >= othersMs;
    }
}

package io.quorate.consensus.model;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the cluster knows about its acknowledged commits. It supplements the promises, which prove nothing if a node's disk
 * was reverted.
 *
 * @param position the end of a complete WAL record that every automatically elected node must have
 * @param abandoned the timelines whose histories the cluster was allowed to leave with a loss, oldest first
 * @param incomplete the timelines that were found to lack acknowledged commits
 * @param keptBy the nodes that keep such commits
 */
public record Acknowledgements(
        Optional<WalPosition> position, List<Timeline> abandoned, List<Timeline> incomplete, List<NodeId> keptBy) {
    /** The first format version that stores this record. */
    public static final int FORMAT = 12;

    public static final Acknowledgements NONE = new Acknowledgements(Optional.empty(), List.of(), List.of(), List.of());

    public Acknowledgements {
        abandoned = List.copyOf(abandoned);
        incomplete = List.copyOf(incomplete);
        keptBy = List.copyOf(keptBy);
    }

    public Acknowledgements withPosition(Optional<WalPosition> next) {
        return new Acknowledgements(next, abandoned, incomplete, keptBy);
    }

    /** Forgets the position, and allows every node to discard the commits in the history of the timeline. */
    public Acknowledgements abandoning(Timeline newest) {
        return new Acknowledgements(Optional.empty(), appended(abandoned, newest), incomplete, keptBy);
    }

    public Acknowledgements withIncomplete(Timeline timeline) {
        return new Acknowledgements(position, abandoned, appended(incomplete, timeline), keptBy);
    }

    public Acknowledgements withKept(NodeId node, boolean isKept) {
        List<NodeId> nodes = isKept
                ? appended(keptBy, node)
                : keptBy.stream().filter(other -> !other.equals(node)).toList();
        return new Acknowledgements(position, abandoned, incomplete, nodes);
    }

    private static <T> List<T> appended(List<T> before, T last) {
        List<T> all = Stream.concat(before.stream(), Stream.of(last)).distinct().toList();
        return all.subList(Math.max(0, all.size() - ClusterState.MAX_HISTORY), all.size());
    }
}

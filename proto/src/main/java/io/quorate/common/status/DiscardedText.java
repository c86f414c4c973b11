package io.quorate.common.status;

import io.quorate.proto.v1.DiscardedCommits;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Describes discarded commits in the same words for the event log, the history and the status page. */
public final class DiscardedText {
    private DiscardedText() {}

    /** Returns what a node retains, as the predicate of a sentence about that node. */
    public static String retained(long commits, boolean isComplete, boolean isUnconfirmed, String location) {
        return "retains " + count(commits, isComplete, isUnconfirmed) + " that the cluster has discarded"
                + (isUnconfirmed ? "" : " and may have acknowledged") + ", in " + location;
    }

    /**
     * Returns the number of commits that one promotion has discarded, such as {@code 2 unconfirmed commits}, or empty if
     * no node has found any. Several nodes have copies of the same commits, so the largest count applies.
     */
    public static Optional<String> count(List<DiscardedCommits> found) {
        return found.stream()
                .max(Comparator.comparingLong(DiscardedCommits::getCommits))
                .map(most -> count(most.getCommits(), most.getComplete(), most.getUnconfirmed()));
    }

    private static String count(long commits, boolean isComplete, boolean isUnconfirmed) {
        return (isComplete ? "" : "at least ")
                + commits
                + (isUnconfirmed ? " unconfirmed" : "")
                + (commits == 1 ? " commit" : " commits");
    }
}

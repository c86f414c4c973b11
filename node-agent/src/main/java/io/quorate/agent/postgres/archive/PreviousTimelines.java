package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;

/**
 * Derives history information for the timelines before a primary's own, for history files that are missing from the
 * archive. Recovery to the latest timeline probes consecutive timeline numbers, and treats the last one before a gap as
 * the latest. This class has no side effects.
 */
final class PreviousTimelines {
    private final TimelineHistory own;
    private final String text;
    private final List<Promotion> promotions;

    /**
     * Creates a view of the timelines before the primary's own.
     *
     * @param own the primary's timeline
     * @param text the content of that timeline's history file
     * @param promotions the promotions recorded in the Raft log
     */
    PreviousTimelines(TimelineHistory own, String text, List<Promotion> promotions) {
        this.own = own;
        this.text = text;
        this.promotions = List.copyOf(promotions);
    }

    /** Returns true if the timeline was reserved in this cluster but, as far as is known, never used. */
    boolean isUnused(Timeline timeline) {
        return !own.includes(timeline)
                && promotion(timeline).isEmpty()
                && !promotions.isEmpty()
                && timeline.isAfter(promotions.get(0).timeline());
    }

    /**
     * Translates an archive mark on an abandoned timeline into a position in the primary's own history. The result is
     * never beyond the point where the abandoned timeline branched off.
     */
    WalPosition toOwnHistory(WalPosition archivedUpTo) {
        return promotion(archivedUpTo.timeline())
                .filter(promotion -> !own.includes(promotion.timeline())
                        && promotion.timeline().isAfter(promotion.parentTimeline()))
                .map(made -> toOwnHistory(new WalPosition(
                        made.parentTimeline(),
                        archivedUpTo.lsn().isAfter(made.forkLsn()) ? made.forkLsn() : archivedUpTo.lsn())))
                .orElse(archivedUpTo);
    }

    private Optional<Promotion> promotion(Timeline timeline) {
        return promotions.stream()
                .filter(promotion -> promotion.timeline().equals(timeline))
                .findFirst();
    }

    /**
     * Reconstructs the history file of an ancestor timeline exactly as PostgreSQL wrote it, or returns empty if the
     * timeline is not an ancestor. Each history file begins with the content of its parent's file, followed by an empty
     * line.
     */
    Optional<String> ancestorHistoryText(Timeline timeline) {
        String entry = "\n" + timeline.number() + "\t";
        int end = text.indexOf(entry);
        return own.includes(timeline) && end > 0 ? Optional.of(text.substring(0, end)) : Optional.empty();
    }
}

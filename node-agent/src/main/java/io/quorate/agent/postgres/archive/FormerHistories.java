package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;

/**
 * What the history files say of the timelines before a primary's own, for those that are in no archive. A recovery to the latest timeline looks
 * for one number after the other, and takes the last one before a gap for the latest. Pure.
 */
final class FormerHistories {
    private final TimelineHistory own;
    private final String text;
    private final List<Promotion> promotions;

    /**
     * @param own the primary's timeline
     * @param text of its history file
     * @param promotions that are recorded
     */
    FormerHistories(TimelineHistory own, String text, List<Promotion> promotions) {
        this.own = own;
        this.text = text;
        this.promotions = List.copyOf(promotions);
    }

    /** It was reserved in this cluster, and never used for all that anybody knows. */
    boolean isUnused(Timeline timeline) {
        return !own.includes(timeline)
                && promotion(timeline).isEmpty()
                && !promotions.isEmpty()
                && timeline.isAfter(promotions.get(0).timeline());
    }

    /** What a mark on a timeline that was given up says of the primary's own past: nothing beyond the place where that one has branched off. */
    WalPosition onOwnLine(WalPosition whole) {
        return promotion(whole.timeline())
                .filter(made ->
                        !own.includes(made.timeline()) && made.timeline().isAfter(made.parentTimeline()))
                .map(made -> onOwnLine(new WalPosition(
                        made.parentTimeline(), whole.lsn().isAfter(made.forkLsn()) ? made.forkLsn() : whole.lsn())))
                .orElse(whole);
    }

    private Optional<Promotion> promotion(Timeline timeline) {
        return promotions.stream()
                .filter(promotion -> promotion.timeline().equals(timeline))
                .findFirst();
    }

    /**
     * As PostgreSQL wrote it, if the primary's timeline descends from this one: each history file begins with that of the timeline before, and an
     * empty line.
     */
    Optional<String> ofAncestor(Timeline timeline) {
        String entry = "\n" + timeline.number() + "\t";
        int end = text.indexOf(entry);
        return own.includes(timeline) && end > 0 ? Optional.of(text.substring(0, end)) : Optional.empty();
    }
}

package io.quorate.agent.feature.backup.model;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A timeline together with the parts of its ancestors that lead to it: the WAL that a recovery along this timeline replays.
 *
 * @param switches each ancestor with the LSN at which the next timeline branched off, in ascending order
 */
public record Lineage(Timeline timeline, List<WalPosition> switches) {
    public static final Lsn START = new Lsn(0);
    public static final Lsn END = new Lsn(Long.MAX_VALUE);

    /**
     * Drops the ancestors that contribute no WAL. When recovery stops before it reaches its target timeline, PostgreSQL lists that
     * timeline in the new history file all the same, with switch points that are out of order.
     */
    public Lineage {
        List<WalPosition> ordered = new ArrayList<>();
        for (WalPosition next : switches) {
            Optional<WalPosition> replaced = ordered.stream()
                    .filter(each -> !next.lsn().isAfter(each.lsn()))
                    .findFirst();
            ordered.removeIf(each -> !next.lsn().isAfter(each.lsn()));
            ordered.add(new WalPosition(replaced.orElse(next).timeline(), next.lsn()));
        }
        switches = List.copyOf(ordered);
    }

    /** Returns all timelines, the oldest first. */
    public List<Timeline> timelines() {
        List<Timeline> all = new ArrayList<>();
        switches.forEach(each -> all.add(each.timeline()));
        all.add(timeline);
        return all;
    }

    /** Returns the timeline of the last WAL byte before this location. */
    public Timeline timelineBefore(Lsn lsn) {
        return switches.stream()
                .filter(each -> !lsn.isAfter(each.lsn()))
                .map(WalPosition::timeline)
                .findFirst()
                .orElse(timeline);
    }

    /** Checks whether the WAL that ends at this position is a part of this lineage. */
    public boolean contains(WalPosition end) {
        return timelineBefore(end.lsn()).equals(end.timeline());
    }

    /** Returns where one of {@link #timelines} begins. */
    public Lsn begin(Timeline member) {
        int index = timelines().indexOf(member);
        return index < 1 ? START : switches.get(index - 1).lsn();
    }

    /** Returns where this lineage leaves one of {@link #timelines}; {@link #END} for the last one. */
    public Lsn end(Timeline member) {
        return switches.stream()
                .filter(each -> each.timeline().equals(member))
                .map(WalPosition::lsn)
                .findFirst()
                .orElse(END);
    }

    /** Returns the location up to which both lineages have the same WAL. */
    public Lsn commonEnd(Lineage other) {
        Lsn common = START;
        for (Timeline member : timelines()) {
            if (other.timelines().contains(member)) {
                common = end(member).isAfter(other.end(member)) ? other.end(member) : end(member);
            }
        }
        return common;
    }
}

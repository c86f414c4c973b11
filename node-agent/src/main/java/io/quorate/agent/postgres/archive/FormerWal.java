package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The WAL before a primary's own timeline that the primaries before it may not have archived. Pure.
 *
 * @param segments names of those that are here, in order
 * @param missingFrom the start of the first segment that this node does not have, which the archive may have nevertheless
 */
record FormerWal(List<String> segments, Optional<Lsn> missingFrom) {
    static final FormerWal NONE = new FormerWal(List.of(), Optional.empty());

    FormerWal {
        segments = List.copyOf(segments);
    }

    /**
     * @param names of the segments that are here
     * @param own the primary's timeline
     * @param whole up to here the archive is whole
     */
    static FormerWal of(List<String> names, TimelineHistory own, WalPosition whole, long segmentBytes) {
        if (own.forks().isEmpty()) {
            return NONE;
        }
        Lsn from = sharedWith(own, whole);
        long begin = from.value() - Long.remainderUnsigned(from.value(), segmentBytes);
        List<String> segments = names.stream()
                .filter(name -> isWholeIn(own, name, segmentBytes))
                .filter(name -> Long.compareUnsigned(
                                WalSegments.start(name, segmentBytes).value(), begin)
                        >= 0)
                .sorted(Comparator.comparing((String name) -> WalSegments.start(name, segmentBytes))
                        .thenComparing(Comparator.naturalOrder()))
                .toList();
        Lsn end = own.forks().get(own.forks().size() - 1).lsn();
        Set<String> present = Set.copyOf(segments);
        for (long start = begin; Long.compareUnsigned(start + segmentBytes, end.value()) <= 0; start += segmentBytes) {
            if (!present.contains(nameOf(own, new Lsn(start), segmentBytes))) {
                return new FormerWal(segments, Optional.of(new Lsn(start)));
            }
        }
        return new FormerWal(segments, Optional.empty());
    }

    /** Returns the name of the file that recovery reads for the segment that begins at this position. */
    static String nameOf(TimelineHistory own, Lsn start, long segmentBytes) {
        return WalSegments.name(own.timelineFrom(new Lsn(start.value() + segmentBytes - 1)), start, segmentBytes);
    }

    /** WAL behind the place where the line was left is another's: that of a primary that was given up, say. */
    private static Lsn sharedWith(TimelineHistory own, WalPosition whole) {
        Lsn shared = new Lsn(0);
        for (TimelineHistory.Fork fork : own.forks()) {
            if (fork.timeline().isAfter(whole.timeline())) {
                break;
            }
            shared = fork.lsn();
        }
        return shared.isAfter(whole.lsn()) ? whole.lsn() : shared;
    }

    /** The one in which a timeline was left is not: PostgreSQL archives it as the next timeline's, and as a partial one. */
    static boolean isWholeIn(TimelineHistory own, String name, long segmentBytes) {
        Lsn start = WalSegments.start(name, segmentBytes);
        Lsn end = new Lsn(start.value() + segmentBytes);
        Lsn begun = new Lsn(0);
        for (TimelineHistory.Fork fork : own.forks()) {
            if (fork.timeline().equals(WalSegments.timeline(name))) {
                return end.isAfter(begun) && !end.isAfter(fork.lsn());
            }
            begun = fork.lsn();
        }
        return false;
    }
}

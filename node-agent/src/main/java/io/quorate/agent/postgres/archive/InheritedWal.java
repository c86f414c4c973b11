package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalNames;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The WAL before a primary's own timeline that previous primaries may not have archived.
 *
 * @param segments the names of the segments that this node has, in order
 * @param missingFrom the start of the first segment that this node does not have; the archive may still have it
 */
record InheritedWal(Set<String> segments, Optional<Lsn> missingFrom) {
    static final InheritedWal NONE = new InheritedWal(Set.of(), Optional.empty());

    /**
     * Determines which WAL of earlier timelines may be missing from the archive.
     *
     * @param names the names of the segments that this node has
     * @param own the primary's timeline
     * @param archivedUpTo the position up to which the archive is complete
     */
    static InheritedWal of(Collection<String> names, TimelineHistory own, WalPosition archivedUpTo, long segmentBytes) {
        if (own.forks().isEmpty()) {
            return NONE;
        }
        Lsn from = sharedWith(own, archivedUpTo);
        long begin = from.value() - Long.remainderUnsigned(from.value(), segmentBytes);
        Set<String> segments = names.stream()
                .filter(name -> isEntirelyInHistory(own, name, segmentBytes))
                .filter(name -> Long.compareUnsigned(
                                WalSegments.start(name, segmentBytes).value(), begin)
                        >= 0)
                .collect(Collectors.toCollection(WalNames::new));
        Lsn end = own.forks().getLast().lsn();
        for (long start = begin; Long.compareUnsigned(start + segmentBytes, end.value()) <= 0; start += segmentBytes) {
            if (!segments.contains(nameOf(own, new Lsn(start), segmentBytes))) {
                return new InheritedWal(segments, Optional.of(new Lsn(start)));
            }
        }
        return new InheritedWal(segments, Optional.empty());
    }

    /** Returns the name of the file that recovery reads for the segment that begins at this position. */
    static String nameOf(TimelineHistory own, Lsn start, long segmentBytes) {
        return WalSegments.name(own.timelineFrom(new Lsn(start.value() + segmentBytes - 1)), start, segmentBytes);
    }

    /**
     * Returns the last position that the archive mark has in common with this timeline's history. WAL after the fork
     * point belongs to another history, such as that of an abandoned primary.
     */
    private static Lsn sharedWith(TimelineHistory own, WalPosition archivedUpTo) {
        Lsn shared = new Lsn(0);
        for (TimelineHistory.Fork fork : own.forks()) {
            if (fork.timeline().isAfter(archivedUpTo.timeline())) {
                break;
            }
            shared = fork.lsn();
        }
        return shared.isAfter(archivedUpTo.lsn()) ? archivedUpTo.lsn() : shared;
    }

    /**
     * Returns true if the whole segment belongs to an ancestor timeline in this history. The segment that contains a
     * timeline switch does not: PostgreSQL archives it under the next timeline, and as a partial segment.
     */
    static boolean isEntirelyInHistory(TimelineHistory own, String name, long segmentBytes) {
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

package io.quorate.agent.postgres.wal;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The part of this node's WAL that is not in another node's timeline history.
 *
 * @param fork where the two histories diverge, on the last timeline that they share
 * @param end the end of this node's WAL
 * @param ranges this node's WAL from the fork to the end, one range per timeline
 */
public record Divergence(WalPosition fork, WalPosition end, List<WalRange> ranges) {
    /**
     * Matches a WAL segment name. The last segment of a timeline gets the suffix when it is archived after a promotion.
     */
    private static final Pattern SEGMENT = Pattern.compile("([0-9A-F]{8})([0-9A-F]{8})([0-9A-F]{8})(\\.PARTIAL)?");

    private static final long FULL_ID = 1L << 32;

    public Divergence {
        ranges = List.copyOf(ranges);
    }

    /** A range of WAL on one timeline. */
    public record WalRange(Timeline timeline, Lsn from, Lsn to) {
        public long bytes() {
            return to.bytesSince(from);
        }
    }

    /**
     * Returns the divergence between two histories. Returns empty if this node's WAL is part of the other history, or
     * if the two have no timeline in common.
     *
     * @param theirEnd the end of the WAL on the other node's last timeline
     */
    public static Optional<Divergence> between(
            TimelineHistory ours, WalPosition ourEnd, TimelineHistory theirs, Lsn theirEnd) {
        Map<Timeline, Lsn> leftAt = new HashMap<>();
        theirs.forks().forEach(fork -> leftAt.put(fork.timeline(), fork.lsn()));
        leftAt.put(theirs.timeline(), theirEnd);
        List<WalRange> latestFirst = new ArrayList<>();
        Timeline timeline = ours.timeline();
        Lsn until = ourEnd.lsn();
        for (int ancestors = ours.forks().size(); ; ancestors--) {
            Lsn left = leftAt.get(timeline);
            if (left != null) {
                Lsn fork = left.isAfter(until) ? until : left;
                latestFirst.add(new WalRange(timeline, fork, until));
                Collections.reverse(latestFirst);
                return ourEnd.lsn().isAfter(fork)
                        ? Optional.of(new Divergence(new WalPosition(timeline, fork), ourEnd, latestFirst))
                        : Optional.empty();
            }
            if (ancestors == 0) {
                return Optional.empty();
            }
            TimelineHistory.Fork origin = ours.forks().get(ancestors - 1);
            latestFirst.add(new WalRange(timeline, origin.lsn(), until));
            timeline = origin.timeline();
            until = origin.lsn();
        }
    }

    public long bytes() {
        return end.lsn().bytesSince(fork.lsn());
    }

    /** Returns true if this node's WAL continues after the fork on a timeline that the other node never had. */
    public boolean hasOwnTimeline() {
        return ranges.size() > 1;
    }

    public Set<Timeline> timelines() {
        return ranges.stream().map(WalRange::timeline).collect(Collectors.toUnmodifiableSet());
    }

    /** Returns the number of WAL segments that contain any part of the diverged WAL. */
    public long segmentCount(long segmentBytes) {
        return ranges.stream()
                .mapToLong(
                        range -> lastByte(range) / segmentBytes - range.from().value() / segmentBytes + 1)
                .sum();
    }

    /** Returns true if the segment with this file name contains any of the diverged WAL. */
    public boolean touches(String fileName, long segmentBytes) {
        Matcher matcher = SEGMENT.matcher(fileName.toUpperCase(Locale.ROOT));
        if (!matcher.matches()) {
            return false;
        }
        Timeline timeline = new Timeline(Math.max(1, Long.parseLong(matcher.group(1), 16)));
        long number =
                Long.parseLong(matcher.group(2), 16) * (FULL_ID / segmentBytes) + Long.parseLong(matcher.group(3), 16);
        return ranges.stream()
                .filter(range -> range.timeline().equals(timeline))
                .anyMatch(stretch ->
                        number >= stretch.from().value() / segmentBytes && number <= lastByte(stretch) / segmentBytes);
    }

    /**
     * Returns the position of the last byte of the range, so that a range that ends at a segment boundary does not
     * include the next segment.
     */
    private static long lastByte(WalRange range) {
        return Math.max(range.from().value(), range.to().value() - 1);
    }
}

package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The WAL in a repository, as runs of consecutive segments. Its size depends on the number of gaps, not on the number of segments. A
 * segment's number is its first LSN divided by the segment size.
 */
final class ArchivedWal implements RepositoryListing.Visitor {
    /** Excludes partial segments, backup history files and pgBackRest's temporary files. */
    private static final Pattern SEGMENT =
            Pattern.compile("[0-9A-F]{16}/((?!0{8})[0-9A-F]{24})-[0-9a-f]{40}(\\.(gz|bz2|lz4|zst))?");

    private final long segmentBytes;
    /** The runs by timeline, and then by the number of their first segment. */
    private final Map<Timeline, NavigableMap<Long, Run>> runs = new HashMap<>();

    private final Set<String> historyFiles = new HashSet<>();

    private record Run(long last, Instant lastArchived) {}

    /** The numbers of consecutive segments, both inclusive. */
    record Range(long first, long last) {}

    ArchivedWal(long segmentBytes) {
        this.segmentBytes = segmentBytes;
    }

    @Override
    public void file(String path, long bytes, Instant modified) {
        Matcher segment = SEGMENT.matcher(path);
        if (path.endsWith(TimelineHistory.SUFFIX)) {
            historyFiles.add(path);
        } else if (bytes > 0 && segment.matches()) {
            add(WalSegments.timeline(segment.group(1)), number(segment.group(1)), modified);
        }
    }

    private void add(Timeline timeline, long number, Instant archived) {
        NavigableMap<Long, Run> own = runs.computeIfAbsent(timeline, _ -> new TreeMap<>());
        Map.Entry<Long, Run> before = own.floorEntry(number);
        if (before != null && before.getValue().last() >= number) {
            return;
        }
        Run after = own.remove(number + 1);
        long first = before != null && before.getValue().last() == number - 1 ? before.getKey() : number;
        own.put(first, after != null ? after : new Run(number, archived));
    }

    long number(String segment) {
        return number(WalSegments.start(segment, segmentBytes));
    }

    long number(Lsn position) {
        return Long.divideUnsigned(position.value(), segmentBytes);
    }

    /** Returns the timeline from which a recovery reads this segment: the one on which the segment ends. */
    Timeline timeline(TimelineHistory history, long number) {
        return history.timelineFrom(new Lsn((number + 1) * segmentBytes - 1));
    }

    String name(TimelineHistory history, long number) {
        return WalSegments.name(timeline(history, number), new Lsn(number * segmentBytes), segmentBytes);
    }

    boolean hasHistoryFile(Timeline timeline) {
        return historyFiles.contains(TimelineHistory.fileName(timeline));
    }

    /** Returns when this segment was archived, if it is the last one of a run. */
    Optional<Instant> archivedAt(TimelineHistory history, long number) {
        return Optional.ofNullable(runs.get(timeline(history, number)))
                .map(own -> own.floorEntry(number))
                .map(Map.Entry::getValue)
                .filter(run -> run.last() == number)
                .map(Run::lastArchived);
    }

    /** Returns the segments from {@code from} up to but excluding {@code end} that a recovery along this history would not find. */
    List<Range> missing(TimelineHistory history, long from, long end) {
        List<Range> missing = new ArrayList<>();
        long next = from;
        while (next < end) {
            Timeline timeline = timeline(history, next);
            long limit = history.forks().stream()
                    .filter(fork -> fork.timeline().equals(timeline))
                    .map(fork -> Math.min(end, number(fork.lsn())))
                    .findFirst()
                    .orElse(end);
            NavigableMap<Long, Run> own = runs.getOrDefault(timeline, new TreeMap<>());
            Map.Entry<Long, Run> run = own.floorEntry(next);
            boolean isPresent = run != null && run.getValue().last() >= next;
            Long following = own.higherKey(next);
            long stop = run != null && isPresent ? run.getValue().last() + 1 : following != null ? following : limit;
            stop = Math.max(next + 1, Math.min(stop, limit));
            if (!isPresent) {
                boolean continues = !missing.isEmpty() && missing.getLast().last() == next - 1;
                missing.add(
                        new Range(continues ? missing.remove(missing.size() - 1).first() : next, stop - 1));
            }
            next = stop;
        }
        return missing;
    }
}

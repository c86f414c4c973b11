package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Timeline;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;

/**
 * The names of WAL segments and history files, collected before the segment size is known. Consecutive names are stored
 * as one range for each 4 GB of WAL, because a busy server archives millions of segments in a week.
 */
final class WalFileNames {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();
    private static final int TIMELINE_DIGITS = 8;

    /** Excludes names that no server writes: timeline 0, and more than 4096 segments in 4 GB. */
    private static final Pattern SEGMENT = Pattern.compile("(?!0{8})[0-9A-F]{16}00000[0-9A-F]{3}");

    private final Map<Timeline, NumberRanges> segments = new TreeMap<>(Comparator.comparingLong(Timeline::number));
    private final Set<String> histories = new TreeSet<>();

    void add(String name) {
        if (name.endsWith(TimelineHistory.SUFFIX)) {
            histories.add(name);
        } else if (SEGMENT.matcher(name).matches()) {
            segments.computeIfAbsent(WalSegments.timeline(name), _ -> new NumberRanges(1))
                    .add(HexFormat.fromHexDigitsToLong(name.substring(TIMELINE_DIGITS)));
        }
    }

    /** Returns the timelines that have at least one segment, in ascending order. */
    List<Timeline> timelines() {
        return List.copyOf(segments.keySet());
    }

    /** Returns the timelines that have a history file, in ascending order. */
    List<Timeline> histories() {
        return histories.stream().map(TimelineHistory::timeline).toList();
    }

    /** Iterates over the names of the timeline's segments. */
    Iterable<String> newestFirst(Timeline timeline) {
        Iterable<Long> numbers =
                segments.getOrDefault(timeline, new NumberRanges(1)).downFrom(Long.MAX_VALUE);
        String prefix = HEX.toHexDigits(timeline.number(), TIMELINE_DIGITS);
        return () -> StreamSupport.stream(numbers.spliterator(), false)
                .takeWhile(number -> number >= 0)
                .map(number -> prefix + HEX.toHexDigits(number.longValue()))
                .iterator();
    }
}

package io.quorate.agent.postgres.wal;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The ancestors of a timeline, oldest first, as listed in its history file (PostgreSQL manual, section 26.3.5).
 *
 * @param forks each ancestor, with the LSN at which the next timeline branched off
 */
public record TimelineHistory(Timeline timeline, List<Fork> forks) {
    public static final String SUFFIX = ".history";

    public TimelineHistory {
        forks = List.copyOf(forks);
    }

    /** Returns the history of timeline 1, which has no history file. */
    public static TimelineHistory first() {
        return new TimelineHistory(new Timeline(1), List.of());
    }

    /** Returns true if the given timeline is this timeline or one of its ancestors. */
    public boolean includes(Timeline other) {
        return timeline.equals(other)
                || forks.stream().anyMatch(fork -> fork.timeline().equals(other));
    }

    public static TimelineHistory of(SourceServer server) {
        return new TimelineHistory(
                server.position().timeline(),
                server.forks().stream()
                        .map(fork -> new Fork(fork.timeline(), fork.lsn()))
                        .toList());
    }

    /** Returns a timeline that begins at different positions in the two histories. */
    public Optional<Timeline> conflictWith(TimelineHistory other) {
        Map<Timeline, Fork> theirs = other.origins();
        return origins().entrySet().stream()
                .filter(own ->
                        !theirs.getOrDefault(own.getKey(), own.getValue()).equals(own.getValue()))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private Map<Timeline, Fork> origins() {
        Map<Timeline, Fork> origins = new TreeMap<>();
        for (int i = 0; i < forks.size(); i++) {
            origins.put(i + 1 < forks.size() ? forks.get(i + 1).timeline() : timeline, forks.get(i));
        }
        return origins;
    }

    /** Returns the timeline that contains the WAL immediately after the given LSN. */
    public Timeline timelineFrom(Lsn position) {
        return forks.stream()
                .filter(fork -> fork.lsn().isAfter(position))
                .map(Fork::timeline)
                .findFirst()
                .orElse(timeline);
    }

    /** An ancestor timeline, and the LSN at which the next timeline branched off. */
    public record Fork(Timeline timeline, Lsn lsn) {}

    public static String fileName(Timeline timeline) {
        return String.format(Locale.ROOT, "%08X", timeline.number()) + SUFFIX;
    }

    /** Returns the timeline that a history file name refers to. */
    public static Timeline timeline(String fileName) {
        return new Timeline(Long.parseLong(fileName.substring(0, fileName.length() - SUFFIX.length()), 16));
    }

    /**
     * Parses the content of a timeline history file.
     *
     * @throws IllegalArgumentException if a line is neither a comment nor an entry with timeline, LSN and reason
     */
    public static TimelineHistory parse(Timeline timeline, String text) {
        List<Fork> forks = new ArrayList<>();
        text.lines().map(String::strip).filter(TimelineHistory::isEntry).forEach(line -> {
            String[] fields = line.split("\\s+", 3);
            if (fields.length < 2) {
                throw new IllegalArgumentException(
                        "invalid line in the history file of timeline " + timeline + ": '" + line + "'");
            }
            forks.add(new Fork(new Timeline(Long.parseLong(fields[0])), Lsn.parse(fields[1])));
        });
        return new TimelineHistory(timeline, forks);
    }

    /**
     * Returns the timeline that this one continues. An ancestor that ended where it began never contained WAL (its
     * promotion was interrupted), so it is skipped.
     *
     * @throws IllegalArgumentException if there is no ancestor
     */
    public Fork parent() {
        if (forks.isEmpty()) {
            throw new IllegalArgumentException("timeline " + timeline + " has no ancestor in its history");
        }
        int last = forks.size() - 1;
        while (last > 0 && forks.get(last - 1).lsn().equals(forks.get(last).lsn())) {
            last--;
        }
        return forks.get(last);
    }

    private static boolean isEntry(String line) {
        return !line.isEmpty() && !line.startsWith("#");
    }
}

package io.quorate.agent.backup.schedule;

import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/** When something is to be done again and again, in the five fields of crontab(5). */
public final class Timetable {
    private static final int FIELDS = 5;

    /** The cluster-wide parameters whose values are schedules. */
    private static final List<String> PARAMETERS =
            List.of("backup.full", "backup.incremental", "backup.proof", "dump.times");

    private final String text;
    private final List<CronEntry> entries;

    private Timetable(String text, List<CronEntry> entries) {
        this.text = text;
        this.entries = entries;
    }

    /**
     * Also accepts a schedule that is never due, because stored settings may contain one: see {@link #neverDue}.
     *
     * @throws IllegalArgumentException if it is none; the message is for people
     */
    public static Timetable parse(String text) {
        String expected = "'" + text
                + "' is no time: expected the five fields of crontab, such as '0 2 * * *' for two o'clock each night";
        List<String> fields = List.of(text.strip().split("\\s+", -1));
        if (fields.size() != FIELDS) {
            throw new IllegalArgumentException(expected);
        }
        try {
            return new Timetable(text, entries(fields));
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException(expected + " (" + wrong.getMessage() + ")", wrong);
        }
    }

    /** Earlier versions accepted alternatives: {@code 0|30 1|4 * * *} means 1:00 and 4:30. */
    private static List<CronEntry> entries(List<String> fields) {
        List<List<String>> alternatives = fields.stream()
                .map(field -> List.of(field.replaceFirst("\\|+$", "").split("\\|", -1)))
                .toList();
        int count = alternatives.stream().mapToInt(List::size).max().orElseThrow();
        return IntStream.range(0, count)
                .mapToObj(index -> new CronEntry(alternatives.stream()
                        .map(field -> field.get(Math.min(index, field.size() - 1)))
                        .toList()))
                .toList();
    }

    /** Returns a refusal for each valid schedule that a change of the cluster-wide parameters introduces and that would never be due. */
    public static List<String> neverDue(Map<String, String> before, Map<String, String> wanted) {
        List<String> refusals = new ArrayList<>();
        for (String name : PARAMETERS) {
            String value = wanted.get(name);
            if (value != null
                    && !value.equals(before.get(name))
                    && parse(value).entries.stream().noneMatch(CronEntry::isEverDue)) {
                refusals.add("invalid value \"" + value + "\" for " + name
                        + ": it would never be due; expected a day that exists in one of the months");
            }
        }
        return refusals;
    }

    /** The last time that it names, up to now; empty for one that never comes. */
    public Optional<Instant> lastUntil(Instant now, ZoneId zone) {
        return entries.stream()
                .flatMap(entry -> entry.lastUntil(now, zone).stream())
                .max(Instant::compareTo);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Timetable timetable && timetable.text.equals(text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return text;
    }
}

package io.quorate.agent.postgres.backup.schedule;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Computes when five crontab fields are due. Immutable. */
final class CronEntry {
    /** 29 February falls on a given day of the week at least this often. */
    private static final int MAX_INTERVAL_YEARS = 40;

    private static final int HOURS_OF_DAY = 24;
    private static final int DAYS_OF_WEEK = 7;

    private final BitSet minutes;
    private final BitSet hours;
    private final BitSet daysOfMonth;
    private final BitSet months;
    private final BitSet daysOfWeek;
    /** As in cron, a day must match both day fields if one of them begins with an asterisk, and otherwise either. */
    private final boolean needsBothDays;

    CronEntry(List<String> fields) {
        minutes = CronField.MINUTE.parse(fields.get(0));
        hours = CronField.HOUR.parse(fields.get(1));
        daysOfMonth = CronField.DAY_OF_MONTH.parse(fields.get(2));
        months = CronField.MONTH.parse(fields.get(3));
        daysOfWeek = CronField.DAY_OF_WEEK.parse(fields.get(4));
        needsBothDays =
                Stream.of(fields.get(2), fields.get(4)).anyMatch(day -> day.startsWith("*") || day.startsWith("/"));
    }

    /**
     * Returns true if the entry matches any date. Every date falls on every day of the week in some year, so only the
     * length of the months matters.
     */
    boolean isEverDue() {
        return !needsBothDays
                || months.stream()
                        .anyMatch(month ->
                                daysOfMonth.nextSetBit(1) <= Month.of(month).maxLength());
    }

    /**
     * Returns the latest scheduled time up to {@code now}. A clock change can cross midnight, so the adjacent days are
     * examined too.
     */
    Optional<Instant> lastUntil(Instant now, ZoneId zone) {
        LocalDate tomorrow = LocalDate.ofInstant(now, zone).plusDays(1);
        LocalDate earliest = isEverDue() ? tomorrow.minusYears(MAX_INTERVAL_YEARS + 1) : tomorrow;
        for (LocalDate day = tomorrow; day.isAfter(earliest); day = day.minusDays(1)) {
            Optional<Instant> last = lastOn(day, now, zone);
            if (last.isPresent()) {
                return Stream.concat(last.stream(), lastOn(day.minusDays(1), now, zone).stream())
                        .max(Instant::compareTo);
            }
        }
        return Optional.empty();
    }

    private Optional<Instant> lastOn(LocalDate day, Instant now, ZoneId zone) {
        if (!matches(day)) {
            return Optional.empty();
        }
        return hours.stream()
                .boxed()
                .flatMap(hour -> minutes.stream().mapToObj(minute -> day.atTime(hour, minute)))
                .flatMap(time -> instants(time, zone))
                .filter(instant -> !instant.isAfter(now))
                .max(Instant::compareTo);
    }

    private boolean matches(LocalDate day) {
        boolean byMonth = daysOfMonth.get(day.getDayOfMonth());
        boolean byWeek = daysOfWeek.get(day.getDayOfWeek().getValue() % DAYS_OF_WEEK);
        return months.get(day.getMonthValue()) && (needsBothDays ? byMonth && byWeek : byMonth || byWeek);
    }

    /**
     * Returns the instants for a local time. A skipped time is due when the clock changes. A repeated time is due once,
     * unless the entry is due in every hour.
     */
    private Stream<Instant> instants(LocalDateTime time, ZoneId zone) {
        ZoneOffsetTransition change = zone.getRules().getTransition(time);
        if (change == null) {
            return Stream.of(time.atZone(zone).toInstant());
        }
        if (change.isGap()) {
            return Stream.of(change.getInstant());
        }
        Instant first = time.toInstant(change.getOffsetBefore());
        return hours.cardinality() == HOURS_OF_DAY
                ? Stream.of(first, time.toInstant(change.getOffsetAfter()))
                : Stream.of(first);
    }
}

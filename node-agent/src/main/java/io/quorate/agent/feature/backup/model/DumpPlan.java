package io.quorate.agent.feature.backup.model;

import io.quorate.agent.postgres.backup.schedule.CronSchedule;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.temporal.IsoFields;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The configuration of periodic dumps, which write one file per database in addition to the backups. Like the backup
 * configuration, it is stored among the cluster-wide parameters.
 *
 * @param directory a directory that all nodes can reach
 * @param times the schedule for dumping all databases
 * @param daily the number of recent days for which one dump is kept
 * @param weekly the number of recent weeks for which one dump is kept
 * @param monthly the number of recent months for which one dump is kept
 */
public record DumpPlan(String directory, CronSchedule times, int daily, int weekly, int monthly) {
    public static final String PREFIX = "dump.";

    public static final String DIRECTORY = PREFIX + "directory";
    /** The grace period before a dump is overdue, because a large dump takes hours. */
    private static final Duration GRACE = Duration.ofHours(6);

    private static final String TIMES = PREFIX + "times";
    private static final String DAILY = PREFIX + "keep_daily";
    private static final String WEEKLY = PREFIX + "keep_weekly";
    private static final String MONTHLY = PREFIX + "keep_monthly";
    private static final Map<String, String> DEFAULTS =
            Map.of(TIMES, "0 2 * * *", DAILY, "7", WEEKLY, "4", MONTHLY, "12");

    /**
     * Parses the dump configuration, or returns empty if dumps are not enabled.
     *
     * @param parameters the cluster-wide parameters
     * @throws IllegalArgumentException with a message for the operator that lists all errors
     */
    public static Optional<DumpPlan> of(Map<String, String> parameters) {
        List<String> errors = invalidValues(parameters);
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", errors));
        }
        return Optional.ofNullable(parameters.get(DIRECTORY))
                .map(directory -> new DumpPlan(
                        directory,
                        CronSchedule.parse(value(parameters, TIMES)),
                        Integer.parseInt(value(parameters, DAILY)),
                        Integer.parseInt(value(parameters, WEEKLY)),
                        Integer.parseInt(value(parameters, MONTHLY))));
    }

    private static String value(Map<String, String> parameters, String name) {
        return parameters.getOrDefault(name, DEFAULTS.getOrDefault(name, ""));
    }

    /** Returns one message for each error in the dump parameters. */
    public static List<String> errors(Map<String, String> parameters) {
        List<String> found = new ArrayList<>();
        parameters.keySet().forEach(name -> unknownName(name).ifPresent(found::add));
        found.addAll(invalidValues(parameters));
        return found;
    }

    /** Returns a message if the name has the prefix of the dump parameters but is not one of them. Such a parameter does not prevent dumps. */
    public static Optional<String> unknownName(String name) {
        return name.startsWith(PREFIX) && !name.equals(DIRECTORY) && !DEFAULTS.containsKey(name)
                ? Optional.of("unknown dump parameter " + name + ": expected " + DIRECTORY + " or one of "
                        + DEFAULTS.keySet().stream().sorted().toList())
                : Optional.empty();
    }

    private static List<String> invalidValues(Map<String, String> parameters) {
        List<String> found = new ArrayList<>();
        String directory = parameters.getOrDefault(DIRECTORY, "/");
        if (!directory.startsWith("/")) {
            found.add("invalid value \"" + directory + "\" for " + DIRECTORY + ": expected an absolute path");
        }
        for (String name : List.of(DAILY, WEEKLY, MONTHLY)) {
            if (!value(parameters, name).matches("[0-9]{1,4}")) {
                found.add("invalid value \"" + value(parameters, name) + "\" for " + name
                        + ": expected an integer from 0 to 9999");
            }
        }
        try {
            var _ = CronSchedule.parse(value(parameters, TIMES));
        } catch (IllegalArgumentException wrong) {
            found.add(TIMES + ": " + wrong.getMessage());
        }
        return found;
    }

    /**
     * Returns true if a dump is due. The first dump is due immediately.
     *
     * @param last the start time of the newest dump
     */
    public boolean isDue(Optional<Instant> last, Instant now, ZoneId zone) {
        return last.isEmpty()
                || times.lastUntil(now, zone).filter(last.get()::isBefore).isPresent();
    }

    /**
     * Returns true if a dump has been due for longer than the grace period.
     *
     * @param watchedSince the time since which a dump has been due, used if no dump is known
     */
    public boolean isOverdue(Optional<Instant> last, Instant watchedSince, Instant now, ZoneId zone) {
        return last.isPresent()
                ? isDue(last, now.minus(GRACE), zone)
                : watchedSince.plus(GRACE).isBefore(now);
    }

    /** Returns the dumps that may be deleted. The newest dump is always kept, regardless of its age. */
    public List<LocalDateTime> surplus(List<LocalDateTime> dumps) {
        List<LocalDateTime> newestFirst =
                dumps.stream().sorted(Comparator.reverseOrder()).toList();
        Set<LocalDateTime> kept = new HashSet<>(newestFirst.subList(0, Math.min(1, newestFirst.size())));
        kept.addAll(firstOfEach(newestFirst, LocalDateTime::toLocalDate, daily));
        kept.addAll(firstOfEach(
                newestFirst,
                time -> time.get(IsoFields.WEEK_BASED_YEAR) + "-" + time.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR),
                weekly));
        kept.addAll(firstOfEach(newestFirst, YearMonth::from, monthly));
        return dumps.stream().filter(Predicate.not(kept::contains)).toList();
    }

    private static List<LocalDateTime> firstOfEach(
            List<LocalDateTime> dumps, Function<LocalDateTime, Object> span, int count) {
        Set<Object> spans = new HashSet<>();
        return dumps.stream()
                .filter(time -> spans.size() < count && spans.add(span.apply(time)))
                .toList();
    }
}

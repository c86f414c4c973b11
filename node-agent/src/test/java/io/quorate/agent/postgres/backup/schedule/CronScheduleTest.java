package io.quorate.agent.postgres.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("lengthy")
class CronScheduleTest {
    private static final Instant NOW = Instant.parse("2027-06-17T12:00:00Z");

    /** States the meaning of an expression without using the parser. */
    private record Schedule(String text, boolean isHourly, Predicate<LocalDateTime> matches) {}

    private static final List<Schedule> SCHEDULES = List.of(
            new Schedule("0 0 * * *", false, t -> at(t, 0, 0)),
            new Schedule("0 1 * * 7", false, t -> at(t, 1, 0) && t.getDayOfWeek() == DayOfWeek.SUNDAY),
            new Schedule("15 2 * * *", false, t -> at(t, 2, 15)),
            new Schedule("30 1,23 * * *", false, t -> at(t, 1, 30) || at(t, 23, 30)),
            new Schedule("0 */2 * * *", false, t -> t.getMinute() == 0 && t.getHour() % 2 == 0),
            new Schedule("*/20 * * * *", true, t -> t.getMinute() % 20 == 0),
            new Schedule(
                    "0 2 * * SUN-thu",
                    false,
                    t -> at(t, 2, 0) && t.getDayOfWeek() != DayOfWeek.FRIDAY && t.getDayOfWeek() != DayOfWeek.SATURDAY),
            new Schedule(
                    "0 1 */2 * 0",
                    false,
                    t -> at(t, 1, 0) && t.getDayOfMonth() % 2 == 1 && t.getDayOfWeek() == DayOfWeek.SUNDAY),
            new Schedule(
                    "0 2 1-10 * fri-sun",
                    false,
                    t -> at(t, 2, 0)
                            && (t.getDayOfMonth() <= 10 || t.getDayOfWeek().getValue() >= 5)));

    private static boolean at(LocalDateTime time, int hour, int minute) {
        return time.getHour() == hour && time.getMinute() == minute;
    }

    /** The oracle works like the cron daemon: it wakes each minute, catches up on skipped local times and ignores repeated ones. */
    @Tag("slow")
    @ParameterizedTest
    @CsvSource({
        "Europe/London, 2027",
        "Europe/Berlin, 2027",
        "America/New_York, 2027",
        "America/Havana, 2027",
        "America/Santiago, 2027",
        "Australia/Lord_Howe, 2027",
        "Antarctica/Troll, 2027",
        "America/St_Johns, 2010",
        "Pacific/Apia, 2011"
    })
    void agrees_with_a_simulated_cron_daemon_around_each_change_of_the_clock(ZoneId zone, int year) {
        Instant change = LocalDateTime.of(year, 1, 1, 0, 0).toInstant(ZoneOffset.UTC);
        for (int count = 0; count < (zone.getId().equals("Pacific/Apia") ? 3 : 2); count++) {
            change = zone.getRules().nextTransition(change).getInstant();
            for (Schedule schedule : SCHEDULES) {
                compare(schedule, zone, change);
            }
        }
    }

    private static void compare(Schedule schedule, ZoneId zone, Instant change) {
        CronSchedule timetable = CronSchedule.parse(schedule.text());
        Instant start = change.minus(Duration.ofDays(22));
        LocalDateTime reached = LocalDateTime.ofInstant(start, zone);
        Optional<Instant> last = Optional.empty();
        for (Instant now = start; now.isBefore(change.plus(Duration.ofDays(2))); now = now.plusSeconds(60)) {
            LocalDateTime local = LocalDateTime.ofInstant(now, zone);
            boolean runs = schedule.isHourly() && schedule.matches().test(local);
            while (reached.isBefore(local)) {
                reached = reached.plusMinutes(1);
                runs |= schedule.matches().test(reached);
            }
            if (now.isAfter(change.minus(Duration.ofDays(1))) && (runs || local.getMinute() == 45)) {
                assertThat(timetable.lastUntil(now.minusSeconds(1), zone))
                        .as("%s before %s", schedule.text(), now)
                        .isEqualTo(last);
                assertThat(timetable.lastUntil(now, zone))
                        .as("%s at %s", schedule.text(), now)
                        .isEqualTo(runs ? Optional.of(now) : last);
            }
            last = runs ? Optional.of(now) : last;
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            0 0 29 feb *;     2024-02-29T00:00:00Z
            0 0 29 2 */7;     2004-02-29T00:00:00Z
            0 0 30 2 mon;     2027-02-22T00:00:00Z
            5/20 +3 * * *;    2027-06-17T03:45:00Z
            /25 3 * * *;      2027-06-17T03:50:00Z
            0|30 1|4 * * *;   2027-06-17T04:30:00Z
            0 1 * * sun-sun;  2027-06-13T01:00:00Z
            0 1 * * 1-5/tue;  2027-06-16T01:00:00Z
            0 1-9/7- * * *;   2027-06-17T08:00:00Z
            0 0000000001 * * *; 2027-06-17T01:00:00Z
            """)
    void rare_dates_and_the_forms_of_earlier_versions_are_understood(String text, Instant last) {
        assertThat(CronSchedule.parse(text).lastUntil(NOW, ZoneOffset.UTC)).contains(last);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "60 * * * *",
                "* * 0 * *",
                "* * * * 8",
                "*/0 * * * *",
                "5-1 * * * *",
                "1,,2 * * * *",
                "* * * sun *"
            })
    void an_invalid_field_is_named(String text) {
        assertThatThrownBy(() -> CronSchedule.parse(text)).hasMessageContainingAll(text, "invalid value", "expected");
    }

    @Test
    void a_schedule_that_is_never_due_is_refused_unless_it_is_stored_already() {
        Map<String, String> never = Map.of("dump.times", "0 0 30 2 *", "backup.full", "0 0 31 4,6 */2");

        assertThat(CronSchedule.neverDue(Map.of(), never))
                .hasSize(2)
                .allMatch(refusal -> refusal.contains("never be due"));
        assertThat(CronSchedule.neverDue(never, never)).isEmpty();
        assertThat(CronSchedule.neverDue(never, Map.of("dump.times", "0 0 29 2 *")))
                .isEmpty();
        assertThat(CronSchedule.parse("0 0 30 2 *").lastUntil(NOW, ZoneOffset.UTC))
                .isEmpty();
    }

    @Test
    void any_text_is_a_schedule_or_is_refused_with_a_message() {
        List<String> tokens =
                List.of("*", "1", "7", "0", "31", "99999999999", "-", "/", ",", "|", "+", "sun", "feb", "\u00e4");
        Random random = new Random(1);
        for (int i = 0; i < 5000; i++) {
            String field = random.ints(1 + random.nextInt(5), 0, tokens.size())
                    .mapToObj(tokens::get)
                    .collect(Collectors.joining());
            int position = random.nextInt(5);
            String text = IntStream.range(0, 5)
                    .mapToObj(each -> each == position ? field : "1")
                    .collect(Collectors.joining(" "));
            try {
                assertThat(CronSchedule.parse(text).lastUntil(NOW, ZoneOffset.UTC))
                        .as(text)
                        .isPresent();
            } catch (IllegalArgumentException e) {
                assertThat(e).hasMessageContainingAll(text, "invalid value");
            }
        }
    }
}

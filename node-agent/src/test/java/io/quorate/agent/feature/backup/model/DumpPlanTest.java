package io.quorate.agent.feature.backup.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.backup.schedule.CronSchedule;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DumpPlanTest {
    private static DumpPlan plan(String daily, String weekly, String monthly) {
        return DumpPlan.of(Map.of(
                        "dump.directory", "/srv/dumps",
                        "dump.keep_daily", daily,
                        "dump.keep_weekly", weekly,
                        "dump.keep_monthly", monthly))
                .orElseThrow();
    }

    /** Returns one dump time per night, starting on Thursday, 1 January 2026. */
    private static List<LocalDateTime> nights(int count) {
        List<LocalDateTime> all = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            all.add(LocalDateTime.of(2026, 1, 1, 2, 0).plusDays(i));
        }
        return all;
    }

    private static List<LocalDateTime> kept(DumpPlan plan, List<LocalDateTime> dumps) {
        List<LocalDateTime> kept = new ArrayList<>(dumps);
        kept.removeAll(plan.surplus(dumps));
        return kept;
    }

    @Test
    void one_of_each_of_the_last_days_weeks_and_months_is_kept() {
        assertThat(kept(plan("3", "3", "3"), nights(90)))
                .extracting(LocalDateTime::toLocalDate)
                .map(Object::toString)
                // The 31st of March is a Tuesday.
                .containsExactly("2026-01-31", "2026-02-28", "2026-03-22", "2026-03-29", "2026-03-30", "2026-03-31");
    }

    @Test
    void the_newest_dump_is_never_removed() {
        List<LocalDateTime> dumps = nights(5);
        assertThat(kept(plan("0", "0", "0"), dumps)).containsExactly(dumps.get(4));
        assertThat(plan("0", "0", "0").surplus(List.of())).isEmpty();
    }

    @Test
    void a_dump_is_due_immediately_and_then_on_schedule() {
        DumpPlan plan = plan("7", "4", "12");
        Instant noon = Instant.parse("2026-12-23T12:00:00Z");
        assertThat(plan.isDue(Optional.empty(), noon, ZoneOffset.UTC)).isTrue();
        assertThat(plan.isDue(Optional.of(Instant.parse("2026-12-23T01:59:00Z")), noon, ZoneOffset.UTC))
                .isTrue();
        assertThat(plan.isDue(Optional.of(Instant.parse("2026-12-23T02:00:00Z")), noon, ZoneOffset.UTC))
                .isFalse();
    }

    @Test
    void only_the_directory_is_required_and_invalid_settings_are_reported() {
        assertThat(DumpPlan.of(Map.of("dump.directory", "/srv/dumps")))
                .hasValueSatisfying(usual -> assertThat(usual.daily()).isEqualTo(7));
        assertThat(DumpPlan.of(Map.of("work_mem", "4MB"))).isEmpty();
        assertThat(DumpPlan.errors(Map.of(
                        "dump.directory", "srv", "dump.keep_daily", "-1", "dump.times", "daily", "dump.keep", "3")))
                .hasSize(4)
                .anyMatch(error -> error.startsWith("unknown dump parameter dump.keep:"))
                .anyMatch(error -> error.startsWith("dump.times: invalid schedule 'daily'"));
    }

    @Test
    void a_dump_is_overdue_six_hours_after_its_time_also_if_none_is_known() {
        DumpPlan nightly = new DumpPlan("/srv/dumps", CronSchedule.parse("0 2 * * *"), 7, 4, 12);
        Instant due = Instant.parse("2026-12-23T02:00:00Z");
        for (Optional<Instant> last : List.of(Optional.of(due.minusSeconds(86400)), Optional.<Instant>empty())) {
            assertThat(nightly.isOverdue(last, due, Instant.parse("2026-12-23T07:59:00Z"), ZoneOffset.UTC))
                    .isFalse();
            assertThat(nightly.isOverdue(last, due, Instant.parse("2026-12-23T08:01:00Z"), ZoneOffset.UTC))
                    .isTrue();
        }
        assertThat(nightly.isOverdue(
                        Optional.of(due), Instant.EPOCH, Instant.parse("2026-12-24T07:00:00Z"), ZoneOffset.UTC))
                .isFalse();
    }
}

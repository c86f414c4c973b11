package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.RepositoryReport;
import io.quorate.agent.feature.backup.model.ArchiveGap;
import io.quorate.agent.feature.backup.model.RepositoryContents;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.backup.model.RepositoryHealth.Detected;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RepositoryFindingsTest {
    private static final Instant NOW = Instant.parse("2026-12-20T12:00:00Z");
    private static final String LABEL = "20261220-010000F";
    private static final String SEGMENT = "000000020000000000000007";

    private static RepositoryContents contents(Instant... ends) {
        return new RepositoryContents(
                List.of(ends).stream()
                        .map(end -> new StoredBackup(LABEL, "full", 7, false, end, end, Optional.empty(), 1, 1, false))
                        .toList(),
                7,
                Optional.of(SEGMENT));
    }

    private static RepositoryHealth health(RepositoryContents contents, List<Detected<ArchiveGap>> gaps) {
        return new RepositoryHealth(
                contents,
                Optional.empty(),
                List.of(),
                gaps,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false);
    }

    private static RepositoryFindings withGap(Optional<Instant> nextBackup, Instant detected, Instant verified) {
        ArchiveGap gap = new ArchiveGap(SEGMENT, SEGMENT, Optional.of(NOW.minusSeconds(900)), nextBackup);
        return RepositoryFindings.of(
                health(contents(NOW), List.of(new Detected<>(gap, detected))), Optional.of(verified), false, NOW);
    }

    @Test
    void a_gap_is_an_alarm_until_a_later_backup_has_been_verified() {
        Optional<Instant> next = Optional.of(NOW.minusSeconds(300));
        assertThat(withGap(Optional.empty(), NOW.minusSeconds(600), NOW)
                        .alarms()
                        .get(BackupAlarm.ARCHIVE_GAP))
                .contains(SEGMENT, "from about 2026-12-20T11:45:00Z until the end of the next backup");
        assertThat(withGap(next, NOW.minusSeconds(600), NOW.minusSeconds(400)).alarms())
                .containsOnlyKeys(BackupAlarm.PAST_ARCHIVE_GAP);
        assertThat(withGap(next, NOW, NOW.minusSeconds(100)).alarms())
                .as("the WAL was removed after the verification")
                .containsOnlyKeys(BackupAlarm.PAST_ARCHIVE_GAP);

        RepositoryFindings verified = withGap(next, NOW.minusSeconds(600), NOW);
        assertThat(verified.alarms()).isEmpty();
        assertThat(verified.notes()).singleElement().asString().contains(SEGMENT);
    }

    @Test
    void a_backup_from_the_future_does_not_stop_the_schedule() {
        RepositoryHealth health = health(contents(NOW.plusSeconds(86_400)), List.of());
        BackupPlan plan = BackupPlan.of(Map.of("backup.stanza", "shop")).orElseThrow();

        assertThat(RepositoryFindings.of(health, Optional.empty(), false, NOW).alarms())
                .containsOnlyKeys(BackupAlarm.BACKUP_IN_FUTURE);
        assertThat(health.dueBackup(plan, NOW, ZoneOffset.UTC)).contains("full");
    }

    @Test
    void a_repository_without_backups_is_an_alarm_when_the_first_one_fails() {
        RepositoryHealth empty = health(contents(), List.of());

        assertThat(RepositoryFindings.of(empty, Optional.empty(), false, NOW).alarms())
                .isEmpty();
        assertThat(RepositoryFindings.of(empty, Optional.empty(), true, NOW).alarms())
                .containsOnlyKeys(BackupAlarm.BACKUP_MISSING);
    }

    private static Optional<String> difference(String label, String segment) {
        RepositoryReport primary = new RepositoryReport(
                Optional.of("id"), Optional.of(label), Optional.of(segment), Optional.empty(), Optional.empty(), false);
        return RepositoryFindings.difference(contents(NOW), primary, Optional.of(7L));
    }

    @Test
    void a_standby_must_see_at_least_what_the_primary_saw() {
        assertThat(difference(LABEL, SEGMENT)).isEmpty();
        assertThat(difference("20261213-010000F", "000000010000000000000009")).isEmpty();
        assertThat(difference(LABEL + "_20261220-020000I", SEGMENT))
                .get()
                .asString()
                .contains("020000I");
        assertThat(difference(LABEL, "000000020000000000000008"))
                .get()
                .asString()
                .contains("WAL segment");
    }
}

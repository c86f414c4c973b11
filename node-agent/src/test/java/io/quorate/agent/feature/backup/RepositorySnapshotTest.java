package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RepositorySnapshotTest {
    /** The start of the backup, on a Sunday. */
    private static final Instant MADE = Instant.parse("2026-12-20T01:00:01Z");

    private static final Optional<Instant> VERIFIED = Optional.of(Instant.parse("2026-12-20T04:10:00Z"));

    private static RepositorySnapshot snapshot(long free) {
        BackupPlan plan = BackupPlan.of(
                        Map.of("backup.stanza", "shop", "backup.incremental", "0 1 * * *", "backup.proof", "0 4 * * 0"))
                .orElseThrow();
        StoredBackup full =
                new StoredBackup("F", "full", 7, false, MADE, MADE.plusSeconds(600), Optional.empty(), 900, 100, false);
        return new RepositorySnapshot(plan, List.of(full), Optional.of(free));
    }

    private static Set<BackupAlarm> alarms(long free, Optional<Instant> verified, String now) {
        return snapshot(free)
                .alarms(verified, Instant.parse(now), ZoneOffset.UTC)
                .keySet();
    }

    @Test
    void backup_is_overdue_after_its_scheduled_time_and_a_grace_period() {
        assertThat(alarms(100, VERIFIED, "2026-12-21T02:19:00Z")).isEmpty();
        assertThat(alarms(100, VERIFIED, "2026-12-21T02:21:00Z")).containsExactly(BackupAlarm.BACKUP_OVERDUE);
    }

    @Test
    void verification_is_overdue_a_day_after_its_scheduled_time() {
        assertThat(alarms(100, Optional.empty(), "2026-12-21T03:59:00Z")).doesNotContain(BackupAlarm.PROOF_OVERDUE);
        assertThat(alarms(100, Optional.empty(), "2026-12-21T04:01:00Z")).contains(BackupAlarm.PROOF_OVERDUE);
        assertThat(alarms(100, VERIFIED, "2026-12-21T04:01:00Z")).doesNotContain(BackupAlarm.PROOF_OVERDUE);
    }

    @Test
    void a_repository_is_full_when_another_full_backup_would_not_fit() {
        assertThat(alarms(99, VERIFIED, "2026-12-20T12:00:00Z")).containsExactly(BackupAlarm.REPOSITORY_FULL);
    }

    @Test
    void a_damaged_backup_is_not_the_last_backup() {
        RepositorySnapshot intact = snapshot(100);
        StoredBackup damaged = intact.present().get(0).damaged();

        assertThat(intact.newest()).contains(MADE.plusSeconds(600));
        assertThat(new RepositorySnapshot(intact.plan(), List.of(damaged), Optional.empty()).newest())
                .isEmpty();
    }
}

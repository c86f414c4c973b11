package io.quorate.agent.backup.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.backup.schedule.Timetable;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BackupPlanTest {
    /** A Wednesday. */
    private static final Instant NOW = Instant.parse("2026-12-23T10:00:00Z");

    private static final Map<String, String> WEEKLY = Map.of(
            "backup.stanza",
            "shop",
            "backup.full",
            "0 1 * * 0",
            "backup.incremental",
            "0 1 * * 1-6",
            "work_mem",
            "4MB");

    private static BackupPlan plan() {
        return BackupPlan.of(WEEKLY).orElseThrow();
    }

    private static StoredBackup backup(String type, String start) {
        Instant time = Instant.parse(start);
        return new StoredBackup(
                type + start, type, 7, false, time, time.plusSeconds(60), Optional.empty(), 100, 10, false);
    }

    private static StoredBackup former() {
        return new StoredBackup("former", "full", 6, true, NOW, NOW, Optional.empty(), 100, 10, false);
    }

    private static Optional<String> due(StoredBackup... present) {
        return plan().due(List.of(present), NOW, ZoneOffset.UTC);
    }

    @Test
    void without_a_stanza_there_are_no_backups() {
        assertThat(BackupPlan.of(Map.of("work_mem", "4MB"))).isEmpty();
        assertThat(BackupPlan.mistakes(Map.of("backup.keep", "3")))
                .singleElement()
                .asString()
                .startsWith("backup.stanza is missing");
    }

    @Test
    void the_first_one_is_due_at_once_and_full() {
        assertThat(due()).contains("full");
        assertThat(due(backup("incr", "2026-12-23T01:00:01Z"))).contains("full");
    }

    @Test
    void what_the_times_name_is_due_until_it_was_made() {
        assertThat(due(backup("full", "2026-12-20T01:00:01Z"), backup("incr", "2026-12-23T01:00:01Z")))
                .isEmpty();
        assertThat(due(backup("full", "2026-12-20T01:00:01Z"), backup("incr", "2026-12-22T01:00:01Z")))
                .contains("incr");
        assertThat(due(backup("full", "2026-12-13T01:00:01Z"), backup("incr", "2026-12-23T01:00:01Z")))
                .contains("full");
    }

    @Test
    void a_time_is_one_of_this_hosts_clock() {
        Optional<Instant> last = Timetable.parse("30 2 * * *").lastUntil(NOW, ZoneId.of("Europe/Berlin"));
        assertThat(last).contains(Instant.parse("2026-12-23T01:30:00Z"));
        assertThat(Timetable.parse("0 10 * * *").lastUntil(NOW, ZoneOffset.UTC)).contains(NOW);
    }

    @Test
    void a_proof_is_due_when_there_has_been_none() {
        BackupPlan proving = BackupPlan.of(Map.of("backup.stanza", "shop", "backup.proof", "0 4 * * 0"))
                .orElseThrow();
        assertThat(proving.isProofDue(Optional.empty(), NOW, ZoneOffset.UTC)).isTrue();
        assertThat(proving.isProofDue(Optional.of(NOW), NOW, ZoneOffset.UTC)).isFalse();
        assertThat(plan().isProofDue(Optional.empty(), NOW, ZoneOffset.UTC)).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "backup.stanza|--all|letters",
                "backup.repository|srv/backup|an absolute path",
                "backup.keep|0|a number from 1 to 9999",
                "backup.full|at night|the five fields of crontab",
                "backup.full|0 25 * * *|the five fields of crontab",
                "backup.proof|0 0 4 * * 0|the five fields of crontab",
                "backup.typo|1|expected one of"
            })
    void a_mistake_is_named_with_its_value_and_what_is_allowed(String name, String value, String allowed) {
        Map<String, String> wrong =
                name.equals("backup.stanza") ? Map.of(name, value) : Map.of("backup.stanza", "shop", name, value);
        assertThat(BackupPlan.mistakes(wrong)).singleElement().asString().contains(name, allowed);
        assertThatThrownBy(() -> BackupPlan.of(wrong)).hasMessageContaining(allowed);
    }

    @Test
    void backups_that_somebody_else_has_made_go_only_when_that_is_said() {
        BackupPlan usual = BackupPlan.of(Map.of("backup.stanza", "shop", "backup.repository", "/srv"))
                .orElseThrow();
        assertThat(usual.kept(true)).contains(2);
        assertThat(usual.kept(false)).isEmpty();
        assertThat(plan().kept(true))
                .as("the pgBackRest configuration file defines the repository and the retention")
                .isEmpty();
        assertThat(BackupPlan.of(Map.of("backup.stanza", "shop", "backup.keep", "5"))
                        .orElseThrow()
                        .kept(false))
                .contains(5);
    }

    @Test
    void backups_of_before_a_restore_stay_until_there_are_enough_new_ones() {
        StoredBackup own = backup("full", "2026-12-20T01:00:00Z");
        assertThat(plan().mayExpire(List.of(own))).isTrue();
        assertThat(plan().mayExpire(List.of(former(), former(), own))).isFalse();
        assertThat(plan().mayExpire(List.of(former(), own, own.damaged()))).isFalse();
        assertThat(plan().mayExpire(List.of(former(), own, own))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "yesterday", "2026-12-21T12:00", "20261220"})
    void what_is_no_state_is_refused(String wish) {
        assertThatThrownBy(() -> RestorePoint.of(plan(), wish))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("expected latest");
    }
}

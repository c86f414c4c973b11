package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FileSettingsTest {
    private static ForeignSetting set(String name, String value) {
        return new ForeignSetting(name, value, "user.conf");
    }

    private static FileSettings byUser(ForeignSetting... settings) {
        return new FileSettings(List.of(), List.of(settings));
    }

    private static List<String> reverted(String name, String value) {
        return new FileSettings(List.of(set(name, value)), List.of())
                .toReset(false).stream().map(ForeignSetting::name).toList();
    }

    @Test
    void only_alter_system_settings_that_would_break_a_guarantee_are_reverted() {
        Map<String, String> refused = Map.of(
                "fsync", "off",
                "full_page_writes", "off",
                "primary_conninfo", "host=x",
                "hot_standby", "off",
                "wal_level", "minimal",
                "synchronous_commit", "local",
                "max_wal_senders", "0",
                "max_replication_slots", "0",
                "Synchronous_Standby_Names", "");
        refused.forEach((name, value) -> assertThat(reverted(name, value)).containsExactly(name));
        Map<String, String> allowed = Map.of(
                "work_mem", "7MB",
                "wal_sender_timeout", "0",
                "cluster_name", "shop",
                "wal_level", "logical",
                "synchronous_commit", "remote_apply",
                "max_wal_senders", "5",
                "recovery_min_apply_delay", "1h",
                "archive_command", "cp %p /x\n");
        allowed.forEach(
                (name, value) -> assertThat(reverted(name, value)).as(name).isEmpty());
    }

    @Test
    void synchronous_standby_names_is_not_reverted_here_on_a_primary() {
        FileSettings settings =
                new FileSettings(List.of(set("synchronous_standby_names", ""), set("fsync", "off")), List.of());

        assertThat(settings.toReset(true)).extracting(ForeignSetting::name).containsExactly("fsync");
        assertThat(settings.toReset(false)).hasSize(2);
    }

    @Test
    void too_weak_values_in_the_users_file_are_overridden_and_reported() {
        FileSettings settings =
                byUser(set("synchronous_commit", "off"), set("wal_level", "minimal"), set("fsync", "off"));

        assertThat(settings.floors()).isEqualTo("synchronous_commit = 'on'\nwal_level = 'replica'\n");
        assertThat(settings.withoutEffect())
                .hasSize(3)
                .anySatisfy(problem -> assertThat(problem)
                        .startsWith("fsync = 'off' (user.conf) has no effect")
                        .contains("synchronous_commit=off in its sessions"));
    }

    @Test
    void a_value_that_another_one_hides_is_reported_without_the_nodes_own_value() {
        FileSettings settings = new FileSettings(
                List.of(set("TimeZone", "secret"), set("jit", "off")),
                List.of(set("work_mem", "secret"), set("jit", "on"), set("jit", "off"), set("huge_pages", "off")),
                Map.of("work_mem", "8MB", "timezone", "UTC", "jit", "off"));

        assertThat(settings.hidden())
                .satisfiesExactly(
                        note -> assertThat(note)
                                .startsWith("work_mem in user.conf has no effect")
                                .contains("'8MB'"),
                        note -> assertThat(note)
                                .contains("timezone = 'UTC' has no effect", "ALTER SYSTEM RESET timezone"))
                .noneMatch(note -> note.contains("secret"));
    }

    @Test
    void only_the_last_value_of_a_name_counts() {
        FileSettings corrected = byUser(set("synchronous_commit", "off"), set("synchronous_commit", "remote_apply"));

        assertThat(corrected.floors()).isEmpty();
        assertThat(corrected.withoutEffect()).isEmpty();
    }

    @Test
    void no_message_contains_a_secret_of_a_parameter() {
        FileSettings settings = new FileSettings(
                AutoConfig.clean("primary_conninfo = 'password=''zq7'' host=db1'\n")
                        .removed(),
                List.of(
                        new ForeignSetting("restore_command", "fetch zq7", "file"),
                        new ForeignSetting("archive_command", "true", "file")),
                Map.of("archive_command", "upload zq7"));

        assertThat(List.of(settings.toReset(false), settings.withoutEffect(), settings.hidden())
                        .toString())
                .contains("primary_conninfo", "restore_command", "archive_command")
                .doesNotContain("zq7");
    }
}

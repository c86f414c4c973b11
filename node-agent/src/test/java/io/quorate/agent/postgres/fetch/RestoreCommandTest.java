package io.quorate.agent.postgres.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.consensus.model.PostgresSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RestoreCommandTest {
    private static final Path DATA = Path.of("/my data");

    @Test
    void the_placeholders_are_expanded_as_postgresql_does_and_no_file_may_be_removed() {
        RestoreCommand command = RestoreCommand.of(
                        Map.of(RestoreCommand.PARAMETER, "get $A/%f \"%p\" %r %%f %x", "backup.stanza", "s"))
                .orElseThrow();

        assertThat(command.arguments(DATA, "NAME", "pg_wal/t"))
                .containsExactly("/bin/sh", "-c", "get $A/NAME \"pg_wal/t\" 000000000000000000000000 %f %x");
        assertThat(command.meansMissing(125)).isTrue();
        assertThat(command.meansMissing(127)).isFalse();
    }

    @Test
    void the_repository_is_read_without_a_shell_and_its_errors_are_not_missing_segments() {
        RestoreCommand command = RestoreCommand.of(Map.of("backup.stanza", "s", "backup.repository", "/a b/%f"))
                .orElseThrow();

        assertThat(command.arguments(DATA, "NAME", "pg_wal/t"))
                .startsWith("pgbackrest", "archive-get", "--stanza=s", "--repo1-path=/a b/%f")
                .endsWith("NAME", "/my data/pg_wal/t");
        assertThat(command.meansMissing(1)).isTrue();
        assertThat(command.meansMissing(103)).isFalse();
    }

    @Test
    void a_plain_restore_command_is_not_used_and_off_disables_the_repository() {
        Map<String, String> off = Map.of(RestoreCommand.PARAMETER, "OFF", "backup.stanza", "s");

        assertThat(RestoreCommand.of(Map.of("restore_command", "cp /a/%f %p"))).isEmpty();
        assertThat(RestoreCommand.of(off)).isEmpty();
        assertThat(RestoreCommand.error(off)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "on", "cp /a/%f", "cp /a/%%f %p"})
    void a_command_without_both_placeholders_is_refused(String value) {
        PostgresSettings settings = new PostgresSettings(Map.of(RestoreCommand.PARAMETER, value), List.of(), List.of());

        assertThat(NodeSettings.refusals(settings, 2))
                .singleElement()
                .asString()
                .contains('"' + value.replaceFirst(" .*", " (hidden)") + '"', "standby.restore_command", "%f and %p");
    }
}

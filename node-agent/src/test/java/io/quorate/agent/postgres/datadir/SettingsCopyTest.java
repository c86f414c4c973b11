package io.quorate.agent.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SettingsCopyTest {
    @TempDir
    Path directory;

    @Test
    void what_was_written_is_read_again() throws IOException {
        PostgresSettings settings = new PostgresSettings(
                        Map.of("archive_command", "cp '%p' \\b\u00fc/%f", "my.list", ""),
                        List.of("local all all peer", "hostssl all \"the staff\" all md5", "host all all all reject"),
                        List.of("staff /^(.*)@example\\.com$ \\1"))
                .withSlots(List.of(new PermanentSlot("barman", "", ""), new PermanentSlot("cdc", "a:b", "pgoutput")));
        Path file = directory.resolve("settings");
        assertThat(SettingsCopy.read(file)).isEmpty();

        Files.writeString(file, SettingsCopy.text(settings));

        assertThat(SettingsCopy.read(file)).contains(settings);
    }

    @Test
    void a_parse_error_names_the_file_and_the_line() throws IOException {
        Path file = Files.writeString(directory.resolve("settings"), "!\n");

        assertThatThrownBy(() -> SettingsCopy.read(file))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(file.toString())
                .hasMessageContaining("'!'");
    }
}

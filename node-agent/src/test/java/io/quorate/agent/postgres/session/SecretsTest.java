package io.quorate.agent.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecretsTest {
    @TempDir
    Path directory;

    @Test
    void the_password_file_escapes_its_separators() throws Exception {
        Files.writeString(directory.resolve("replication.password"), "a:b\\c\n");

        assertThat(new Secrets(directory).passFile()).isEqualTo("*:*:*:quorate_replication:a\\:b\\\\c\n");
    }

    @Test
    void a_password_is_the_same_in_each_encoding_that_an_editor_saves_it_in() throws Exception {
        Path file = directory.resolve("replication.password");
        for (String raw : List.of("B\u00fcro\r\n", RawText.of("B\u00fcro"), RawText.of("\uFEFFB\u00fcro\n"))) {
            Files.write(file, RawText.bytes(raw));

            assertThat(new Secrets(directory).replicationPassword()).isEqualTo("B\u00fcro");
        }
        Files.write(file, "B\u00fcro".getBytes(StandardCharsets.UTF_16));
        assertThatThrownBy(new Secrets(directory)::replicationPassword).hasMessageContaining("UTF-8");
    }

    @Test
    void a_missing_or_blank_password_is_named_by_its_file_only() throws IOException {
        Secrets secrets = new Secrets(directory);
        assertThatThrownBy(secrets::replicationPassword).hasMessageContaining("replication.password");

        Files.writeString(directory.resolve("application.password"), " \n");
        assertThatThrownBy(secrets::applicationPassword).hasMessageContaining("exactly one non-blank line");
        Files.writeString(directory.resolve("application.password"), "first\nsecond\n");
        assertThatThrownBy(secrets::applicationPassword)
                .hasMessageContaining("exactly one non-blank line")
                .hasMessageNotContaining("second");
    }
}

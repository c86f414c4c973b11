package io.quorate.agent.feature.adoption.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.config.ConfigException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ImportSourceTest {
    @TempDir
    Path directory;

    @Test
    void files_of_windows_and_old_editors_are_read() throws Exception {
        Path file = directory.resolve("a.yml");
        Files.write(file, "\uFEFFname: a\r\n".getBytes(StandardCharsets.UTF_8));
        assertThat(ImportSource.read(file).text()).isEqualTo("name: a\r\n");

        Files.write(file, "# B\u00fcro\nname: a\n".getBytes(StandardCharsets.ISO_8859_1));
        assertThat(ImportSource.read(file).text()).endsWith("name: a\n");

        Files.write(file, "# a\nname: B\u00fcro\n".getBytes(StandardCharsets.ISO_8859_1));
        assertThatThrownBy(() -> ImportSource.read(file)).hasMessageContaining("a.yml:2: the line is not valid UTF-8");
    }

    @Test
    void an_oversized_file_a_directory_and_a_missing_file_are_refused() {
        assertThatThrownBy(() -> ImportSource.read(Path.of("/dev/zero")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("is larger than 1048576 bytes");
        assertThatThrownBy(() -> ImportSource.read(directory)).hasMessageContaining("is a directory");
        assertThatThrownBy(() -> ImportSource.read(directory.resolve("b"))).hasMessageContaining("does not exist");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a=b", "# c: d\n\na = 'b: c'", "a 'b'", "a /b", "node_id 1"})
    void assignments_are_distinguished_from_yaml(String text) {
        assertThat(new ImportSource("F", text).isAssignments()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a: b=c", "", "---\na: b", "{a: b}", "a:\n  b=c", "a : b", "'a b': c"})
    void yaml_is_no_assignment(String text) {
        assertThat(new ImportSource("F", text).isAssignments()).isFalse();
    }
}

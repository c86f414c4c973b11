package io.quorate.agent.adoption.importer;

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

class ForeignTextTest {
    @TempDir
    Path directory;

    @Test
    void files_of_windows_and_old_editors_are_read() throws Exception {
        Path file = directory.resolve("a.yml");
        Files.write(file, "\uFEFFname: a\r\n".getBytes(StandardCharsets.UTF_8));
        assertThat(ForeignText.read(file).text()).isEqualTo("name: a\r\n");

        Files.write(file, "# B\u00fcro\nname: a\n".getBytes(StandardCharsets.ISO_8859_1));
        assertThat(ForeignText.read(file).text()).endsWith("name: a\n");

        Files.write(file, "# a\nname: B\u00fcro\n".getBytes(StandardCharsets.ISO_8859_1));
        assertThatThrownBy(() -> ForeignText.read(file)).hasMessageContaining("a.yml:2: is not text in UTF-8");
    }

    @Test
    void what_cannot_be_such_a_file_is_refused() {
        assertThatThrownBy(() -> ForeignText.read(Path.of("/dev/zero")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("is longer than 1048576 bytes");
        assertThatThrownBy(() -> ForeignText.read(directory)).hasMessageContaining("is a directory");
        assertThatThrownBy(() -> ForeignText.read(directory.resolve("b"))).hasMessageContaining("does not exist");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a=b", "# c: d\n\na = 'b: c'", "a 'b'", "a /b", "node_id 1"})
    void assignments_are_told_from_yaml(String text) {
        assertThat(new ForeignText("F", text).isAssignments()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a: b=c", "", "---\na: b", "{a: b}", "a:\n  b=c", "a : b", "'a b': c"})
    void yaml_is_no_assignment(String text) {
        assertThat(new ForeignText("F", text).isAssignments()).isFalse();
    }
}

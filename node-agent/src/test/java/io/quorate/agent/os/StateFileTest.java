package io.quorate.agent.os;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateFileTest {
    @Test
    void a_missing_file_is_empty_under_every_policy(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("state");

        assertThat(StateFile.failIfDamaged(file, UTF_8, Integer::valueOf)).isEmpty();
        assertThat(StateFile.ignoreIfDamaged(file, UTF_8, StateFileTest::number))
                .isEmpty();
        assertThat(StateFile.skipDamagedLines(file, UTF_8, StateFileTest::number))
                .isEmpty();
    }

    @Test
    void an_intact_file_is_parsed_under_every_policy(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("state"), "7");

        assertThat(StateFile.failIfDamaged(file, UTF_8, Integer::valueOf)).contains(7);
        assertThat(StateFile.ignoreIfDamaged(file, UTF_8, StateFileTest::number))
                .contains(7);
        assertThat(StateFile.skipDamagedLines(file, UTF_8, StateFileTest::number))
                .containsExactly(7);
    }

    @Test
    void the_policy_decides_the_result_for_a_damaged_file(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("state"), "1\ngarbage\n\n3\n");

        assertThatThrownBy(() -> StateFile.failIfDamaged(file, UTF_8, Integer::valueOf))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll(file.toString(), "garbage");
        assertThat(StateFile.ignoreIfDamaged(file, UTF_8, StateFileTest::number))
                .isEmpty();
        assertThat(StateFile.skipDamagedLines(file, UTF_8, StateFileTest::number))
                .containsExactly(1, 3);
    }

    @Test
    void invalid_bytes_are_damage_and_not_a_read_error(@TempDir Path directory) throws IOException {
        Path file = Files.write(directory.resolve("state"), new byte[] {(byte) 0xff});

        assertThatThrownBy(() -> StateFile.failIfDamaged(file, UTF_8, text -> text))
                .isInstanceOf(DamagedFileException.class);
        assertThat(StateFile.ignoreIfDamaged(file, UTF_8, StateFileTest::number))
                .isEmpty();
    }

    @Test
    void a_read_error_is_not_treated_as_damage(@TempDir Path directory) {
        assertThatThrownBy(() -> StateFile.ignoreIfDamaged(directory, UTF_8, StateFileTest::number))
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> StateFile.skipDamagedLines(directory, UTF_8, StateFileTest::number))
                .isInstanceOf(IOException.class);
    }

    /** A loop of symbolic links makes the lookup fail even for root. */
    @Test
    void a_file_that_cannot_be_looked_up_is_not_treated_as_missing(@TempDir Path directory) throws IOException {
        Path file = Files.createSymbolicLink(directory.resolve("state"), Path.of("state"));

        assertThatThrownBy(() -> StateFile.ignoreIfDamaged(file, UTF_8, StateFileTest::number))
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> StateFile.skipDamagedLines(file, UTF_8, StateFileTest::number))
                .isInstanceOf(IOException.class);
    }

    private static Optional<Integer> number(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(Integer.valueOf(text));
    }
}

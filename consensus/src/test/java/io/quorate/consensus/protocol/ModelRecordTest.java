package io.quorate.consensus.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a TLC run can be skipped. The tests that change files use a copy of the real model. */
class ModelRecordTest {
    @TempDir
    Path folder;

    private ModelRecord copy = ProtocolModelIT.RECORD;

    @BeforeEach
    void a_verdict_is_recorded() throws IOException {
        ModelRecord real = ProtocolModelIT.RECORD;
        Path checker = folder.resolve("tlc.jar");
        Files.copy(real.checker(), checker);
        copy = new ModelRecord(
                copied(real.model(), folder.resolve("model")),
                copied(real.testSources(), folder.resolve("judges")),
                checker);
        copy.write(copy.inputs(), Map.of("Small.cfg", "holds"));
    }

    /** An outdated record would make every build run TLC, which takes several minutes. */
    @Test
    void the_committed_verdict_is_current() throws IOException {
        assertThat(ProtocolModelIT.RECORD.isCurrent())
                .as("verdict.txt matches its inputs; consensus/model/README.md says how to regenerate it")
                .isTrue();
    }

    @Test
    void the_same_inputs_need_no_second_run_in_any_directory() throws IOException {
        assertThat(copy.isCurrent()).isTrue();
        assertThat(copy.inputs()).isEqualTo(ProtocolModelIT.RECORD.inputs());
    }

    @Test
    void changing_one_byte_of_any_input_requires_a_new_run() throws IOException {
        List<Path> inputs = inputs();
        assertThat(inputs.stream().map(file -> folder.relativize(file).toString()))
                .contains(
                        "model/Quorate.tla",
                        "model/Small.cfg",
                        "model/broken/no-fence.cfg",
                        "model/traces/no-fence.txt",
                        "judges/ProtocolModelIT.java",
                        "tlc.jar");
        for (Path input : inputs) {
            byte[] content = Files.readAllBytes(input);
            content[content.length / 2] ^= 1;
            Files.write(input, content);
            assertThat(copy.isCurrent()).as(input.toString()).isFalse();
            content[content.length / 2] ^= 1;
            Files.write(input, content);
        }
        assertThat(copy.isCurrent()).isTrue();
    }

    @Test
    void adding_removing_or_renaming_an_input_requires_a_new_run() throws IOException {
        Path known = copy.model().resolve("broken/no-fence.cfg");
        Path other = copy.model().resolve("broken/no-gate.cfg");
        Files.copy(known, other);
        assertThat(copy.isCurrent()).isFalse();
        Files.delete(known);
        assertThat(copy.isCurrent()).isFalse();
        Files.move(other, known);
        assertThat(copy.isCurrent()).isTrue();
    }

    @Test
    void a_missing_corrupt_or_merged_record_requires_a_new_run() throws IOException {
        String record = Files.readString(copy.file());
        Files.writeString(copy.file(), record + "inputs: " + "0".repeat(64) + "\n");
        assertThat(copy.isCurrent()).isFalse();
        Files.writeString(copy.file(), record.substring(0, 40));
        assertThat(copy.isCurrent()).isFalse();
        Files.delete(copy.file());
        assertThat(copy.isCurrent()).isFalse();
    }

    @Test
    void the_line_ends_of_another_system_change_nothing() throws IOException {
        for (Path input : inputs()) {
            if (!input.equals(copy.checker())) {
                Files.writeString(input, Files.readString(input).replace("\n", "\r\n"));
            }
        }
        Files.writeString(copy.file(), Files.readString(copy.file()).replace("\n", "\r\n"));
        assertThat(copy.isCurrent()).isTrue();
    }

    private List<Path> inputs() throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> ModelRecord.isInput(file) || file.equals(copy.checker()))
                    .toList();
        }
    }

    private static Path copied(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        }
        return to;
    }
}

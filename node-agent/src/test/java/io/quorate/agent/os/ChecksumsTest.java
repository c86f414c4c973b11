package io.quorate.agent.os;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.common.LocalApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ChecksumsTest {
    private static final String TEXT = "epoch 12\n";

    @TempDir
    private Path directory;

    static Stream<Arguments> filesWithCopies() {
        return Checksums.NAMES.stream()
                .filter(name -> !name.equals("promise"))
                .sorted()
                .flatMap(name -> Stream.of(FileFault.HALVED, FileFault.ZEROED, FileFault.FLIPPED_BIT)
                        .map(fault -> Arguments.of(name, fault)));
    }

    @ParameterizedTest
    @MethodSource("filesWithCopies")
    void a_damaged_file_is_read_from_its_copy_and_restored_at_the_next_start(String name, FileFault fault)
            throws IOException {
        Path file = write(name, TEXT);
        assertThat(Files.readString(file)).as("what an earlier version reads").isEqualTo(TEXT);

        fault.applyTo(file);

        assertThat(StateFile.text(file, UTF_8)).contains(TEXT);
        Checksums.repairIn(directory);
        assertThat(Files.readString(file)).isEqualTo(TEXT);
    }

    @Test
    void a_damaged_file_without_a_copy_is_deleted_only_if_that_is_safe() throws IOException {
        Path settings = write("settings.conf", TEXT.repeat(1000));
        Path adopted = write("adopted.settings", TEXT.repeat(1000));
        FileFault.FLIPPED_BIT.applyTo(settings);
        FileFault.FLIPPED_BIT.applyTo(adopted);

        Checksums.repairIn(directory);

        assertThat(settings).doesNotExist();
        assertThatThrownBy(() -> StateFile.failIfDamaged(adopted, UTF_8, text -> text))
                .isInstanceOf(DamagedFileException.class);
    }

    @Test
    void a_file_that_an_earlier_version_has_rewritten_is_intact_and_gets_a_checksum() throws IOException {
        Path file = write("incarnation", TEXT);
        Files.move(
                Files.writeString(directory.resolve("incarnation.next"), "epoch 13\n"),
                file,
                StandardCopyOption.ATOMIC_MOVE);

        assertThat(StateFile.text(file, UTF_8)).contains("epoch 13\n");
        Checksums.repairIn(directory);
        FileFault.ZEROED.applyTo(file);
        assertThat(StateFile.text(file, UTF_8)).contains("epoch 13\n");
    }

    @Test
    void a_write_that_ends_before_its_rename_changes_nothing() throws IOException {
        Path file = write("promise", TEXT);
        Checksums.attach(
                file, Files.writeString(directory.resolve("promise.next"), "ep"), "epoch 13\n".getBytes(UTF_8));

        Checksums.repairIn(directory);

        assertThat(StateFile.text(file, UTF_8)).contains(TEXT);
    }

    @Test
    void every_state_file_in_the_source_code_has_a_checksum_or_a_reason_to_have_none() throws IOException {
        Pattern use = Pattern.compile("state(?:Directory|\\(\\))?\\s*\\.resolve\\((\"[^\"]+\"|[A-Z_]+)\\)");
        // The client shares the name of this file, so the agent's source has no literal for it.
        Set<String> names = new TreeSet<>(Set.of(LocalApi.ADDRESSES_FILE));
        try (Stream<Path> tree = Files.walk(Path.of("src/main/java"))) {
            for (Path file : tree.filter(Files::isRegularFile).toList()) {
                String source = Files.readString(file);
                use.matcher(source)
                        .results()
                        .map(found -> found.group(1))
                        .flatMap(argument -> argument.startsWith("\"")
                                ? Stream.of(argument)
                                : Pattern.compile(" " + argument + " = (\"[^\"]+\")")
                                        .matcher(source)
                                        .results()
                                        .map(found -> found.group(1)))
                        .forEach(literal -> names.add(literal.replace("\"", "")));
            }
        }
        Path exempt = Path.of("src/test/resources/state-files-without-checksum.txt");
        List<String> listed = Files.readAllLines(exempt).stream()
                .filter(line -> !line.startsWith("#"))
                .flatMap(line -> Stream.of(line.split(" ", -1)))
                .toList();

        assertThat(names)
                .contains("promise", "archive.txt")
                .filteredOn(name -> !Checksums.NAMES.contains(name) && !listed.contains(name))
                .as("the names to add to Checksums or to " + exempt)
                .isEmpty();
    }

    @Test
    void a_copy_that_was_taken_from_another_file_never_restores_older_content() throws IOException {
        Path moved = Files.createDirectory(directory.resolve("moved"));
        Path updated = Files.copy(
                write("upgrade", "making 18\n"), moved.resolve("upgrade"), StandardCopyOption.COPY_ATTRIBUTES);
        Path unchanged = Files.copy(
                write("incarnation", TEXT), moved.resolve("incarnation"), StandardCopyOption.COPY_ATTRIBUTES);
        // The second pass of the move overwrites the file in place, and transfers no attributes.
        Files.writeString(updated, "made 18\n");

        Checksums.repairIn(moved);

        assertThat(updated).hasContent("made 18");
        assertThat(StateFile.text(updated, UTF_8)).isEmpty();
        FileFault.ZEROED.applyTo(unchanged);
        assertThat(StateFile.text(unchanged, UTF_8)).contains(TEXT);
    }

    private Path write(String name, String text) throws IOException {
        Path file = directory.resolve(name);
        DurableFiles.ofAgent().write(file, text);
        return file;
    }
}

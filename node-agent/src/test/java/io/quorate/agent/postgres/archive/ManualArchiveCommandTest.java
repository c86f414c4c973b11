package io.quorate.agent.postgres.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@code archive_command} that deploy/docs/backup/backup-repositories.md recommends. */
class ManualArchiveCommandTest {
    private static final String NAME = "000000020000000000000004";

    @Test
    void accepts_an_identical_file_again_but_not_a_different_one(@TempDir Path directory) throws Exception {
        Path archive = directory.resolve("archive");
        Path segment = directory.resolve("segment");
        String command = Files.readAllLines(Path.of("../deploy/docs/backup/backup-repositories.md")).stream()
                .filter(line -> line.contains("/srv/archive/%f"))
                .collect(Collectors.joining(" "))
                .replace("/srv/archive", archive.toString());
        assertThat(ArchiveCommand.destination(command, NAME))
                .contains(archive.resolve(NAME).toString());

        Files.createDirectory(archive);
        assertThat(succeeds(command, segment)).as("when the copy fails").isFalse();
        assertThat(archive).isEmptyDirectory();

        Files.writeString(segment, "WAL");
        assertThat(succeeds(command, segment)).isTrue();
        assertThat(succeeds(command, segment)).as("with the same content").isTrue();

        Files.writeString(segment, "other WAL");
        assertThat(succeeds(command, segment)).as("with other content").isFalse();
        assertThat(archive.resolve(NAME)).hasContent("WAL");
    }

    private static boolean succeeds(String command, Path segment) throws IOException, InterruptedException {
        Process shell = new ProcessBuilder("/bin/sh", "-c", ArchiveCommand.expand(command, segment.toString(), NAME))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            assertThat(shell.waitFor(60, TimeUnit.SECONDS)).isTrue();
            return shell.exitValue() == 0;
        } finally {
            shell.destroyForcibly();
        }
    }
}

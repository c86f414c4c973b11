package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnreadFilesTest {
    private static final Instant START = Instant.parse("2020-01-01T00:00:00Z");

    @TempDir
    Path root;

    private Path write(String name, String text) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.resolveSibling(""));
        return Files.writeString(file, text);
    }

    @Test
    void only_later_edits_to_unread_files_of_this_data_directory_are_reported() throws IOException {
        Path data = root.resolve("data");
        write("data/PG_VERSION", "17\n");
        Files.setLastModifiedTime(write("data/postgresql.conf", ""), FileTime.from(START.minusSeconds(1)));
        Path main = write("etc/17/main/postgresql.conf", "data_directory = '" + data + "/'\n");
        Path tuning = write("etc/17/main/conf.d/tuning.conf", "");
        Path inUse = write("etc/17/main/pg_hba.conf", "");
        write("etc/17/other/postgresql.conf", "data_directory = '/srv/other'\n");

        assertThat(new UnreadFiles(data, root.resolve("etc")).editedSince(START, Set.of(inUse)))
                .satisfiesExactly(
                        note -> assertThat(note).startsWith(main + " was edited"),
                        note -> assertThat(note).startsWith(tuning + " was edited"));
    }
}

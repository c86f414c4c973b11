package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LinkedDirectoriesTest {
    @TempDir
    private Path directory;

    @Test
    void finds_retained_data_in_a_tablespace_location_that_a_rewind_must_not_remove() throws IOException {
        Path data = directory.resolve("data");
        Path links = Files.createDirectories(data.resolve("pg_tblspc"));
        Path location = Files.createDirectories(directory.resolve("fast"));
        Files.createSymbolicLink(links.resolve("16388"), location);
        Files.createDirectories(location.resolve("PG_18_202506291"));
        Files.createDirectories(location.resolve("lost+found"));
        assertThat(LinkedDirectories.foreignEntries(data, 18)).isEmpty();

        Path kept = Files.createDirectories(location.resolve("PG_15_202209061"));
        Path cloned = Files.createDirectories(location.resolve("n1.cloned-20261223T034726.290Z"));

        assertThat(LinkedDirectories.foreignEntries(data, 18)).containsExactlyInAnyOrder(kept, cloned);
    }
}

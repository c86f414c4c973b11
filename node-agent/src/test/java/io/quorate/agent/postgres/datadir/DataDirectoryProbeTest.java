package io.quorate.agent.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryProbeTest {
    @TempDir
    Path directory;

    private Path data = Path.of("/");

    @BeforeEach
    void create() throws IOException {
        data = Files.createDirectories(directory.resolve("data"));
        Files.writeString(data.resolve("PG_VERSION"), "15\n");
    }

    @Test
    void a_directory_is_complete_once_it_has_its_control_file() throws IOException {
        assertThat(state()).isEqualTo(DataDirectory.UNFINISHED);

        Files.createDirectory(data.resolve("global"));
        Files.writeString(data.resolve("global/pg_control"), "control");

        assertThat(state()).isEqualTo(DataDirectory.PRESENT);
    }

    @Test
    void a_control_file_of_zeros_is_not_that_of_another_database_system() throws IOException {
        Files.write(Files.createDirectory(data.resolve("global")).resolve("pg_control"), new byte[8192]);

        assertThat(DataDirectoryProbe.systemIdentifier(new ServerFiles(data, directory)))
                .isEmpty();
    }

    @Test
    void an_unreadable_directory_is_not_treated_as_missing() throws IOException {
        // This simulates a broken disk, which gives an error other than "no such file".
        Files.createSymbolicLink(data.resolve("global"), Path.of("global"));

        assertThatThrownBy(this::state).isInstanceOf(IOException.class);
    }

    private DataDirectory state() throws IOException {
        ServerFiles files = new ServerFiles(data, directory.resolve("state"));
        return DataDirectoryProbe.state(
                files, new UnfinishedRejoin(files, DurableFiles.ofAgent(), UnfinishedRejoin.Hook.NONE));
    }
}

package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CloneLayoutTest {
    private static final String OLD = ".cloned-20260102T030405.678Z";

    @TempDir
    private Path root;

    private ServerFiles files;

    @BeforeEach
    void create() throws IOException {
        files = new ServerFiles(root.resolve("data"), root.resolve("state"));
        Files.createDirectory(files.data());
    }

    @Test
    void a_plain_directory_without_tablespaces_needs_nothing_else() throws Exception {
        Files.createDirectory(files.wal());

        CloneLayout layout = CloneLayout.of(files, "n1", Optional.empty(), List.of());

        assertThat(layout.directories()).isEmpty();
        assertThat(layout.arguments()).isEmpty();
    }

    @Test
    void tablespace_gets_its_own_subdirectory_even_if_the_primary_was_a_clone() throws Exception {
        Path location = Files.createDirectory(root.resolve("a=b"));
        String clonedLocation = location.resolve("n2" + OLD).toString();

        CloneLayout layout =
                CloneLayout.of(files, "n1", Optional.empty(), List.of(location.toString(), clonedLocation));

        assertThat(layout.tablespaces()).hasSize(2).allSatisfy((theirs, ours) -> {
            assertThat(ours.getParent()).isEqualTo(location);
            assertThat(String.valueOf(ours.getFileName())).startsWith("n1.cloned-");
            assertThat(CloneLayout.isNameOfClone(ours)).isTrue();
        });
        assertThat(layout.arguments())
                .allMatch(argument -> argument.startsWith("--tablespace-mapping=" + root + "/a\\=b"));
    }

    @Test
    void reports_a_missing_tablespace_location() {
        String location = root.resolve("not/mounted").toString();

        assertThatThrownBy(() -> CloneLayout.of(files, "n1", Optional.empty(), List.of(location)))
                .isInstanceOf(OperationNotStarted.class)
                .hasMessageContaining(location)
                .hasMessageContaining("mount or create it");
    }

    @Test
    void linked_wal_directory_is_created_next_to_the_old_one_on_every_clone() throws Exception {
        Path volume = Files.createDirectory(root.resolve("volume"));
        for (String name : List.of("wal", "wal" + OLD)) {
            Path target = Files.createDirectory(volume.resolve(name));
            Files.deleteIfExists(files.wal());
            Files.createSymbolicLink(files.wal(), target);

            Path wal = CloneLayout.of(files, "n1", Optional.empty(), List.of())
                    .wal()
                    .orElseThrow();

            assertThat(wal.getParent()).isEqualTo(volume);
            assertThat(String.valueOf(wal.getFileName()))
                    .matches("wal\\.cloned-[0-9TZ.]+")
                    .isNotEqualTo("wal" + OLD);
        }
    }

    @Test
    void reports_a_broken_wal_link() throws IOException {
        Files.createSymbolicLink(files.wal(), root.resolve("gone"));

        assertThatThrownBy(() -> CloneLayout.of(files, "n1", Optional.empty(), List.of()))
                .isInstanceOf(OperationNotStarted.class)
                .hasMessageContaining("pg_wal is a symbolic link to " + root.resolve("gone"));
    }

    @Test
    void a_configured_wal_directory_is_used_only_while_its_volume_is_there(@TempDir Path host) throws Exception {
        ServerFiles node = new ServerFiles(Files.createDirectory(host.resolve("data")), host.resolve("state"));
        Path volume = host.resolve("wal");
        assertThatThrownBy(() -> CloneLayout.of(node, "n1", Optional.of(volume), List.of()))
                .hasMessageContainingAll(volume.toString(), "mount its volume");

        Files.createDirectories(volume.resolve("lost+found"));
        Path wal =
                CloneLayout.of(node, "n1", Optional.of(volume), List.of()).wal().orElseThrow();
        assertThat(wal).hasParentRaw(volume);

        Files.createSymbolicLink(node.wal(), wal);
        assertThatThrownBy(() -> CloneLayout.of(node, "n1", Optional.of(volume), List.of()))
                .hasMessageContainingAll(wal.toString(), "mount its volume");

        Path replacement = Files.createDirectory(host.resolve("replacement"));
        assertThat(CloneLayout.of(node, "n1", Optional.of(replacement), List.of())
                        .wal()
                        .orElseThrow())
                .hasParentRaw(replacement);
    }
}

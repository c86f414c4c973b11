package io.quorate.agent.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.observation.VolumeState;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the record against real bind mounts, with directories that only look like those of PostgreSQL. */
@Tag("rejoin")
@Requires(root = true)
class NeededVolumesIT {
    private Path home;
    private Path point;
    private ServerFiles files;

    @BeforeEach
    void createData(@TempDir Path directory) throws IOException, InterruptedException {
        home = directory.toRealPath();
        point = Files.createDirectory(home.resolve("mount point"));
        files = new ServerFiles(home.resolve("data"), home.resolve("state"));
        Files.createDirectory(home.resolve("disk"));
        mount("disk");
    }

    @AfterEach
    void unmountAtEnd() throws IOException, InterruptedException {
        var _ = new ProcessBuilder("umount", "-q", point.toString()).start().waitFor();
    }

    @Test
    void a_tablespace_is_awaited_then_replaced_then_given_up() throws Exception {
        create(home.resolve("data"));
        touch(point.resolve("ts/PG_15_1/5/16385"));
        Files.createSymbolicLink(files.data().resolve("pg_tblspc/16384"), point.resolve("ts"));
        assertThat(boot().state()).isEqualTo(VolumeState.COMPLETE);

        run("umount", point.toString());
        NeededVolumes waiting = boot();
        assertThat(waiting.state().unmounted()).containsExactly(point.toString());
        assertThatThrownBy(waiting::requireMounted).hasMessageContaining(point.toString());
        waiting.noteDropped("16384");
        assertThat(waiting.state()).isEqualTo(VolumeState.COMPLETE);
        assertThatThrownBy(() -> waiting.requireMounted(List.of(point.resolve("new"))))
                .isInstanceOf(OperationNotStarted.class);
        assertThat(point).isEmptyDirectory();

        Files.createDirectory(home.resolve("empty disk"));
        mount("empty disk");
        assertThat(boot().state()).isEqualTo(new VolumeState(List.of(), List.of("tablespace_16384")));

        run("umount", point.toString());
        Files.delete(files.volumes());
        assertThat(boot().missing()).extracting(MissingVolume::cause).containsExactly(MissingVolume.Cause.UNKNOWN);
    }

    @Test
    void a_tablespace_may_be_put_back_while_the_server_runs_but_not_be_created_by_replay() throws IOException {
        create(home.resolve("data"));
        Path original = home.resolve("ts/PG_15_1");
        touch(original.resolve("5/16385"));
        Files.setLastModifiedTime(original, FileTime.fromMillis(0));
        Files.createSymbolicLink(files.data().resolve("pg_tblspc/16384"), home.resolve("ts"));
        assertThat(boot().missing()).isEmpty();

        Path away = Files.move(original, home.resolve("away"));
        NeededVolumes volumes = boot();
        assertThat(whileRunning(volumes)).hasSize(1);
        Files.move(away, original);
        assertThat(whileRunning(volumes)).isEmpty();

        // The directory keeps its inode, as on a file system that reuses the number of a deleted one.
        Files.move(original.resolve("5"), home.resolve("deleted"));
        Files.move(original, away);
        assertThat(whileRunning(volumes)).hasSize(1);
        Files.move(away, original);
        touch(original.resolve("5/16385"));
        assertThat(whileRunning(volumes)).hasSize(1);
    }

    @Test
    void an_agent_that_starts_beside_a_running_server_reports_the_empty_disk_at_its_first_check() throws Exception {
        create(home.resolve("data"));
        touch(point.resolve("ts/PG_15_1/5/16385"));
        Files.createSymbolicLink(files.data().resolve("pg_tblspc/16384"), point.resolve("ts"));
        assertThat(boot().state()).isEqualTo(VolumeState.COMPLETE);
        run("umount", point.toString());
        Files.createDirectory(home.resolve("empty disk"));
        mount("empty disk");

        NeededVolumes volumes = unchecked();
        volumes.noteRunning();
        volumes.check();

        assertThat(volumes.state().isReplaced()).isTrue();
    }

    private static List<MissingVolume> whileRunning(NeededVolumes volumes) {
        for (int i = 0; i < 2; i++) {
            volumes.noteRunning();
            volumes.check();
        }
        return volumes.missing();
    }

    @Test
    void the_data_volume_is_awaited_but_an_empty_disk_is_not() throws Exception {
        create(point.resolve("data"));
        assertThat(boot().state()).isEqualTo(VolumeState.COMPLETE);

        run("umount", point.toString());
        assertThat(NeededVolumes.isDataUnmounted(files)).isTrue();
        assertThat(boot().state().unmounted()).containsExactly(point.toString());

        Files.createDirectory(home.resolve("empty disk"));
        mount("empty disk");
        assertThat(boot().state()).isEqualTo(VolumeState.COMPLETE);
    }

    private void create(Path data) throws IOException {
        files = new ServerFiles(data, home.resolve("state"));
        for (String file : List.of("global/pg_control", "base/1/1259", "pg_wal/000000010000000000000001")) {
            touch(data.resolve(file));
        }
        Files.writeString(data.resolve("PG_VERSION"), "15\n");
        Files.createDirectory(data.resolve("pg_tblspc"));
    }

    private NeededVolumes boot() {
        NeededVolumes volumes = unchecked();
        volumes.check();
        return volumes;
    }

    private NeededVolumes unchecked() {
        DurableFiles writer = DurableFiles.ownedBy(FileOwner.of(files.data()));
        return new NeededVolumes(files, writer, new UnfinishedRejoin(files, writer, UnfinishedRejoin.Hook.NONE));
    }

    private static void touch(Path file) throws IOException {
        Files.createDirectories(file.resolveSibling(""));
        Files.createFile(file);
    }

    private void mount(String disk) throws IOException, InterruptedException {
        run("mount", "--bind", home.resolve(disk).toString(), point.toString());
    }

    private static void run(String... command) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    }
}

package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.ClusterStates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotFileTest {
    private static final AppliedState APPLIED = new AppliedState(4711, ClusterStates.healthy());

    @TempDir
    Path directory;

    private Path file;

    @BeforeEach
    void name() {
        file = directory.resolve("snapshot.3_4712");
    }

    @Test
    void what_is_written_is_read_again() throws IOException {
        SnapshotFile.write(file, APPLIED, 1);

        assertThat(SnapshotFile.read(file)).isEqualTo(new SnapshotFile.Content(APPLIED, 1));
    }

    @Test
    void writes_the_checksum_where_ratis_expects_it_and_leaves_no_other_file() throws IOException {
        SnapshotFile.write(file, APPLIED, 1);

        MD5FileUtil.verifySavedMD5(file.toFile(), MD5FileUtil.computeMd5ForFile(file.toFile()));
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files.map(Path::getFileName).map(Path::toString))
                    .containsExactlyInAnyOrder("snapshot.3_4712", "snapshot.3_4712.md5");
        }
    }

    @Test
    void a_snapshot_may_be_written_again() throws IOException {
        SnapshotFile.write(file, APPLIED, 1);
        SnapshotFile.write(file, APPLIED, 1);

        assertThat(SnapshotFile.read(file)).isEqualTo(new SnapshotFile.Content(APPLIED, 1));
    }

    @Test
    void a_flipped_byte_is_noticed() throws IOException {
        SnapshotFile.write(file, APPLIED, 1);
        byte[] content = Files.readAllBytes(file);
        content[content.length / 2] ^= 1;
        Files.write(file, content);

        assertThatThrownBy(() -> SnapshotFile.read(file))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(file.toString())
                .hasMessageContaining("is corrupt");
    }

    @Test
    void a_snapshot_without_its_checksum_is_not_trusted() throws IOException {
        SnapshotFile.write(file, APPLIED, 1);
        Files.delete(directory.resolve("snapshot.3_4712.md5"));

        assertThatThrownBy(() -> SnapshotFile.read(file)).isInstanceOf(IOException.class);
    }

    @Test
    void rejects_a_file_that_is_not_a_snapshot() throws IOException {
        Files.writeString(file, "something else");
        MD5FileUtil.computeAndSaveMd5ForFile(file.toFile());

        assertThatThrownBy(() -> SnapshotFile.read(file)).hasMessageContaining("does not have the snapshot header");
    }
}

package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftDirectoryTest {
    @TempDir
    Path path;

    private RaftDirectory directory;

    @BeforeEach
    void name() {
        directory = new RaftDirectory(path.resolve("raft"), "orders", "");
    }

    @Test
    void a_missing_directory_is_empty_and_a_server_runs_only_after_its_beginning() throws Exception {
        assertThat(RaftDirectory.isEmpty(directory.path())).isTrue();
        assertThatThrownBy(directory::check).hasMessageContaining("no log");
        directory.begin();
        assertThatCode(directory::check).doesNotThrowAnyException();
    }

    @Test
    void a_directory_with_a_log_is_not_empty() throws Exception {
        writeMetadata("term=7\nvotedFor=node-a.1\n");

        assertThat(RaftDirectory.isEmpty(directory.path())).isFalse();
        assertThatCode(directory::check).doesNotThrowAnyException();
    }

    @Test
    void a_wiped_directory_that_ratis_has_just_locked_is_still_empty() throws Exception {
        Files.createDirectories(directory.groupDirectory().resolve("current"));
        Files.createFile(directory.groupDirectory().resolve("in_use.lock"));

        assertThat(RaftDirectory.isEmpty(directory.path())).isTrue();
    }

    @Test
    void what_a_file_system_has_lost_and_found_is_no_log() throws Exception {
        Path lost = Files.createDirectories(directory.path().resolve("lost+found"));
        Files.createFile(lost.resolve("#1"));

        assertThat(RaftDirectory.isEmpty(directory.path())).isTrue();
    }

    @Test
    void logs_that_a_recovery_has_put_aside_count_for_a_founding_and_not_for_a_recovered_group() throws Exception {
        writeMetadata("term=7\nvotedFor=node-a.1\n");
        assertThat(RaftDirectory.isEmptyAfterRecovery(directory.path())).isFalse();

        new RaftDirectory(directory.path(), "orders", "recovery-1").retireOthers();

        assertThat(RaftDirectory.isEmptyAfterRecovery(directory.path())).isTrue();
        assertThat(RaftDirectory.isEmpty(directory.path())).isFalse();
    }

    @Test
    void metadata_that_a_full_disk_left_empty_is_explained_and_not_repaired() throws Exception {
        writeMetadata("");

        assertThatThrownBy(directory::check)
                .isInstanceOf(LogStartException.class)
                .hasMessageContaining("raft-meta")
                .hasMessageContaining("full disk")
                .hasMessageContaining("next Raft incarnation");
        assertThat(RaftDirectory.isEmpty(directory.path())).isFalse();
        assertThat(directory.groupDirectory().resolve("current/raft-meta")).isEmptyFile();
    }

    @Test
    void a_log_without_metadata_is_refused() throws Exception {
        writeMetadata("term=7\nvotedFor=node-a.1\n");
        Files.writeString(directory.groupDirectory().resolve("current/log_inprogress_0"), "entries");
        Files.delete(directory.groupDirectory().resolve("current/raft-meta"));

        assertThatThrownBy(directory::check).hasMessageContaining("cannot be read");
    }

    @Test
    void snapshots_without_a_log_are_refused_because_ratis_would_wipe_them() throws Exception {
        Path snapshots = Files.createDirectories(directory.groupDirectory().resolve("sm"));
        Files.writeString(snapshots.resolve("snapshot.1_7"), "state");

        assertThat(RaftDirectory.isEmpty(directory.path())).isFalse();
        assertThatThrownBy(directory::check).hasMessageContaining("no log");
    }

    @Test
    void the_directory_of_another_cluster_is_refused() throws Exception {
        Files.createDirectories(directory.path().resolve(UUID.randomUUID().toString()));

        assertThatThrownBy(directory::check).hasMessageContaining("belongs to another cluster");
    }

    @Test
    void a_file_in_its_place_is_explained() throws Exception {
        Files.writeString(directory.path(), "");

        assertThatThrownBy(directory::check)
                .isInstanceOf(LogStartException.class)
                .hasMessageContaining(directory.path().toString());
    }

    @Test
    void what_a_first_start_begins_with_is_no_log_of_a_node_that_has_run() throws Exception {
        directory.begin();
        directory.begin();

        assertThat(directory.isUnused()).isTrue();
        assertThat(directory.hasNeverRun()).isTrue();
        assertThat(RaftDirectory.isEmpty(directory.path())).isFalse();
        assertThat(new RaftDirectory(directory.path(), "other", "").isUnused()).isFalse();

        directory.beforeRun();
        assertThat(metadata()).as("nothing can have been lost").contains("term=0");
        assertThat(directory.isUnused()).isFalse();
        assertThat(directory.hasNeverRun()).isFalse();
        directory.begin();
        assertThat(directory.hasNeverRun()).as("an existing log is kept").isFalse();
    }

    @Test
    void a_log_that_was_moved_away_in_place_is_lost_and_nothing_begins_in_its_stead() throws Exception {
        directory.begin();
        directory.beforeRun();
        assertThat(directory.isLost()).isFalse();

        Path aside = directory.path().resolve("moved-away");
        Files.move(directory.groupDirectory(), aside);

        assertThat(directory.isLost()).isTrue();
        assertThatThrownBy(directory::beforeRun).hasMessageContaining("no log in " + directory.groupDirectory());
        assertThat(directory.groupDirectory()).doesNotExist();
    }

    /** Ratis leaves this state if it is killed between two renames. */
    @Test
    void a_snapshot_that_was_put_aside_for_another_one_is_put_back() throws Exception {
        directory.begin();
        Path group = directory.groupDirectory();
        Path own = Files.createDirectories(group.resolve("sm")).resolve("snapshot.1_9");
        Files.writeString(own, "state");
        Files.move(group.resolve("sm"), group.resolve("sm.tmp20261220_101500.123"));

        directory.beforeRun();
        assertThat(own).hasContent("state");

        Path left = Files.createDirectories(group.resolve("sm.tmp20261221_101500.123"));
        Files.createFile(left.resolve("snapshot.1_4"));
        directory.beforeRun();
        assertThat(left).doesNotExist();
        assertThat(own).hasContent("state");
    }

    /** The creation was interrupted, either in this class or in Ratis under an older version. */
    @Test
    void a_beginning_that_was_broken_off_is_made_again() throws Exception {
        Path unfinished = Files.createDirectories(directory.path().resolve("beginning/current"));
        Files.createFile(unfinished.resolve("raft-meta.tmp"));
        Files.createDirectories(directory.groupDirectory().resolve("current"));
        Files.createFile(directory.groupDirectory().resolve("in_use.lock"));
        assertThat(RaftDirectory.isEmpty(directory.path())).isTrue();

        directory.begin();

        assertThat(metadata()).contains("term=0");
        assertThat(unfinished).doesNotExist();
    }

    @Test
    void nothing_is_begun_in_the_place_of_a_log() throws Exception {
        Path log = Files.createDirectories(directory.groupDirectory().resolve("current"));
        Files.writeString(log.resolve("log_inprogress_0"), "entries");

        assertThatThrownBy(directory::begin).hasMessageContaining("log_inprogress_0");

        assertThat(log.resolve("log_inprogress_0")).hasContent("entries");
    }

    /** After a power loss, the metadata may be older than the node's last vote. */
    @Test
    void a_server_whose_machine_was_lost_under_it_comes_back_in_a_term_in_which_it_cannot_have_voted()
            throws Exception {
        Path group = directory.groupDirectory();
        writeMetadata("term=7\nvotedFor=node-a.1\n");
        LostVotes.passOver(group, "boot-1");
        assertThat(metadata()).as("an older version shut down cleanly").contains("term=7");

        Files.createFile(group.resolve("in_use.lock"));
        LostVotes.passOver(group, "boot-1");
        assertThat(metadata()).as("killed, and nothing is lost").contains("term=7");
        LostVotes.passOver(group, "boot-2");
        assertThat(metadata()).contains("term=1007").contains("votedFor=\n");
        LostVotes.passOver(group, "boot-2");
        assertThat(metadata()).contains("term=1007");

        LostVotes.keep(group);
        LostVotes.passOver(group, "boot-3");
        assertThat(metadata()).as("shut down cleanly").contains("term=1007");
    }

    private String metadata() throws IOException {
        return Files.readString(directory.groupDirectory().resolve("current/raft-meta"));
    }

    private void writeMetadata(String content) throws IOException {
        Path log = Files.createDirectories(directory.groupDirectory().resolve("current"));
        Files.writeString(log.resolve("raft-meta"), content);
    }

    @Test
    void whether_a_server_uses_it_is_told_also_where_nobody_can_write() throws Exception {
        Path lock = Files.createDirectories(directory.groupDirectory()).resolve("in_use.lock");
        Files.copy(Path.of("/bin/sleep"), lock);
        // A running executable cannot be opened for writing.
        Process busy = new ProcessBuilder(lock.toString(), "600").start();
        try {
            assertThat(directory.isInUse()).isFalse();
        } finally {
            busy.destroyForcibly().waitFor();
        }

        try (FileChannel server = FileChannel.open(lock, StandardOpenOption.WRITE);
                FileLock held = server.lock()) {
            assertThat(held.isValid()).isTrue();
            assertThat(directory.isInUse()).isTrue();
        }
    }
}

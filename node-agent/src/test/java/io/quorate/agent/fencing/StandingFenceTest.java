package io.quorate.agent.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StandingFenceTest {
    @TempDir
    Path data;

    private StandingFence fence;

    @BeforeEach
    void create() {
        fence = new StandingFence(data);
    }

    @Test
    void fence_is_in_place_once_both_directories_exist() throws IOException {
        assertThat(fence.isRaised()).isFalse();

        fence.restore();
        fence.restore();

        assertThat(fence.isRaised()).isTrue();
        assertThat(data.resolve("standby.signal")).isEmptyDirectory();
        assertThat(data.resolve("recovery.signal")).isEmptyDirectory();
    }

    /** Up to PostgreSQL 16, a read-only file is a common way to disable ALTER SYSTEM. */
    @Test
    void the_start_lock_leaves_a_read_only_auto_conf_read_only() throws IOException {
        Path auto = Files.writeString(data.resolve("postgresql.auto.conf"), "work_mem = '7MB'\n");
        Files.setPosixFilePermissions(auto, PosixFilePermissions.fromString("r--r-----"));

        fence.lockStarts();
        fence.unlockStarts();

        assertThat(auto).hasContent("work_mem = '7MB'\n");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(auto)))
                .isEqualTo("r--r-----");
    }

    @Test
    void restoring_replaces_files_and_removes_a_promote_request() throws IOException {
        Files.createFile(data.resolve("standby.signal"));
        Files.createFile(data.resolve("recovery.signal"));
        Files.createFile(data.resolve("promote"));

        fence.restore();

        assertThat(fence.isRaised()).isTrue();
        assertThat(data.resolve("promote")).doesNotExist();
    }

    @Test
    void lowered_fence_allows_one_promotion_and_keeps_the_second_barrier() throws IOException {
        fence.restore();

        fence.lower();

        assertThat(fence.isRaised()).isFalse();
        assertThat(fence.isStandbySignalRemoved()).isFalse();
        assertThat(data.resolve("standby.signal")).isRegularFile();
        assertThat(data.resolve("recovery.signal")).isDirectory();

        Files.delete(data.resolve("standby.signal"));
        assertThat(fence.isStandbySignalRemoved()).isTrue();
    }

    @Test
    void fence_is_raised_again_whether_or_not_the_signal_file_was_removed() throws IOException {
        fence.lower();
        fence.raise();
        assertThat(fence.isRaised()).isTrue();

        fence.lower();
        Files.delete(data.resolve("standby.signal"));
        fence.raise();
        assertThat(fence.isRaised()).isTrue();
    }

    @Test
    void permanent_removal_leaves_no_files() throws IOException {
        fence.restore();

        fence.removePermanently();

        assertThat(data).isEmptyDirectory();
        assertThat(fence.isMarked()).isFalse();
    }

    @Test
    void lowered_fence_marks_a_directory_but_foreign_signal_files_do_not() throws IOException {
        Files.createFile(data.resolve("standby.signal"));
        assertThat(fence.isMarked()).isFalse();
        assertThat(fence.hasNoSignalFiles()).isFalse();

        fence.lower();

        assertThat(fence.isMarked()).isTrue();
        fence.removePermanently();
        assertThat(fence.hasNoSignalFiles()).isTrue();
    }
}

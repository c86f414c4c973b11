package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void only_the_signals_that_the_version_removes_are_lowered(boolean isRecoverySignalKept) throws IOException {
        fence.restore();
        assertThatThrownBy(() -> fence.lower(!isRecoverySignalKept)).hasMessageContaining("promotion lock is missing");
        assertThat(fence.isRaised()).isTrue();

        fence.lockForPromotion();
        fence.lower(!isRecoverySignalKept);

        assertThat(fence.isRaised()).isFalse();
        assertThat(data.resolve("standby.signal")).isRegularFile();
        assertThat(data.resolve("recovery.signal")).exists();
        assertThat(Files.isDirectory(data.resolve("recovery.signal"))).isEqualTo(isRecoverySignalKept);
    }

    @Test
    void the_promotion_lock_outlasts_a_concurrent_fence_and_ends_with_both_directories_in_place() throws IOException {
        fence.lockForPromotion();
        new StandingFence(data).restore();
        fence.lower(true);
        Files.delete(data.resolve("standby.signal"));
        assertThat(data.resolve("recovery.conf")).isDirectory();

        fence.unlockStarts();

        assertThat(fence.isRaised()).isTrue();
        assertThat(data.resolve("recovery.conf")).doesNotExist();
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

        fence.lockForPromotion();
        fence.lower(true);

        assertThat(fence.isMarked()).isTrue();
        fence.removePermanently();
        assertThat(fence.hasNoSignalFiles()).isTrue();
    }
}

package io.quorate.agent.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

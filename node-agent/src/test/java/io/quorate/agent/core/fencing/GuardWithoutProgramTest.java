package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.StandInServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests guards whose script has been removed, as happens when another version is installed in a different directory.
 */
class GuardWithoutProgramTest {
    private static final Duration SILENCE = Duration.ofMillis(2500);

    @TempDir
    private Path directory;

    private GuardFixture scene;

    @BeforeEach
    void guards_whose_program_is_removed() throws IOException {
        Path script = Files.copy(GuardFixture.SCRIPT, directory.resolve("guard.sh"));
        scene = new GuardFixture(directory.resolve("node"), script);
        scene.startIdleGuard();
        scene.guard.arm(scene.clock.now().plusSeconds(3600));
        // By then each guard is running in its final shell.
        scene.awaitRounds();
        Files.delete(script);
    }

    @AfterEach
    void tear_down() {
        scene.close();
    }

    @Test
    void remaining_guard_kills_the_server_at_the_deadline_and_restores_the_fence() throws IOException {
        long postmaster = scene.server.startPostmaster();
        Files.createFile(scene.server.dataDirectory().resolve("standby.signal"));
        scene.kill(GuardFixture.FIRST);
        Duration later = scene.clock.now().plus(SILENCE);

        scene.await(
                "rounds of the second guard after it has tried to restart the first",
                () -> scene.lastRound(GuardFixture.SECOND).compareTo(later) > 0);
        assertThat(StandInServer.isLiving(postmaster)).isTrue();
        scene.guard.arm(scene.clock.now().plusMillis(100));

        scene.awaitExit(postmaster);
        scene.awaitFence();
    }
}

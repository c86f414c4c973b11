package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.BootId;
import io.quorate.agent.os.StandInServer;
import io.quorate.consensus.needs.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs a copy of the guard that sleeps for an hour, so that a lost wake-up fails a test on a machine of any speed. */
@Timeout(120)
class GuardSleepTest {
    private GuardFixture scene;
    private long postmaster;

    @BeforeAll
    static void require_shells_in_which_guards_sleep() throws Exception {
        String check = "[ -z \"$BASH_VERSION\" ] && /bin/bash -c '((BASH_VERSINFO[0] * 10 + BASH_VERSINFO[1] >= 52))'";
        Needs.require(
                new ProcessBuilder("sh", "-c", check).start().waitFor() == 0,
                "bash 5.2 or later, and a /bin/sh that is not bash");
    }

    @BeforeEach
    void set_up(@TempDir Path directory) throws IOException {
        String script = Files.readString(GuardFixture.SCRIPT);
        assertThat(script).containsOnlyOnce("read -r -t 1 ");
        Path copy = Files.writeString(directory.resolve("guard.sh"), script.replace("-r -t 1 ", "-r -t 3600 "));
        scene = new GuardFixture(directory, copy);
        scene.startIdleGuard();
        postmaster = scene.server.startPostmaster();
        // The guards create their pipes after the first round, and must keep polling without a permit.
        scene.awaitRounds();
    }

    @AfterEach
    void clean_up() {
        scene.close();
    }

    @Test
    void a_deadline_wakes_both_guards_and_keeps_them_awake() {
        scene.guard.allowSleep();
        awaitSleep();

        scene.guard.arm(scene.clock.now().plusSeconds(3600));
        scene.guard.allowSleep();

        scene.awaitRoundsAfter(scene.clock.now().plusMillis(500));
        assertThat(scene.guardLog()).isEmpty();
        assertThat(StandInServer.isLiving(postmaster)).isTrue();
        scene.removeDeadlineFile();
        scene.awaitExit(postmaster);
    }

    @Test
    void the_death_of_the_agent_wakes_the_guards() throws IOException {
        Process agent = new ProcessBuilder("sh", "-c", "exec sleep 120 3<>guard.1.sleep 4<>guard.2.sleep")
                .directory(scene.lease.toFile())
                .start();
        try {
            awaitSleep();
            scene.writeDeadlineFile(BootId.read() + " " + GuardFiles.valueOf(scene.clock.now()) + "\n");
        } finally {
            agent.destroyForcibly();
        }

        scene.awaitExit(postmaster);
        scene.awaitFence();
    }

    private void awaitSleep() {
        scene.await(
                "postdated heartbeats",
                () -> GuardProgram.SLOTS.stream()
                        .allMatch(slot -> scene.lastRound(slot).compareTo(scene.clock.now()) > 0));
    }
}

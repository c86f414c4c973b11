package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.os.BootId;
import io.quorate.agent.os.FakeBootClock;
import io.quorate.agent.os.StandInServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how an agent finds, starts and replaces the guard processes. {@link GuardOrdersTest} tests how they react to
 * deadlines.
 */
@Timeout(120)
class GuardTest {
    private GuardFixture scene;

    @TempDir
    private Path directory;

    @BeforeEach
    void set_up() {
        scene = new GuardFixture(directory);
    }

    @AfterEach
    void clean_up() {
        scene.close();
    }

    @Test
    void a_guard_that_works_is_taken_over_and_no_second_one_is_started() {
        assertThat(scene.guard.isAlive()).isFalse();
        scene.startIdleGuard();
        Set<Long> pids = scene.pids();
        assertThat(scene.guard.isAlive()).isTrue();

        Guard next = scene.anotherAgent();

        assertThat(next.isAlive()).isTrue();
        assertThat(next.ensureRunning()).isTrue();
        assertThat(next.restartMissing()).isFalse();
        assertThat(scene.livingGuards()).isEqualTo(pids);
    }

    /** Otherwise the old guards would kill a server whose lease is renewed in another directory. */
    @Test
    void an_agent_configured_with_another_lease_directory_keeps_that_of_the_running_guards() {
        Path data = scene.server.dataDirectory();
        Path other = directory.resolve("another-lease");
        assertThat(LeaseDirectoryLocator.inUse(data, other)).isEqualTo(other);
        scene.startIdleGuard();

        assertThat(LeaseDirectoryLocator.inUse(data, other)).isEqualTo(scene.lease);
        assertThat(LeaseDirectoryLocator.inUse(data, scene.lease)).isEqualTo(scene.lease);
        assertThat(LeaseDirectoryLocator.inUse(data, other, Set.of("4711")))
                .as("another user's guard is ignored")
                .isEqualTo(other);
        assertThat(LeaseDirectoryLocator.inUse(directory.resolve("other-data"), other))
                .isEqualTo(other);

        assertThat(scene.guard.stopAndWait(Duration.ofSeconds(20))).isTrue();
        assertThat(LeaseDirectoryLocator.inUse(data, other)).isEqualTo(other);
    }

    @Test
    void a_guard_outlives_the_agent_that_started_it_and_does_its_work() throws Exception {
        scene.guard.markNoLease();
        Process agent = startAgent();
        Set<Long> pids = scene.pids();

        agent.destroyForcibly();
        assertThat(agent.waitFor(30, TimeUnit.SECONDS)).isTrue();
        for (long pid : pids) {
            StandInServer.signal("-HUP", pid);
            StandInServer.signal("-TERM", pid);
            StandInServer.signal("-INT", pid);
        }

        scene.awaitRounds();
        assertThat(scene.anotherAgent().ensureRunning()).isTrue();
        assertThat(scene.livingGuards()).isEqualTo(pids);
        long postmaster = scene.server.startPostmaster();
        scene.anotherAgent().arm(scene.clock.now());
        scene.awaitExit(postmaster);
    }

    @Test
    void each_guard_is_a_session_leader() {
        scene.startIdleGuard();

        assertThat(scene.pids()).hasSize(2).allMatch(GuardFixture::isLeaderOfSession);
    }

    @Test
    void killed_guards_are_seen_and_replaced() {
        scene.startIdleGuard();
        Set<Long> first = scene.pids();
        scene.killBoth();

        assertThat(scene.guard.isAlive()).isFalse();

        scene.startGuard();
        assertThat(scene.pids()).hasSize(2).doesNotContainAnyElementsOf(first);
        assertThat(scene.guard.isAlive()).isTrue();
    }

    @Test
    void stopped_guards_are_seen_and_replaced() {
        scene.startIdleGuard();
        Set<Long> first = scene.pids();
        first.forEach(StandInServer::stop);

        assertThat(scene.guard.isAlive()).isFalse();

        scene.startGuard();
        first.forEach(scene::awaitExit);
        assertThat(scene.livingGuards()).isEqualTo(scene.pids());
    }

    @Test
    void a_guard_that_has_made_no_round_lately_does_not_count_as_alive() {
        scene.startIdleGuard();
        FakeBootClock later = new FakeBootClock();
        later.setTo(scene.clock.now().plus(GuardSlot.MAX_ROUND_AGE).plusSeconds(60));

        Guard seenLater =
                new Guard(GuardFixture.SCRIPT, scene.server.dataDirectory(), scene.lease, later, BootId.read());

        assertThat(seenLater.isAlive()).isFalse();
    }

    @Test
    void a_recycled_pid_is_not_the_guard_and_is_left_alone() throws IOException {
        long shell = scene.server.startShell();
        Files.writeString(scene.lease.resolve("guard.1.pid"), shell + "\n");
        Files.writeString(
                scene.lease.resolve("guard.1.alive"),
                shell + " " + scene.clock.now().toMillis() / 10 + "\n");
        assertThat(scene.guard.isAlive()).isFalse();

        scene.startIdleGuard();

        assertThat(StandInServer.isLiving(shell)).isTrue();
    }

    @Test
    void a_guard_of_another_data_directory_is_not_taken_over() {
        scene.startIdleGuard();

        Guard other =
                new Guard(GuardFixture.SCRIPT, directory.resolve("other"), scene.lease, scene.clock, BootId.read());

        assertThat(other.isAlive()).isFalse();
    }

    @Test
    void a_dismissed_guard_leaves_the_server_alone_and_can_be_started_again() {
        scene.startIdleGuard();
        Set<Long> pids = scene.pids();
        long postmaster = scene.server.startPostmaster();

        scene.guard.dismiss();
        pids.forEach(scene::awaitExit);

        scene.startGuard();
        scene.awaitRounds();
        assertThat(StandInServer.isLiving(postmaster)).isTrue();
        assertThat(scene.isFenceStanding()).isFalse();
    }

    /**
     * An example is a guard that was started when the agent configuration file had another path for the same directory.
     */
    @Test
    void an_unrecognised_guard_exits_with_the_others_and_the_stop_order_stays() throws IOException {
        scene.startIdleGuard();
        scene.guard.arm(scene.clock.now().plusSeconds(60));
        Path link = Files.createSymbolicLink(directory.resolve("link"), scene.server.dataDirectory());
        Guard other = new Guard(GuardFixture.SCRIPT, link, scene.lease, scene.clock, BootId.read());
        assertThat(other.exists()).isFalse();

        assertThat(other.stopAndWait(Duration.ofSeconds(3))).isTrue();

        scene.await("the exit of both guards", () -> !scene.guard.exists());
        assertThat(scene.guard.instruction()).contains(GuardFiles.STOP);
        assertThat(new Guard(GuardFixture.SCRIPT, link, directory.resolve("none"), scene.clock, BootId.read())
                        .stopAndWait(Duration.ZERO))
                .as("without a lease directory")
                .isTrue();
    }

    @Test
    void the_guard_kills_the_server_and_exits_when_the_lease_directory_disappears() throws IOException {
        scene.startIdleGuard();
        Set<Long> pids = scene.pids();
        long postmaster = scene.server.startPostmaster();

        Files.move(scene.lease, directory.resolve("moved-away"));

        scene.awaitExit(postmaster);
        pids.forEach(scene::awaitExit);
        assertThat(scene.isFenceStanding()).isTrue();
    }

    @Test
    void a_server_whose_directory_is_renamed_together_with_the_lease_directory_is_killed() throws IOException {
        Path parent = Files.createDirectory(directory.resolve("node"));
        try (GuardFixture inside = new GuardFixture(parent)) {
            inside.startIdleGuard();
            long postmaster = inside.server.startPostmaster();
            inside.remember(postmaster);
            inside.awaitRounds();

            Files.move(parent, directory.resolve("moved-away"));

            inside.awaitExit(postmaster);
        }
    }

    @Test
    void an_order_is_read_back_rounded_down_to_the_guards_resolution() {
        assertThat(scene.guard.isArmedUntil()).isEmpty();

        scene.guard.arm(Duration.ofMillis(123_459));
        assertThat(scene.guard.isArmedUntil()).contains(Duration.ofMillis(123_450));

        scene.guard.markPaused();
        assertThat(scene.guard.isArmedUntil()).isEmpty();
    }

    @Test
    void a_deadline_that_cannot_be_written_is_reported() throws IOException {
        Files.delete(scene.lease);

        assertThatThrownBy(() -> scene.guard.arm(Duration.ofSeconds(1)))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining(scene.lease.toString());
    }

    @Test
    void a_script_that_cannot_be_run_does_not_count_as_a_guard() {
        Guard broken = new Guard(
                directory.resolve("guard.sh"), scene.server.dataDirectory(), scene.lease, scene.clock, BootId.read());

        assertThat(broken.ensureRunning()).isFalse();
        assertThat(broken.isAlive()).isFalse();
    }

    private Process startAgent() throws IOException {
        Process agent = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        GuardStarter.class.getName(),
                        GuardFixture.SCRIPT.toString(),
                        scene.server.dataDirectory().toString(),
                        scene.lease.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader answers = agent.inputReader()) {
            String answer = answers.readLine();
            while (answer != null && !answer.equals("true")) {
                answer = answers.readLine();
            }
            assertThat(answer).as("the agent's report on its guard").isEqualTo("true");
        }
        return agent;
    }

    @Test
    void a_deadline_that_is_shortened_just_after_a_renewal_is_enforced_at_the_next_check() {
        scene.startIdleGuard();
        long postmaster = scene.server.startPostmaster();
        scene.awaitRounds();
        scene.guard.arm(scene.clock.now().plusSeconds(3600));
        scene.awaitRoundsAfter(scene.clock.now());

        scene.guard.arm(scene.clock.now());
        Duration shortenedAt = scene.clock.now();

        // A guard writes no heartbeat for a later time before it has fenced.
        scene.awaitRoundsAfter(shortenedAt.plusMillis(10));
        assertThat(scene.guardLog()).contains("deadline passed");
        scene.awaitExit(postmaster);
    }
}

package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.HandStartedServer;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.StandInServer;
import io.quorate.consensus.needs.Needs;
import io.quorate.consensus.needs.Requires;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests the guard against a real server that is busy committing, running as the PostgreSQL user. */
@Timeout(300)
@Tag("fencing")
class GuardIT {
    private static final Logger LOG = LoggerFactory.getLogger(GuardIT.class);

    private final ProcUptimeClock clock = new ProcUptimeClock();
    private HandStartedServer server;
    private DataDirectoryProcesses processes;
    private Path script;
    private Path lease;
    private Guard guard;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        assertThat(HandStartedServer.installed())
                .as("PostgreSQL's programs: install Debian's package postgresql, or put them on the PATH")
                .isPresent();
        server = HandStartedServer.start(directory);
        processes = new DataDirectoryProcesses(server.dataDirectory());
        script = Files.copy(GuardFixture.SCRIPT, directory.resolve("guard.sh"));
        lease = Files.createDirectory(directory.resolve("lease"));
        HandStartedServer.giveToPostgres(lease);
        guard = new Guard(script, server.dataDirectory(), lease, clock, BootId.read());
    }

    @AfterEach
    void stop() {
        // This also kills guards that were started by the other guard.
        GuardProcesses.killAll(lease);
        server.close();
    }

    @Test
    void no_session_writes_after_the_deadline_and_a_start_by_hand_is_read_only() throws IOException {
        guard.markNoLease();
        startGuard(GuardFixture.FIRST, List.of());
        startGuard(GuardFixture.SECOND, List.of());
        server.startInsertLoop();

        Duration deadline = clock.now().plusMillis(500);
        guard.arm(deadline);
        StandInServer.awaitTrue("no process left", () -> processes.all().isEmpty());

        Duration lateness = clock.now().minus(deadline);
        assertThat(lateness).isGreaterThanOrEqualTo(Duration.ZERO);
        LOG.atInfo().addKeyValue("lateness", lateness).log("no process left after the deadline");
        awaitFence();
        server.start();
        assertThat(server.sql("SELECT pg_is_in_recovery()").strip()).isEqualTo("t");
        assertThat(server.sql("INSERT INTO t VALUES (2)")).contains("read-only transaction");
        assertThat(server.sql("SELECT pg_promote(false)")).isNotBlank();
        StandInServer.awaitTrue(
                "the kill of a server that was promoted manually",
                () -> processes.all().isEmpty());
        server.start();
        assertThat(server.sql("SELECT pg_is_in_recovery()").strip()).isEqualTo("t");
    }

    @Test
    @Requires(root = true)
    void a_guard_that_cannot_start_a_process_still_kills_the_server() throws Exception {
        guard.markNoLease();
        // The limit allows only the guard's own process.
        long pid = startGuard(GuardFixture.FIRST, List.of("prlimit", "--nproc=1:10000"));
        server.startInsertLoop();

        guard.arm(clock.now());

        StandInServer.awaitTrue("no process left", () -> processes.all().isEmpty());
        assertThat(StandInServer.isLiving(pid)).isTrue();
        limitProcesses(pid, "10000:10000");
        awaitFence();
        StandInServer.awaitTrue("the guard", guard::isAlive);
        assertThat(StandInServer.isLiving(pid)).isTrue();
    }

    /**
     * Unlike bash, the guard does not wait for a process slot. The other shell, in which it raises the fence, survives
     * a failed fork.
     */
    @Test
    @Requires(root = true)
    void a_guard_that_can_no_longer_fork_acts_in_bash_and_survives() throws Exception {
        Needs.require(Files.isExecutable(Path.of("/bin/bash")), "bash");
        guard.markNoLease();
        long pid = startGuard(GuardFixture.FIRST, List.of("prlimit", "--nproc=10000:10000"));
        server.startInsertLoop();
        StandInServer.awaitTrue("the guard in bash", () -> isIn("bash", pid));
        limitProcesses(pid, "1:10000");

        Duration deadline = clock.now();
        guard.arm(deadline);

        StandInServer.awaitTrue("no process left", () -> processes.all().isEmpty());
        assertThat(clock.now().minus(deadline)).isLessThan(Duration.ofSeconds(10));
        StandInServer.awaitTrue("the guard in sh, without a fence", () -> isIn("sh", pid));
        limitProcesses(pid, "10000:10000");
        awaitFence();
        guard.markNoLease();
        StandInServer.awaitTrue("the guard in bash again", () -> isIn("bash", pid));
    }

    private static boolean isIn(String shell, long pid) {
        return ProcessStatus.of(pid)
                .filter(status -> status.program().equals(shell))
                .isPresent();
    }

    private static void limitProcesses(long pid, String limits) throws IOException, InterruptedException {
        List<String> command = List.of("prlimit", "--pid", Long.toString(pid), "--nproc=" + limits);
        Process prlimit = new ProcessBuilder(HandStartedServer.asPostgres(command))
                .inheritIO()
                .start();
        assertThat(prlimit.waitFor()).as(command.toString()).isZero();
    }

    private long startGuard(String seat, List<String> prefix) throws IOException {
        List<String> command = new ArrayList<>(prefix);
        command.addAll(List.of(
                "setsid", "sh", script.toString(), server.dataDirectory().toString(), lease.toString(), seat));
        Process process = new ProcessBuilder(HandStartedServer.asPostgres(command))
                .redirectInput(new File("/dev/null"))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(lease.resolve("guard.log").toFile())
                .start();
        StandInServer.awaitTrue("a guard", guard::isAlive);
        assertThat(StandInServer.isLiving(process.pid())).isTrue();
        return process.pid();
    }

    private void awaitFence() {
        Path data = server.dataDirectory();
        StandInServer.awaitTrue(
                "the fence; the guard's log",
                () -> Files.isDirectory(data.resolve("standby.signal"))
                        && Files.isDirectory(data.resolve("recovery.signal")));
    }
}

package io.quorate.agent.app.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LastServer;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.StandInServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an agent that starts after its predecessor was killed together with both guards. No control loop runs. */
class LocalServersTest {
    private static final Path SCRIPT = Path.of("src/main/guard/guard.sh");

    private final ProcUptimeClock clock = new ProcUptimeClock();
    private AgentConfig config;
    private StandInServer server;
    private Guard guard;
    private long postmaster;

    @BeforeEach
    void leaveServerWithoutGuards(@TempDir Path root) throws Exception {
        Path file = Files.writeString(
                root.resolve("agent.yaml"),
                "cluster: demo\nnode: a\nstate_directory: " + root + "/state\nsecrets_directory: " + root
                        + "/secrets\nlease_directory: " + root + "/lease\n"
                        + "peers:\n  - {name: a, raft: \"127.0.0.1:7400\", api: \"127.0.0.1:7401\", postgres: \"127.0.0.1:5432\"}\n"
                        + "postgres:\n  data: " + root + "/data\n  binaries: /opt/pg/bin\n");
        config = ConfigFile.read(file, Map.of()).config();
        server = new StandInServer(root);
        guard = new Guard(SCRIPT, server.dataDirectory(), config.directories().lease(), clock, BootId.read());
        guard.markNoLease();
        postmaster = server.startPostmaster();
        LastServer recorded = LastServer.in(config.directories().lease(), BootId.read());
        assertThat(new DataDirectoryProcesses(server.dataDirectory(), recorded, () -> false).postmaster())
                .contains(postmaster);
    }

    @AfterEach
    void stopProcesses() {
        server.close();
        assertThat(guard.stopAndWait(Duration.ofSeconds(5))).isTrue();
    }

    @Test
    void a_pending_deadline_is_watched_again() throws Exception {
        guard.arm(clock.now().plusSeconds(600));

        startAgent();

        StandInServer.awaitTrue("both guards work", () -> guard.countWorking() == 2);
        assertThat(StandInServer.isLiving(postmaster)).isTrue();
    }

    @Test
    void a_server_whose_deadline_has_passed_is_killed() throws Exception {
        guard.arm(clock.now());

        startAgent();

        StandInServer.awaitTrue("the server is killed", () -> !StandInServer.isLiving(postmaster));
    }

    @Test
    void a_paused_node_is_left_to_the_control_loop() throws Exception {
        guard.markPaused();

        startAgent();

        assertThat(guard.exists()).isFalse();
    }

    @Test
    void an_old_deadline_does_not_apply_to_a_server_that_was_started_by_hand() throws Exception {
        guard.arm(clock.now());
        ProcessHandle.of(postmaster).ifPresent(ProcessHandle::destroyForcibly);
        StandInServer.awaitTrue("the server has exited", () -> !StandInServer.isLiving(postmaster));
        long byHand = server.startPostmaster();

        startAgent();

        assertThat(guard.exists()).isFalse();
        assertThat(StandInServer.isLiving(byHand)).isTrue();
    }

    private void startAgent() throws IOException, InterruptedException {
        LocalServers.forAgent(config, SCRIPT, Set.of()).close();
    }
}

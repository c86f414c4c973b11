package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a hanging {@code archive_command} keeps PostgreSQL from exiting, but not from writing its shutdown
 * checkpoint.
 */
@Tag("backup")
@Tag("slow")
class HungArchiverIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        Files.writeString(
                a.settings().userConfig(),
                "archive_mode = on\narchive_command = 'sleep 4711'\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        a.execute("SELECT pg_switch_wal()");
        servers.await(HungArchiverIT::isCommandRunning, () -> "the archiver hangs");
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void the_shutdown_record_reaches_a_standby_before_the_server_exits() {
        WalPosition end = a.done(a.server().shutDown(LIMIT));

        assertThat(a.processes().all()).isNotEmpty();
        assertThat(a.observe().process()).isEqualTo(ServerProcess.UNRESPONSIVE);
        servers.await(
                () -> b.observe()
                        .position()
                        .filter(at -> at.lsn().isAfter(end.lsn()))
                        .isPresent(),
                () -> "b holds the shutdown record behind " + end + ": " + b.observe());

        assertThat(a.done(a.server().stopFast(LIMIT))).isEqualTo(end);

        assertThat(a.processes().all()).isEmpty();
        assertThat(isCommandRunning()).as("the command exits with its archiver").isFalse();
        a.done(a.server().startFenced(LIMIT));
    }

    private static boolean isCommandRunning() {
        return ProcessHandle.allProcesses()
                .anyMatch(process -> process.info()
                        .commandLine()
                        .filter(line -> line.endsWith("sleep 4711"))
                        .isPresent());
    }
}

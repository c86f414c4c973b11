package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the rewind of a server that was stopped during crash recovery. Its control file reports a clean shutdown. */
@Tag("slow")
@Tag("rejoin")
class InterruptedCrashRecoveryIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    @Test
    void the_rewind_undoes_changes_that_crash_recovery_had_not_reached() throws IOException {
        try (TestServers servers = TestServers.create(2)) {
            TestServer former = servers.node(0);
            TestServer successor = servers.node(1);
            Files.writeString(former.settings().userConfig(), "shared_buffers = 1MB\nmax_wal_size = 1GB\n");
            servers.makePrimary(former);
            former.execute("CREATE TABLE kept AS SELECT generate_series(1, 100) AS id");
            // Sets the hint bits, so that no later WAL of the successor overwrites the page.
            former.execute("VACUUM FREEZE kept");
            servers.makeStandby(successor, former);
            successor.done(successor.server().stopReceiver(new Epoch(3), LIMIT));
            servers.promote(successor, 3);
            // A stale deletion is visible only after the successor has passed its transaction ID.
            for (int i = 0; i < 5; i++) {
                successor.execute("SET synchronous_commit TO local; SELECT txid_current()");
            }
            former.execute("CHECKPOINT");
            former.execute("SET synchronous_commit TO local; CREATE TABLE lost (id int)");
            former.execute("SET synchronous_commit TO local; DELETE FROM kept WHERE id < 50");
            // The query sets the hint bits of the deletion, and the insert evicts that page from shared_buffers.
            assertThat(former.query("SELECT count(*)::text FROM kept")).containsExactly("51");
            former.execute("SET synchronous_commit TO local; INSERT INTO lost SELECT generate_series(1, 100000)");
            assertThat(former.server().kill(LIMIT)).isTrue();
            interruptCrashRecovery(servers, former);

            former.done(former.server().rewindTo(successor.asUpstream(), LIMIT));

            servers.startStandby(former, successor);
            assertThat(former.query("SELECT count(*)::text FROM kept")).containsExactly("100");
        }
    }

    /**
     * Stops the server before it replays the deletion. A named pipe replaces a file that the startup process reads just
     * before its replay, and holds that process until the postmaster has passed on the shutdown request.
     */
    private static void interruptCrashRecovery(TestServers servers, TestServer node) throws IOException {
        String data = node.settings().data().toString();
        Path origins = node.dataFile("pg_logical/replorigin_checkpoint");
        Path aside = Files.move(origins, origins.resolveSibling("aside"));
        NamedPipe.at(origins);
        try (RandomAccessFile pipe = new RandomAccessFile(origins.toFile(), "rw")) {
            String options = "-c config_file=" + node.settings().state().resolve("postgresql.conf");
            assertThat(node.runManually("pg_ctl", "start", "-W", "-D", data, "-l", "/dev/null", "-o", options)
                            .isSuccess())
                    .isTrue();
            servers.await(() -> rejectsConnections(node), () -> "the postmaster answers");
            assertThat(node.runManually("pg_ctl", "stop", "-W", "-D", data, "-m", "fast")
                            .isSuccess())
                    .isTrue();
            // The postmaster handles a pending signal before it answers a connection.
            servers.await(() -> rejectsConnections(node), () -> "the postmaster answers");
            pipe.write(Files.readAllBytes(aside));
            servers.await(() -> node.processes().postmaster().isEmpty(), () -> "the server has stopped");
        }
        Files.move(aside, origins, StandardCopyOption.REPLACE_EXISTING);
        assertThat(node.runManually("pg_controldata", data).output())
                .contains("shut down in recovery")
                .containsPattern("Minimum recovery ending location: +0/0\n");
    }

    private static boolean rejectsConnections(TestServer node) {
        String port = Integer.toString(node.settings().port());
        return node.runManually("pg_isready", "-h", node.settings().host(), "-p", port)
                .output()
                .contains("rejecting connections");
    }
}

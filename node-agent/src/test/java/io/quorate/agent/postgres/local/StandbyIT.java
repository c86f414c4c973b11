package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.StandInServer;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the path from an empty disk to a primary with a standby, and a takeover by the standby. */
@Tag("failover")
class StandbyIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void an_empty_disk_becomes_a_primary_that_serves_clients() {
        assertThat(a.observe().dataDirectory()).isEqualTo(DataDirectory.EMPTY);
        a.done(a.server().initialise(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        ServerObservation fenced = a.observe();
        assertThat(fenced.process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(fenced.isFenceRaised()).isTrue();
        servers.await(() -> a.observe().isLocalReplayFinished(), () -> "a waits for WAL: " + a.observe());

        Promoted promoted = servers.promote(a, 2);

        assertThat(promoted.parentTimeline()).isEqualTo(new Timeline(1));
        ServerObservation primary = a.observe();
        assertThat(primary.process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(primary.position().map(WalPosition::timeline)).contains(new Timeline(2));
        assertThat(primary.isFenceRaised()).isTrue();
        assertThat(primary.admitsClients()).isTrue();
    }

    /** The startup process may have requested a WAL receiver that has not started yet. */
    @Test
    void no_position_is_returned_immediately_while_the_startup_process_waits_for_a_stream() throws Exception {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        String startup = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'"
                + " AND wait_event = 'RecoveryWalStream'";
        servers.await(() -> !b.query(startup).isEmpty(), servers::logs);
        long pid = Long.parseLong(b.query(startup).get(0));
        StandInServer.signal("-STOP", pid);
        try {
            assertThat(a.server().kill(LIMIT)).isTrue();
            servers.await(() -> !b.observe().receiver().isStreaming(), servers::logs);
            long begin = System.nanoTime();

            var _ = b.server().stopReceiver(new Epoch(2), Duration.ofSeconds(3));

            assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofSeconds(1));
        } finally {
            StandInServer.signal("-CONT", pid);
        }
        assertThat(b.done(b.server().stopReceiver(new Epoch(2), LIMIT)).timeline())
                .isEqualTo(new Timeline(2));
    }

    @Test
    void a_clone_takes_over_from_a_primary_that_was_stopped_and_is_followed_by_it_without_a_rewind() {
        servers.makePrimary(a);
        a.execute("CREATE TABLE kept (id int)");
        servers.makeStandby(b, a);
        assertThat(b.dataFile("pg_wal/archive_status"))
                .as("the WAL that the clone came with is not archived again")
                .isDirectoryContaining("glob:**.done");
        a.execute("INSERT INTO kept VALUES (1)");

        WalPosition end = a.done(a.server().stopFast(LIMIT));
        WalPosition cut = b.done(b.server().stopReceiver(new Epoch(2), LIMIT));
        assertThat(cut.timeline()).isEqualTo(end.timeline());
        assertThat(cut.lsn()).isGreaterThan(end.lsn());
        Promoted promoted = servers.promote(b, 5);
        assertThat(promoted).isEqualTo(new Promoted(new Timeline(5), new Timeline(2), cut.lsn()));
        assertThat(b.observe().position().map(WalPosition::timeline)).contains(new Timeline(5));

        servers.startStandby(a, b);
        b.execute("INSERT INTO kept VALUES (2)");
        servers.await(() -> a.query("SELECT id::text FROM kept").equals(List.of("1", "2")), () -> "a has b's rows");
        assertThat(a.observe().position().map(WalPosition::timeline)).contains(new Timeline(5));
        assertThat(a.query("SELECT slot_name FROM pg_replication_slots")).isEmpty();
    }

    @Tag("slow")
    @Test
    void a_standby_whose_last_wal_is_gone_does_not_wait_for_it_for_ever() throws IOException {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        a.execute("CREATE TABLE kept (id int)");
        awaitReceived();
        assertThat(b.server().kill(LIMIT)).isTrue();
        try (Stream<Path> wal = Files.list(b.dataFile("pg_wal"))) {
            for (Path segment : wal.filter(Files::isRegularFile).toList()) {
                Files.delete(segment);
            }
        }
        Files.writeString(b.settings().userConfig(), "logging_collector = on\n");

        ActionResult<WalPosition> result = b.server().startFenced(LIMIT);

        assertThat(b.failed(result)).contains("needs WAL segment 0000000");
        assertThat(((ActionResult.Failed<WalPosition>) result).isCausedByData()).isTrue();
        assertThat(b.observe().process()).isEqualTo(ServerProcess.DOWN);
        servers.makeStandby(b, a);
    }

    @Test
    void a_query_that_blocks_replay_does_not_block_a_promise() throws SQLException, IOException {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        try (Connection owner = a.connectAsApplication();
                Statement onPrimary = owner.createStatement()) {
            onPrimary.execute("CREATE TABLE held (id int)");
            awaitReceived();
            servers.await(() -> b.server().observe().isLocalReplayFinished(), () -> "b has replayed it");
            try (Connection reader = b.connectAsApplication();
                    Statement onStandby = reader.createStatement()) {
                reader.setAutoCommit(false);
                onStandby.execute("SELECT * FROM held");
                onPrimary.execute("DROP TABLE held");
                WalPosition end = awaitReceived();
                assertThat(b.observe().isLocalReplayFinished()).isFalse();

                WalPosition cut = b.done(b.server().stopReceiver(new Epoch(3), Duration.ofSeconds(20)));

                assertThat(cut.lsn()).isGreaterThanOrEqualTo(end.lsn());
                assertThat(reader.isValid(1)).isFalse();
            }
        }
    }

    /** Waits until all WAL that the primary has flushed is on the standby's disk. */
    private WalPosition awaitReceived() {
        WalPosition end = a.observe().position().orElseThrow();
        servers.await(
                () -> b.server()
                        .observe()
                        .position()
                        .filter(at -> !end.lsn().isAfter(at.lsn()))
                        .isPresent(),
                () -> "b has received " + end);
        return end;
    }

    @Tag("slow")
    @Test
    void a_manually_restarted_standby_streams_despite_libpq_environment_variables() {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        Map<String, String> own =
                Map.of("PGPASSWORD", "his own", "PGOPTIONS", "-c log_statement=all", "PGHOSTADDR", "192.0.2.1");

        ProgramRun restart = b.runManually(
                own, "pg_ctl", "restart", "-w", "-D", b.settings().data().toString(), "-l", "/dev/null");

        assertThat(restart.isSuccess()).as(restart.summary()).isTrue();
        servers.await(() -> b.observe().receiver().isStreaming(), () -> "it streams again: " + b.observe());
    }
}

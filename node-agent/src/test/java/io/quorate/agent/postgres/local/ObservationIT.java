package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what an observation of a server shows, even if the server does not respond. */
@Tag("failover")
class ObservationIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        servers.makePrimary(a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_frozen_server_shows_as_unresponsive_although_its_open_sessions_answer() throws Exception {
        assertThat(a.observe().process()).isEqualTo(ServerProcess.PRIMARY);
        long postmaster = a.processes().postmaster().orElseThrow();
        StandInServer.signal("-STOP", postmaster);
        try {
            servers.await(
                    () -> a.server().observe().process() == ServerProcess.UNRESPONSIVE,
                    () -> "unresponsive: " + a.server().observe());
            ServerObservation seen = BlockedTime.assertBelow(Duration.ofSeconds(2), a.server()::observe);
            assertThat(seen.process()).isEqualTo(ServerProcess.UNRESPONSIVE);
            assertThat(seen.position()).isEmpty();
            assertThat(seen.receiver().isStopped()).isFalse();
            assertThat(seen.admitsClients()).isFalse();
        } finally {
            StandInServer.signal("-CONT", postmaster);
        }
        servers.await(
                () -> a.server().observe().process() == ServerProcess.PRIMARY,
                () -> "primary again: " + a.server().observe());
    }

    /** Otherwise a promotion would be abandoned and its server killed. */
    @Test
    void a_server_that_leaves_recovery_while_it_is_asked_shows_as_a_primary() throws SQLException {
        a.execute("CREATE SEQUENCE asked");
        a.execute("CREATE FUNCTION pg_is_in_recovery() RETURNS boolean VOLATILE AS"
                + " $$ SELECT nextval('public.asked') = 1 $$ LANGUAGE sql");
        try (ServerSession session = a.openSession()) {
            session.execute("SET search_path = public, pg_catalog");

            assertThat(SessionObservation.of(session).isInRecovery()).isFalse();

            assertThat(session.isTrue("SELECT last_value = 2 FROM asked")).isTrue();
        }
    }

    @Test
    void a_primary_that_was_stopped_is_down_and_its_end_is_known() {
        WalPosition end = a.done(a.server().stopFast(LIMIT));

        ServerObservation seen = a.observe();

        assertThat(seen.process()).isEqualTo(ServerProcess.DOWN);
        assertThat(seen.position()).contains(end);
        assertThat(seen.postmaster()).isEmpty();
        assertThat(seen.receiver()).isEqualTo(ReceiverState.STOPPED);
        assertThat(seen.systemIdentifier()).isPresent();
        a.done(a.server().startFenced(LIMIT));
        assertThat(a.observe().systemIdentifier()).isEqualTo(seen.systemIdentifier());
    }

    @Test
    void a_standby_with_a_stopped_receiver_reports_the_end_and_timeline_of_its_wal() {
        servers.makeStandby(b, a);
        a.execute("CREATE TABLE kept AS SELECT generate_series(1, 10000) AS id");
        Lsn end = a.observe().position().orElseThrow().lsn();
        servers.await(
                () -> b.server()
                        .observe()
                        .position()
                        .filter(at -> at.lsn().compareTo(end) >= 0)
                        .isPresent(),
                () -> "b has all WAL: " + b.server().observe());

        WalPosition cut = b.done(b.server().stopReceiver(new Epoch(2), LIMIT));
        a.execute("INSERT INTO kept VALUES (0)");

        ServerObservation seen = b.observe();
        assertThat(seen.receiver()).isEqualTo(ReceiverState.STOPPED);
        assertThat(seen.position()).contains(cut);
        assertThat(cut.timeline()).isEqualTo(new Timeline(2));
        assertThat(b.done(b.server().stopReceiver(new Epoch(2), LIMIT))).isEqualTo(cut);
        assertThat(b.query("SELECT count(*)::text FROM kept")).isEqualTo(List.of("10000"));
    }

    @Test
    void a_standby_that_follows_a_promotion_is_on_its_timeline_before_anything_else_is_written() throws IOException {
        servers.makeStandby(b, a);
        a.done(a.server().stopFast(LIMIT));
        b.done(b.server().stopReceiver(new Epoch(2), LIMIT));
        Promoted promoted = servers.promote(b, 6);

        servers.startStandby(a, b);

        servers.await(
                () -> a.server().observe().position().map(WalPosition::timeline).equals(Optional.of(new Timeline(6))),
                () -> "a is on timeline 6: " + a.server().observe());
        WalPosition cut = a.done(a.server().stopReceiver(new Epoch(2), LIMIT));
        assertThat(cut.timeline()).isEqualTo(new Timeline(6));
        assertThat(cut.lsn()).isGreaterThan(promoted.forkLsn());
        a.restartAgent();
        assertThat(a.observe().position()).contains(cut);
    }

    @Test
    void stopping_the_receiver_removes_an_upstream_set_by_alter_system() {
        servers.makeStandby(b, a);
        b.execute("ALTER SYSTEM SET primary_conninfo = 'host=127.0.0.1 port=1'");
        b.execute("SELECT pg_reload_conf()");

        b.done(b.server().stopReceiver(new Epoch(2), LIMIT));

        assertThat(b.observe().receiver()).isEqualTo(ReceiverState.STOPPED);
        assertThat(b.server().problems()).anyMatch(problem -> problem.contains("primary_conninfo"));
    }
}

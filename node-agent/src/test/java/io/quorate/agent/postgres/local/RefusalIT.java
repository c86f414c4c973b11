package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a server that responds but rejects the agent's usual login. Such a server is alive and must not be treated as
 * unresponsive.
 */
@Tag("degradation")
class RefusalIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String ROLE = "quorate_agent";

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void createServers() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Tag("slow")
    @Test
    void the_agents_role_is_repaired_and_cannot_log_in_over_tcp() throws IOException {
        Files.writeString(a.settings().userHba(), "host all all all trust\n");
        servers.makePrimary(a);
        String rights = "SELECT rolsuper AND rolcanlogin FROM pg_roles WHERE rolname = '" + ROLE + "'";
        assertThat(a.query(rights)).containsExactly("t");

        a.execute("ALTER ROLE " + ROLE + " NOLOGIN NOSUPERUSER");
        a.done(a.server().prepareForClients(LIMIT));

        assertThat(a.query(rights)).containsExactly("t");
        String url =
                "jdbc:postgresql://" + a.settings().host() + ":" + a.settings().port() + "/postgres";
        assertThatThrownBy(() -> DriverManager.getConnection(url, ROLE, "").close())
                .isInstanceOf(SQLException.class)
                .hasMessageContaining("pg_hba.conf rejects connection");
    }

    @Tag("slow")
    @Test
    void a_group_role_with_the_agents_role_name_is_not_made_a_superuser() {
        servers.makePrimary(a);
        a.execute("ALTER ROLE " + ROLE + " NOSUPERUSER; CREATE ROLE anna; GRANT " + ROLE + " TO anna");

        a.done(a.server().prepareForClients(LIMIT));

        assertThat(a.query("SELECT rolsuper FROM pg_roles WHERE rolname = '" + ROLE + "'"))
                .containsExactly("f");
    }

    @Tag("slow")
    @Test
    void a_nologin_role_and_a_closed_database_are_reported_and_the_agent_continues() throws SQLException {
        servers.makePrimary(a);
        try (ServerSession dba = a.openSession()) {
            dba.execute("ALTER ROLE postgres NOLOGIN");
            assertReported("role \"postgres\" is not permitted to log in (SQLSTATE 28000)", "ALTER ROLE postgres");
            dba.execute("ALTER ROLE postgres LOGIN");
            servers.await(
                    () -> {
                        // A reload opens a new session, as the repair task does every few seconds.
                        a.done(a.server().reload(LIMIT));
                        return a.server().problems().isEmpty();
                    },
                    () -> "the problems are cleared: " + a.server().problems());
        }
        a.executeIn("appdb", "ALTER DATABASE postgres ALLOW_CONNECTIONS false");

        assertReported("database \"postgres\" is not currently accepting connections", "ALLOW_CONNECTIONS true");
        a.executeIn("appdb", "CREATE DATABASE made_meanwhile");
    }

    @Tag("slow")
    @Test
    void a_renamed_superuser_and_database_are_reported_and_the_agent_continues() throws Exception {
        servers.makePrimary(a);
        a.execute("ALTER ROLE app SUPERUSER");
        try (Connection dba = a.connectAsApplication();
                Statement statement = dba.createStatement()) {
            statement.execute("ALTER ROLE postgres RENAME TO renamed");
            assertReported("role \"postgres\" does not exist (SQLSTATE 28000)", "postgres.superuser");
            statement.execute("ALTER ROLE renamed RENAME TO postgres");

            // ALTER DATABASE waits for the terminated sessions to exit.
            statement.execute("DO $$ BEGIN PERFORM pg_terminate_backend(pid) FROM pg_stat_activity"
                    + " WHERE datname = 'postgres'; ALTER DATABASE postgres RENAME TO management; END $$");

            assertReported("database \"postgres\" does not exist (SQLSTATE 3D000)", "CREATE DATABASE");
        }
    }

    private static boolean isTrue(ServerSession session, String sql) {
        try {
            return session.isTrue(sql);
        } catch (SQLException e) {
            throw new AssertionError(sql, e);
        }
    }

    private static void runRepairs(TestServer server) {
        try {
            server.upkeep().reconcile(true, LIMIT);
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Asserts that observations, operations and a restarted agent still work, and that the problem is reported with its
     * hint.
     */
    private void assertReported(String message, String remedy) {
        a.done(a.server().reconcileSlots(Set.of(b.settings().node()), LIMIT));
        servers.await(
                () -> a.server().observe().process() == ServerProcess.PRIMARY
                        && a.server().problems().stream()
                                .anyMatch(text -> text.contains(message) && text.contains(remedy)),
                () -> message + " is reported: " + a.server().problems() + " "
                        + a.server().observe());
        a.restartAgent();
        assertThat(a.observe().process()).isEqualTo(ServerProcess.PRIMARY);
        a.done(a.server().admitClients(LIMIT));
        runRepairs(a);
        assertThat(a.server().problems()).anyMatch(text -> text.contains(message));
    }

    @Test
    void a_server_without_a_free_connection_is_still_managed_even_by_a_restarted_agent() throws Exception {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        try (TakenConnections taken = TakenConnections.ofAll(a, a)) {
            assertReported("(SQLSTATE 53300)", "max_connections");
            SyncSet set = new SyncSet(Set.of(b.settings().node()), 1);
            a.done(a.server().applySync(new Epoch(2), set, LIMIT));
            assertThat(a.observe().replication().configured()).contains(set);
            assertThat(taken.areOpen()).isTrue();
        }
    }

    @Tag("slow")
    @Test
    void without_any_free_connection_slot_the_agent_uses_its_open_sessions_and_detects_a_hang() throws Exception {
        Files.writeString(a.settings().userConfig(), "max_wal_senders = 4\n");
        servers.makePrimary(a);
        assertThat(a.observe().process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(a.upkeep().reconcile(true, LIMIT)).isEmpty();
        try (TakenConnections taken = TakenConnections.ofEveryKind(a, TestServers.REPLICATION_PASSWORD)) {
            a.done(a.server().reconcileSlots(Set.of(b.settings().node()), LIMIT));
            assertThat(a.observe().process()).isEqualTo(ServerProcess.PRIMARY);
            assertThat(a.failed(a.server().applySync(new Epoch(2), SyncSet.BLOCKED, LIMIT)))
                    .as("only a new session can confirm the setting in effect")
                    .contains("SQLSTATE 53300");

            List<Long> backends = taken.otherBackends();
            backends.forEach(StandInServer::stop);
            servers.await(
                    () -> a.server().observe().process() == ServerProcess.UNRESPONSIVE,
                    () -> "hangs: " + a.server().observe());
            for (int i = 0; i < 6; i++) {
                assertThat(a.server().observe().process()).isEqualTo(ServerProcess.UNRESPONSIVE);
            }
            backends.forEach(pid -> StandInServer.signal("-CONT", pid));
            servers.await(
                    () -> a.server().observe().process() == ServerProcess.PRIMARY,
                    () -> "responds again: " + a.server().observe());
            assertThat(taken.areOpen()).isTrue();
        }
    }

    @Tag("slow")
    @Test
    void a_full_server_counts_as_alive_when_it_resumes_after_a_hang() throws Exception {
        Files.writeString(a.settings().userConfig(), "max_wal_senders = 4\n");
        servers.makePrimary(a);
        try (TakenConnections taken = TakenConnections.ofEveryKind(a, TestServers.REPLICATION_PASSWORD)) {
            List<Long> hung = new ArrayList<>(taken.otherBackends());
            hung.add(a.processes().postmaster().orElseThrow());
            hung.forEach(StandInServer::stop);
            servers.await(
                    () -> a.server().observe().process() == ServerProcess.UNRESPONSIVE,
                    () -> "hangs: " + a.server().observe());
            hung.forEach(pid -> StandInServer.signal("-CONT", pid));
            // The sessions that the agent has abandoned free their connection slots, which other clients then take.
            servers.await(taken::areAlone, () -> "the agent's sessions end");
            taken.takeWhatIsFree(a);
            taken.takeSenders(a, TestServers.REPLICATION_PASSWORD);

            assertThat(a.server().observe().process()).isIn(ServerProcess.PRIMARY, ServerProcess.REFUSING_PRIMARY);
        }
    }

    @Test
    void a_postmaster_that_cannot_fork_counts_as_alive() throws Exception {
        servers.makePrimary(a);
        long postmaster = a.processes().postmaster().orElseThrow();
        limitProcesses(postmaster, "1");

        a.restartAgent();

        assertThat(a.observe().process()).isEqualTo(ServerProcess.REFUSING_PRIMARY);
        assertThat(a.server().problems()).anyMatch(text -> text.contains("could not fork new process"));
        limitProcesses(postmaster, "1000");
        servers.await(() -> a.server().observe().process() == ServerProcess.PRIMARY, () -> "a is seen again");
    }

    /** Sets the process limit as the server's own user, who may lower the soft limit and raise it again. */
    private void limitProcesses(long pid, String limit) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(a.account().commandPrefix());
        command.addAll(List.of("prlimit", "--pid", Long.toString(pid), "--nproc=" + limit + ":"));
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    }

    @Tag("slow")
    @Test
    void a_standby_without_a_free_connection_is_promoted() throws SQLException, IOException {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        try (TakenConnections taken = TakenConnections.ofAll(b, a)) {
            assertThat(b.observe().process()).isEqualTo(ServerProcess.IN_RECOVERY);
            a.done(a.server().stopFast(LIMIT));
            b.done(b.server().stopReceiver(new Epoch(2), LIMIT));

            servers.promote(b, 3);

            assertThat(b.observe().process()).isEqualTo(ServerProcess.PRIMARY);
            assertThat(taken.areOpen()).isFalse();
        }
    }

    @Tag("slow")
    @Test
    void a_standby_with_a_nologin_superuser_is_promoted_and_the_login_is_restored() throws Exception {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        a.execute("ALTER ROLE postgres NOLOGIN");
        WalPosition end = a.done(a.server().stopFast(LIMIT));
        servers.await(() -> b.observe().position().orElseThrow().lsn().isAfter(end.lsn()), () -> "b has all");
        b.done(b.server().stopFast(LIMIT));
        b.done(b.server().startFenced(LIMIT));

        servers.promote(b, 3);

        b.upkeep().reconcile(true, LIMIT);
        assertThat(b.query("SELECT rolcanlogin FROM pg_roles WHERE rolname = 'postgres'"))
                .containsExactly("t");
        b.restartAgent();
        assertThat(b.observe().process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(b.server().problems()).isEmpty();
    }

    @Tag("slow")
    @Test
    @Requires(minPostgres = 17)
    void a_login_trigger_that_rejects_all_logins_blocks_neither_the_agent_nor_other_nodes() throws Exception {
        servers.makePrimary(a);
        a.execute("CREATE FUNCTION no_entry() RETURNS event_trigger LANGUAGE plpgsql"
                + " AS $$ BEGIN RAISE EXCEPTION 'logins are disabled'; END $$");
        a.execute("CREATE EVENT TRIGGER no_entry ON login EXECUTE FUNCTION no_entry()");
        a.execute("ALTER EVENT TRIGGER no_entry ENABLE ALWAYS");

        a.restartAgent();
        assertThat(a.observe().process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(a.upkeep().reconcile(true, LIMIT)).isEmpty();
        servers.makeStandby(b, a);
        assertThat(b.observe().admitsClients()).isTrue();
        b.done(b.server().rewindTo(a.asUpstream(), LIMIT));
    }

    @Tag("slow")
    @Test
    void a_missing_session_preload_library_does_not_block_the_agent_and_is_reported() throws Exception {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        a.execute("ALTER ROLE ALL SET session_preload_libraries = 'missing'");
        a.execute("ALTER ROLE ALL SET local_preload_libraries = 'missing'");
        a.execute("ALTER ROLE ALL SET role = 'pg_monitor'");
        servers.await(
                () -> b.query("SELECT count(*)::text FROM pg_db_role_setting WHERE setrole = 0")
                        .contains("1"),
                () -> "the setting is there");

        b.restartAgent();
        assertThat(b.observe().process()).isEqualTo(ServerProcess.IN_RECOVERY);
        b.done(b.server().stopFast(LIMIT));
        servers.startStandby(b, a);
        assertThat(b.observe().admitsClients()).isTrue();
        assertThat(b.upkeep().reconcile(false, LIMIT)).isEmpty();
        assertThat(b.server().problems())
                .anySatisfy(text -> assertThat(text).contains("library missing is not installed on this node"));
    }

    @Tag("slow")
    @Test
    void a_standby_that_rejects_all_agent_roles_follows_and_is_repaired_through_replication() throws SQLException {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        try (ServerSession dba = a.openSession();
                ServerSession onB = b.openSession()) {
            dba.execute("ALTER ROLE postgres NOLOGIN; ALTER ROLE " + ROLE + " NOLOGIN");
            servers.await(
                    () -> isTrue(onB, "SELECT every(NOT rolcanlogin) FROM pg_roles WHERE rolsuper"),
                    () -> "the change has reached b");
            b.done(b.server().stopFast(LIMIT));

            assertThat(b.failed(b.server().startFenced(LIMIT))).contains("not permitted to log in (SQLSTATE 28000)");

            ServerObservation seen = b.observe();
            assertThat(seen.process()).isEqualTo(ServerProcess.REFUSING);
            assertThat(seen.receiver().upstream()).isEmpty();
            b.done(b.server().follow(a.asUpstream(), LIMIT));
            assertThat(b.observe().receiver().upstream()).contains(a.settings().node());
            assertThat(b.observe().epoch()).isEqualTo(new Epoch(2));
            assertThat(b.server().problems()).anyMatch(text -> text.contains("SQLSTATE 28000"));

            dba.execute("ALTER ROLE postgres LOGIN");
        }
        servers.await(
                () -> b.server().observe().receiver().isStreaming(),
                () -> "b is seen again: " + b.server().observe());
        assertThat(b.observe().admitsClients()).isFalse();
        assertThat(a.observe().replication().standbys())
                .as("the standby streams without counting as synchronous")
                .isEmpty();
        b.done(b.server().follow(a.asUpstream(), LIMIT));
        servers.await(
                () -> !a.observe().replication().standbys().isEmpty(),
                () -> "b is listed as a standby: " + a.observe());
    }

    @Tag("slow")
    @Test
    void a_locked_catalog_that_blocks_logins_is_not_treated_as_a_hang() throws SQLException {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        try (ServerSession dba = a.openSession();
                ServerSession onB = b.openSession()) {
            dba.execute("BEGIN");
            dba.execute("LOCK TABLE pg_authid IN ACCESS EXCLUSIVE MODE");
            dba.execute("SELECT pg_switch_wal()");
            servers.await(
                    () -> isTrue(onB, "SELECT count(*) > 0 FROM pg_locks WHERE relation = 'pg_authid'::regclass"),
                    () -> "locked on b");
            a.restartAgent();
            requireLocked(a, ServerProcess.REFUSING_PRIMARY);
            b.done(b.server().stopFast(LIMIT));

            assertThat(b.failed(b.server().startFenced(LIMIT))).contains("locked a system catalog");

            requireLocked(b, ServerProcess.REFUSING);
            b.done(b.server().follow(a.asUpstream(), LIMIT));
            dba.execute("ROLLBACK");
        }
        servers.await(() -> a.server().observe().process() == ServerProcess.PRIMARY, () -> "a is seen again");
        servers.await(
                () -> b.server().observe().receiver().isStreaming(),
                () -> "b is seen again: " + b.server().observe());
    }

    private void requireLocked(TestServer server, ServerProcess process) {
        servers.await(
                () -> server.server().observe().process() == process,
                () -> "logins wait: " + server.server().observe());
        assertThat(server.server().problems()).anyMatch(text -> text.contains("locked a system catalog"));
    }

    @Tag("slow")
    @Test
    void a_primary_that_rejects_all_agent_roles_keeps_serving_and_is_recognized_as_primary() throws Exception {
        servers.makePrimary(a);
        assertThat(a.observe().process()).isEqualTo(ServerProcess.PRIMARY);
        try (ServerSession dba = a.openSession()) {
            dba.execute("ALTER ROLE postgres NOLOGIN; ALTER ROLE " + ROLE + " NOLOGIN");
            assertThat(a.observe().process())
                    .as("observed through the existing session")
                    .isEqualTo(ServerProcess.PRIMARY);

            a.restartAgent();

            ServerObservation seen = a.observe();
            assertThat(seen.process()).isEqualTo(ServerProcess.REFUSING_PRIMARY);
            assertThat(seen.admitsClients()).isTrue();
            assertThat(seen.epoch()).isEqualTo(new Epoch(2));
            assertThat(seen.position().orElseThrow().timeline().number()).isEqualTo(2);
            assertThat(seen.writesHang()).isFalse();
            assertThat(a.queryAsApplication("SELECT 1")).containsExactly("1");
            assertThat(a.failed(a.server().checkpoint(LIMIT))).contains("not permitted to log in (SQLSTATE 28000)");
            dba.execute("ALTER ROLE postgres LOGIN");
        }
        servers.await(() -> a.server().observe().process() == ServerProcess.PRIMARY, () -> "a is seen again");
    }
}

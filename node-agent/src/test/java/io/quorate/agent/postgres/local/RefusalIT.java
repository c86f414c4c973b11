package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.WalPosition;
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
class RefusalIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String ROLE = "quorate_agent";

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void make() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void the_agents_own_role_is_kept_and_nobody_gets_in_as_it_by_tcp() throws IOException {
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

    @Test
    void members_of_a_group_of_that_name_become_no_superusers() {
        servers.makePrimary(a);
        a.execute("ALTER ROLE " + ROLE + " NOSUPERUSER; CREATE ROLE anna; GRANT " + ROLE + " TO anna");

        a.done(a.server().prepareForClients(LIMIT));

        assertThat(a.query("SELECT rolsuper FROM pg_roles WHERE rolname = '" + ROLE + "'"))
                .containsExactly("f");
    }

    @Test
    void a_role_that_may_not_log_in_and_a_database_that_is_closed_are_named_and_the_agent_goes_on()
            throws SQLException {
        servers.makePrimary(a);
        try (ServerSession dba = a.openSession()) {
            dba.execute("ALTER ROLE postgres NOLOGIN");
            requireNamed("role \"postgres\" is not permitted to log in (SQLSTATE 28000)", "ALTER ROLE postgres");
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

        requireNamed("database \"postgres\" is not currently accepting connections", "ALLOW_CONNECTIONS true");
        a.executeIn("appdb", "CREATE DATABASE made_meanwhile");
    }

    @Test
    void a_superuser_and_a_database_that_were_renamed_are_named_and_the_agent_goes_on() throws Exception {
        servers.makePrimary(a);
        a.execute("ALTER ROLE app SUPERUSER");
        try (Connection dba = a.connectAsApplication();
                Statement statement = dba.createStatement()) {
            statement.execute("ALTER ROLE postgres RENAME TO somebody");
            requireNamed("role \"postgres\" does not exist (SQLSTATE 28000)", "postgres.superuser");
            statement.execute("ALTER ROLE somebody RENAME TO postgres");

            // ALTER DATABASE waits for the terminated sessions to exit.
            statement.execute("DO $$ BEGIN PERFORM pg_terminate_backend(pid) FROM pg_stat_activity"
                    + " WHERE datname = 'postgres'; ALTER DATABASE postgres RENAME TO management; END $$");

            requireNamed("database \"postgres\" does not exist (SQLSTATE 3D000)", "CREATE DATABASE");
        }
    }

    private static boolean isTrue(ServerSession session, String sql) {
        try {
            return session.isTrue(sql);
        } catch (SQLException e) {
            throw new AssertionError(sql, e);
        }
    }

    private static void lookAfter(TestServer server) {
        try {
            server.upkeep().look(true, LIMIT);
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Asserts that observations, operations and a restarted agent still work, and that the problem is reported with its
     * hint.
     */
    private void requireNamed(String words, String remedy) {
        a.done(a.server().keepSlots(Set.of(b.settings().node()), LIMIT));
        servers.await(
                () -> a.server().observe().process() == ServerProcess.PRIMARY
                        && a.server().problems().stream()
                                .anyMatch(text -> text.contains(words) && text.contains(remedy)),
                () -> words + " is reported: " + a.server().problems() + " " + a.server().observe());
        a.restartAgent();
        assertThat(a.look().process()).isEqualTo(ServerProcess.PRIMARY);
        a.done(a.server().admitClients(LIMIT));
        lookAfter(a);
        assertThat(a.server().problems()).anyMatch(text -> text.contains(words));
    }

    @Test
    void a_server_without_a_free_connection_is_looked_at_and_worked_on_also_by_a_fresh_agent() throws Exception {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        try (TakenConnections taken = TakenConnections.ofAll(a, a)) {
            requireNamed("(SQLSTATE 53300)", "max_connections");
            SyncSet set = new SyncSet(Set.of(b.settings().node()), 1);
            a.done(a.server().applySync(new Epoch(2), set, LIMIT));
            assertThat(a.look().replication().configured()).contains(set);
            assertThat(taken.areOpen()).isTrue();
        }
    }

    @Test
    void with_no_room_of_any_kind_the_agent_goes_on_with_what_it_has_and_notices_when_that_hangs() throws Exception {
        Files.writeString(a.settings().userConfig(), "max_wal_senders = 4\n");
        servers.makePrimary(a);
        assertThat(a.look().process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(a.upkeep().look(true, LIMIT)).isEmpty();
        try (TakenConnections taken = TakenConnections.ofEveryKind(a, TestServers.REPLICATION_PASSWORD)) {
            a.done(a.server().keepSlots(Set.of(b.settings().node()), LIMIT));
            assertThat(a.look().process()).isEqualTo(ServerProcess.PRIMARY);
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

    @Test
    void a_full_server_that_has_answered_nobody_for_a_while_lives_when_it_goes_on() throws Exception {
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
    void a_postmaster_that_can_make_no_process_lives() throws Exception {
        servers.makePrimary(a);
        long postmaster = a.processes().postmaster().orElseThrow();
        limitProcesses(postmaster, "1");

        a.restartAgent();

        assertThat(a.look().process()).isEqualTo(ServerProcess.REFUSING_PRIMARY);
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

    @Test
    void a_standby_without_a_free_connection_is_promoted() throws SQLException, IOException {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        try (TakenConnections taken = TakenConnections.ofAll(b, a)) {
            assertThat(b.look().process()).isEqualTo(ServerProcess.IN_RECOVERY);
            a.done(a.server().stopFast(LIMIT));
            b.done(b.server().cutReceiver(new Epoch(2), LIMIT));

            servers.promote(b, 3);

            assertThat(b.look().process()).isEqualTo(ServerProcess.PRIMARY);
            assertThat(taken.areOpen()).isFalse();
        }
    }

    @Test
    void a_standby_in_which_the_superuser_may_not_log_in_is_promoted_and_it_may_again() throws Exception {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        a.execute("ALTER ROLE postgres NOLOGIN");
        WalPosition end = a.done(a.server().stopFast(LIMIT));
        servers.await(() -> b.look().position().orElseThrow().lsn().isAfter(end.lsn()), () -> "b has all");
        b.done(b.server().stopFast(LIMIT));
        b.done(b.server().startFenced(LIMIT));

        servers.promote(b, 3);

        b.upkeep().look(true, LIMIT);
        assertThat(b.query("SELECT rolcanlogin FROM pg_roles WHERE rolname = 'postgres'"))
                .containsExactly("t");
        b.restartAgent();
        assertThat(b.look().process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(b.server().problems()).isEmpty();
    }

    @Test
    void a_trigger_that_lets_nobody_log_in_keeps_no_agent_out_and_no_other_node() throws Exception {
        servers.makePrimary(a);
        assumeThat(a.look().version()).as("PostgreSQL 17 or later").matches("(1[7-9]|[2-9][0-9]).*");
        a.execute("CREATE FUNCTION no_entry() RETURNS event_trigger LANGUAGE plpgsql"
                + " AS $$ BEGIN RAISE EXCEPTION 'nobody may log in'; END $$");
        a.execute("CREATE EVENT TRIGGER no_entry ON login EXECUTE FUNCTION no_entry()");
        a.execute("ALTER EVENT TRIGGER no_entry ENABLE ALWAYS");

        a.restartAgent();
        assertThat(a.look().process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(a.upkeep().look(true, LIMIT)).isEmpty();
        servers.makeStandby(b, a);
        assertThat(b.look().admitsClients()).isTrue();
        b.done(b.server().rewindTo(a.asUpstream(), LIMIT));
    }

    @Test
    void a_library_for_every_session_that_a_standby_lacks_keeps_the_agent_not_out_and_is_named() throws Exception {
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
        assertThat(b.look().process()).isEqualTo(ServerProcess.IN_RECOVERY);
        b.done(b.server().stopFast(LIMIT));
        servers.startStandby(b, a);
        assertThat(b.look().admitsClients()).isTrue();
        assertThat(b.upkeep().look(false, LIMIT)).isEmpty();
        assertThat(b.server().problems())
                .anySatisfy(text -> assertThat(text).contains("library missing is not installed here"));
    }

    @Test
    void a_standby_in_which_no_role_of_the_agents_may_log_in_follows_and_is_cured_by_its_primary() throws SQLException {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        try (ServerSession dba = a.openSession();
                ServerSession onB = b.openSession()) {
            dba.execute("ALTER ROLE postgres NOLOGIN; ALTER ROLE " + ROLE + " NOLOGIN");
            servers.await(
                    () -> isTrue(onB, "SELECT every(NOT rolcanlogin) FROM pg_roles WHERE rolsuper"), () -> "the change has reached b");
            b.done(b.server().stopFast(LIMIT));

            assertThat(b.failed(b.server().startFenced(LIMIT))).contains("not permitted to log in (SQLSTATE 28000)");

            ServerObservation seen = b.look();
            assertThat(seen.process()).isEqualTo(ServerProcess.REFUSING);
            assertThat(seen.receiver().upstream()).isEmpty();
            b.done(b.server().follow(a.asUpstream(), LIMIT));
            assertThat(b.look().receiver().upstream()).contains(a.settings().node());
            assertThat(b.look().epoch()).isEqualTo(new Epoch(2));
            assertThat(b.server().problems()).anyMatch(text -> text.contains("SQLSTATE 28000"));

            dba.execute("ALTER ROLE postgres LOGIN");
        }
        servers.await(
                () -> b.server().observe().receiver().isStreaming(),
                () -> "b is seen again: " + b.server().observe());
        assertThat(b.look().admitsClients()).isFalse();
        assertThat(a.look().replication().standbys())
                .as("the standby streams without counting as synchronous")
                .isEmpty();
        b.done(b.server().follow(a.asUpstream(), LIMIT));
        servers.await(() -> !a.look().replication().standbys().isEmpty(), () -> "b is listed as a standby: " + a.look());
    }

    @Tag("slow")
    @Test
    void a_locked_catalog_keeps_logins_waiting_and_is_no_silence() throws SQLException {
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

    @Test
    void a_primary_in_which_no_role_of_the_agents_may_log_in_serves_and_shows_that_it_is_one() throws Exception {
        servers.makePrimary(a);
        assertThat(a.look().process()).isEqualTo(ServerProcess.PRIMARY);
        try (ServerSession dba = a.openSession()) {
            dba.execute("ALTER ROLE postgres NOLOGIN; ALTER ROLE " + ROLE + " NOLOGIN");
            assertThat(a.look().process()).as("observed through the existing session").isEqualTo(ServerProcess.PRIMARY);

            a.restartAgent();

            ServerObservation seen = a.look();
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

package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.SuspicionSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.repair.ClusterRoles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests which clients can connect and when, and that passwords do not leak. */
@Tag("security")
class AdmissionIT {
    private static final String RELOAD = "received SIGHUP, reloading configuration files";
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer a;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void clients_are_refused_until_they_are_admitted_and_the_sessions_of_a_standby_end_with_its_promotion()
            throws SQLException, IOException {
        servers.initialise(a);
        a.done(a.server().startFenced(LIMIT));
        a.done(a.server().promote(new Timeline(2), new Epoch(2), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));
        a.done(a.server().prepareForClients(LIMIT));
        assertThatThrownBy(() -> a.queryAsApplication("SELECT 1")).hasMessageContaining("no pg_hba.conf entry");

        a.done(a.server().admitClients(LIMIT));
        assertThat(a.queryAsApplication("SELECT current_user")).isEqualTo(List.of("app"));

        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        assertThatThrownBy(() -> a.queryAsApplication("SELECT 1")).hasMessageContaining("no pg_hba.conf entry");
        a.done(a.server().admitClients(LIMIT));
        try (Connection open = a.connectAsApplication()) {
            a.done(a.server().promote(new Timeline(3), new Epoch(3), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));
            assertThat(open.isValid(10)).isFalse();
        }
        assertThatThrownBy(() -> a.queryAsApplication("SELECT 1")).hasMessageContaining("no pg_hba.conf entry");
        assertThat(a.observe().admitsClients()).isFalse();
        a.done(a.server().admitClients(LIMIT));
        a.done(a.server().admitClients(LIMIT));
        assertThat(a.observe().admitsClients()).isTrue();
    }

    @Test
    void a_primary_that_keeps_clients_out_goes_on_and_its_postmaster_answers_until_it_is_stopped()
            throws SQLException, IOException {
        servers.makePrimary(a);
        SuspicionSteps steps = a.server().suspicionSteps().orElseThrow();
        Upstream itself = new Upstream(
                a.settings().node(), a.settings().ownHost(), a.settings().port(), new Epoch(1));

        try (Connection open = a.connectAsApplication()) {
            a.done(steps.refuseClients(LIMIT));
            assertThat(open.isValid(10)).isFalse();
        }
        assertThatThrownBy(() -> a.queryAsApplication("SELECT 1")).hasMessageContaining("no pg_hba.conf entry");
        assertThat(steps.isResponding(itself, LIMIT)).isTrue();
        a.done(a.server().admitClients(LIMIT));
        assertThat(a.queryAsApplication("SELECT current_user")).isEqualTo(List.of("app"));

        a.done(a.server().stopFast(LIMIT));
        assertThat(steps.isResponding(itself, LIMIT)).isFalse();
        assertThat(a.endOfLog()).doesNotContainIgnoringCase("GSS").doesNotContain("startup packet");
    }

    @Test
    void a_promotion_terminates_local_user_sessions_but_not_the_agents_own() throws SQLException {
        servers.initialise(a);
        a.done(a.server().startFenced(LIMIT));
        try (ServerSession operator = a.openSession();
                ServerSession agent = a.openSession()) {
            operator.execute("SET application_name = 'psql'");

            a.done(a.server().promote(new Timeline(2), new Epoch(2), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));

            assertThatThrownBy(() -> operator.execute("SELECT 1")).isInstanceOf(SQLException.class);
            agent.execute("SELECT 1");
        }
    }

    @Test
    void a_slow_login_that_began_before_the_promotion_does_not_become_a_session_after_it() throws IOException {
        servers.makePrimary(a);
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        a.done(a.server().admitClients(LIMIT));
        try (StalledLogin login = StalledLogin.begin(a.settings(), "app", "appdb")) {
            assertThat(a.query("SELECT pid::text FROM pg_stat_activity WHERE usename = 'app'"))
                    .as("no view shows it")
                    .isEmpty();

            servers.promote(a, 3);

            assertThat(login.isClosedByServer()).isTrue();
        }
    }

    @Test
    void invalid_user_hba_rules_keep_clients_out_and_are_reported() throws IOException {
        servers.makePrimary(a);
        Files.writeString(a.settings().userHba(), "host all all everywhere\n", StandardOpenOption.APPEND);

        String reason = a.failed(a.server().admitClients(LIMIT));

        assertThat(reason).contains(a.settings().userHba().toString());
        assertThat(a.observe().admitsClients()).isFalse();
    }

    @Test
    void a_standby_is_pointed_at_its_upstream_and_accepts_connections_with_one_reload() throws IOException {
        servers.makePrimary(a);
        TestServer b = servers.node(1);
        b.done(b.server().cloneFrom(a.asUpstream(), LIMIT));
        b.done(b.server().startFenced(LIMIT));
        assertThat(b.log()).doesNotContain(RELOAD);

        b.done(b.server().follow(a.asUpstream(), LIMIT));

        assertThat(b.observe().admitsClients()).isTrue();
        assertThat(b.log()).containsOnlyOnce(RELOAD);
    }

    @Test
    void a_standby_streams_even_if_the_hba_rules_cannot_be_read() throws IOException {
        servers.makePrimary(a);
        TestServer b = servers.node(1);
        b.done(b.server().cloneFrom(a.asUpstream(), LIMIT));
        b.done(b.server().startFenced(LIMIT));
        Files.write(b.settings().userHba(), "host all all all md5\n".getBytes(StandardCharsets.UTF_16));

        b.failed(b.server().follow(a.asUpstream(), LIMIT));

        servers.await(() -> b.observe().receiver().isStreaming(), () -> "it streams");
        assertThat(b.observe().admitsClients()).isFalse();
    }

    @Test
    void passwords_are_in_no_log_and_in_no_arguments_even_when_every_statement_is_logged() throws IOException {
        Files.writeString(
                a.settings().userConfig(),
                "log_statement = 'all'\nlog_min_duration_statement = 0\nlog_connections = on\n");
        servers.makePrimary(a);
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        a.done(a.server().prepareForClients(LIMIT));

        for (String password : List.of("r3plication", "appl1cation")) {
            assertThat(a.log()).doesNotContain(password);
            assertThat(b.log()).doesNotContain(password);
            for (long pid : a.processes().all()) {
                assertThat(argumentsOf(pid)).doesNotContain(password);
            }
        }
        assertThat(a.log()).contains("connection authorized").doesNotContain("SCRAM-SHA-256$");
        assertThat(Files.getPosixFilePermissions(a.settings().state().resolve("passfile")))
                .hasSize(2);
    }

    @Test
    void an_existing_role_keeps_its_password_and_slots_of_former_members_are_dropped()
            throws IOException, SQLException {
        servers.makePrimary(a);
        assertThat(a.query("SELECT description FROM pg_shdescription WHERE objoid >= 16384"))
                .containsExactly(ClusterRoles.CREATED_COMMENT, ClusterRoles.CREATED_COMMENT);
        Path file = a.settings().secrets().resolve("application.password");
        String original = Files.readString(file);
        Files.writeString(file, "an0ther one\n");

        a.done(a.server().prepareForClients(LIMIT));

        assertThatThrownBy(() -> a.queryAsApplication("SELECT 1")).hasMessageContaining("password authentication");
        Files.writeString(file, original);
        assertThat(a.queryAsApplication("SELECT 1::text")).isEqualTo(List.of("1"));

        a.execute("SELECT pg_create_physical_replication_slot('mine')");
        a.done(a.server().reconcileSlots(Set.of(new NodeId("node-x"), new NodeId("node-y")), LIMIT));
        a.done(a.server().reconcileSlots(Set.of(new NodeId("node-y")), LIMIT));
        assertThat(a.query("SELECT slot_name FROM pg_replication_slots ORDER BY 1"))
                .isEqualTo(List.of("mine", "quorate_node_y"));
    }

    private static String argumentsOf(long pid) throws IOException {
        Path arguments = Path.of("/proc/" + pid + "/cmdline");
        return Files.exists(arguments)
                ? new String(Files.readAllBytes(arguments), StandardCharsets.UTF_8).replace('\0', ' ')
                : "";
    }

    /** A named pipe in place of a WAL segment holds up the replay until the start asks whether another node is the primary. */
    @Test
    void a_long_replay_beside_a_primary_closes_the_tcp_port_until_the_next_start()
            throws IOException, InterruptedException {
        TestServer b = servers.node(1);
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        servers.await(() -> b.observe().receiver().isStreaming(), servers::logs);
        b.execute("SELECT pg_wal_replay_pause()");
        // This WAL exceeds the read-ahead of recovery, so the standby is consistent before it opens the pipe.
        a.execute("CREATE TABLE backlog AS SELECT generate_series(1, 50000)");
        a.execute("SELECT pg_switch_wal(); CREATE TABLE after_switch ()");
        Path segment = b.dataFile("pg_wal/"
                + a.query("SELECT pg_walfile_name(pg_current_wal_lsn())").get(0));
        servers.await(() -> Files.exists(segment), servers::logs);
        b.done(b.server().stopFast(LIMIT));
        Path aside = Files.move(segment, servers.root().resolve("segment"));
        NamedPipe.at(segment);

        b.done(b.server().startFenced(LIMIT, () -> replacePipe(segment, aside)));

        assertThat(b.query("SHOW listen_addresses")).containsExactly("");
        assertThatThrownBy(() -> b.queryAsApplication("SELECT 1")).hasMessageContaining("refused");
        b.done(b.server().stopFast(LIMIT));
        b.done(b.server().startFenced(LIMIT));
        assertThatThrownBy(() -> b.queryAsApplication("SELECT 1")).hasMessageContaining("no pg_hba.conf entry");
    }

    @Tag("slow")
    @Test
    void a_promotion_opens_the_port_even_if_the_lock_file_does_not_show_that_it_is_closed() throws Exception {
        servers.initialise(a);
        a.done(a.server().startFenced(LIMIT));
        a.done(a.server().rejoinSteps().orElseThrow().restartWithoutTcp(LIMIT));
        Path lock = a.dataFile("postmaster.pid");
        Files.write(lock, Files.readAllLines(lock).subList(0, 5));

        servers.promote(a, 3);

        assertThat(a.queryAsApplication("SELECT 1")).containsExactly("1");
    }

    /** Opens the pipe, which releases its reader, and puts the file in its place. */
    private static boolean replacePipe(Path pipe, Path file) {
        try (FileChannel open = FileChannel.open(pipe, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            Files.move(file, pipe, StandardCopyOption.ATOMIC_MOVE);
            return open.isOpen();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

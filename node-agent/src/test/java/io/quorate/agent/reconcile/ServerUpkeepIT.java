package io.quorate.agent.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.SyncList;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.consensus.model.SyncSet;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the agent handles manual changes to the roles and parameters that the cluster relies on. */
class ServerUpkeepIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    /** This is the value that initdb writes. Without it, PostgreSQL 13 and 14 use a smaller default. */
    private static final String INITIAL_BUFFERS = "\nshared_buffers = 128MB";

    private TestServers servers;
    private TestServer a;
    private ServerUpkeep upkeep;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        servers.makePrimary(a);
        upkeep = a.upkeep();
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private List<String> look() throws IOException, InterruptedException {
        return upkeep.look(true, LIMIT);
    }

    /** Connects as another node would, and returns the result of a test query or the error message. */
    private String enter() {
        ServerSessions sessions = new ServerSessions(
                a.settings(), new ServerFiles(a.settings().data(), a.settings().state()), new Problems());
        try (ServerSession session =
                sessions.openUpstream(a.asUpstream(), TestServers.REPLICATION_PASSWORD, Deadline.in(LIMIT))) {
            return session.text("SELECT length(pg_read_binary_file('PG_VERSION'))::text");
        } catch (SQLException e) {
            return String.valueOf(e.getMessage());
        }
    }

    @Test
    void a_database_that_nobody_has_changed_is_left_alone() throws Exception {
        assertThat(look()).isEmpty();
        assertThat(a.server().problems()).isEmpty();
    }

    @Test
    void looking_after_a_server_writes_nothing_into_its_log() throws Exception {
        assertThat(a.log()).doesNotContain("skipping missing configuration file");
        Files.writeString(a.settings().userConfig(), "include_if_exists = 'tuning.conf'\n", StandardOpenOption.APPEND);

        assertThat(look()).isEmpty();

        // Processes that have just reloaded the configuration log a missing file too, but without a statement.
        assertThat(a.log()).doesNotContain("STATEMENT");
    }

    @Test
    void whatever_keeps_the_other_nodes_out_is_taken_back_and_named() throws Exception {
        assertThat(enter()).isEqualTo("3");
        for (String change : List.of(
                "ALTER ROLE quorate_replication PASSWORD 'x'",
                "SET password_encryption = 'md5'; ALTER ROLE quorate_replication PASSWORD '"
                        + TestServers.REPLICATION_PASSWORD + "'",
                "ALTER ROLE quorate_replication PASSWORD NULL",
                "ALTER ROLE quorate_replication NOLOGIN",
                "ALTER ROLE quorate_replication VALID UNTIL '2001-01-01'",
                "ALTER ROLE quorate_replication CONNECTION LIMIT 0",
                "ALTER ROLE quorate_replication SET session_preload_libraries = 'no_such_library'",
                "ALTER ROLE quorate_replication IN DATABASE postgres SET session_preload_libraries = 'no_such_library'",
                "REVOKE CONNECT ON DATABASE postgres FROM PUBLIC",
                "REVOKE EXECUTE ON FUNCTION pg_read_binary_file(text) FROM quorate_replication",
                "ALTER ROLE quorate_replication RENAME TO somebody")) {
            a.execute(change);
            assertThat(enter()).as(change).isNotEqualTo("3");

            assertThat(look())
                    .as(change)
                    .isNotEmpty()
                    .allSatisfy(what -> assertThat(what).contains("quorate_replication"));

            assertThat(enter()).as(change).isEqualTo("3");
            assertThat(look()).as(change).isEmpty();
            assertThat(a.server().problems()).as(change).isEmpty();
        }
        a.execute("ALTER ROLE quorate_replication NOREPLICATION");
        assertThat(look()).singleElement().asString().endsWith("role quorate_replication (REPLICATION)");
        assertThat(a.log()).doesNotContain("SCRAM-SHA-256$");
    }

    @Test
    void the_applications_role_and_database_are_their_owners() throws Exception {
        a.execute("ALTER ROLE app PASSWORD 'his own'");
        a.execute("ALTER DATABASE appdb RENAME TO his_own");

        assertThat(look()).isEmpty();

        assertThat(a.query("SELECT datname FROM pg_database WHERE datname LIKE 'appdb'"))
                .isEmpty();
        assertThat(a.query("SELECT rolcanlogin::text FROM pg_roles WHERE rolname = 'app'"))
                .containsExactly("true");
        a.execute("ALTER ROLE app NOLOGIN");
        assertThat(look()).isEmpty();
    }

    @Test
    void what_cannot_be_put_right_is_told_until_it_is() throws Exception {
        try (ServerSession person = a.openSession()) {
            person.execute("BEGIN");
            person.execute("ALTER ROLE quorate_replication NOLOGIN");
            a.execute("ALTER DATABASE postgres CONNECTION LIMIT 0");
            assertThat(look()).as("not committed").isEmpty();
            person.execute("COMMIT");
            person.execute("BEGIN");
            person.execute("ALTER ROLE quorate_replication VALID UNTIL '2001-01-01'");

            assertThat(look()).isEmpty();

            assertThat(a.server().problems())
                    .satisfiesExactly(
                            role -> assertThat(role)
                                    .contains("role quorate_replication (LOGIN)", "cannot be put right", "lock"),
                            database -> assertThat(database).contains("CONNECTION LIMIT -1"));
            person.execute("ROLLBACK");
        }
        a.execute("ALTER DATABASE postgres CONNECTION LIMIT -1");
        assertThat(look()).singleElement().asString().endsWith("role quorate_replication (LOGIN)");
        assertThat(a.server().problems()).isEmpty();
    }

    @Test
    void a_standby_writes_nothing_and_gets_what_its_primary_has_put_right() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        a.execute("ALTER ROLE quorate_replication PASSWORD 'x'");

        assertThat(b.upkeep().look(false, LIMIT)).isEmpty();
        assertThat(b.upkeep().look(true, LIMIT)).as("the node was the primary a moment ago").isEmpty();
        assertThat(look()).singleElement().asString().endsWith("role quorate_replication (PASSWORD)");

        b.done(b.server().stopFast(LIMIT));
        servers.startStandby(b, a);
    }

    @Test
    void another_password_in_the_files_of_the_nodes_takes_effect_by_itself() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        Files.writeString(a.settings().secrets().resolve("replication.password"), "another\n");

        assertThat(look()).singleElement().asString().endsWith("role quorate_replication (PASSWORD)");
        assertThat(b.upkeep().look(false, LIMIT)).isEmpty();

        String senders = "SELECT pid::text FROM pg_stat_replication WHERE state = 'streaming'";
        List<String> before = a.query(senders);
        a.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_replication");
        servers.await(
                () -> a.query(senders).stream().anyMatch(sender -> !before.contains(sender)),
                () -> "node-b streams with the new password");
    }

    private static void setBySystem(TestServer node, String name, String value) {
        node.execute("ALTER SYSTEM SET " + name + " = '" + value + "'");
        node.execute("SELECT pg_reload_conf()");
    }

    private void awaitShown(TestServer node, String name, String value) {
        servers.await(
                () -> node.query("SHOW " + name).get(0).equals(value),
                () -> name + " is '" + value + "': " + node.query("SHOW " + name));
    }

    @Test
    void what_alter_system_has_switched_off_is_on_again_on_every_node_and_told() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        ServerUpkeep upkeepOfB = b.upkeep();
        a.execute("ALTER SYSTEM SET work_mem = '7MB'");
        Map<String, String> wishes = Map.of(
                "fsync", "off",
                "full_page_writes", "off",
                "wal_sender_timeout", "0",
                "wal_receiver_status_interval", "0");
        for (var wish : wishes.entrySet()) {
            for (TestServer node : List.of(a, b)) {
                String before = node.query("SHOW " + wish.getKey()).get(0);
                setBySystem(node, wish.getKey(), wish.getValue());
                awaitShown(node, wish.getKey(), wish.getValue());

                List<String> told = node == a ? look() : upkeepOfB.look(false, LIMIT);

                awaitShown(node, wish.getKey(), before);
                assertThat(told)
                        .singleElement()
                        .asString()
                        .startsWith("took back " + wish.getKey() + " = '" + wish.getValue() + "' (ALTER SYSTEM): ");
                assertThat(node.server().problems()).containsAll(told);
            }
        }
        assertThat(look()).isEmpty();
        assertThat(a.query("SHOW work_mem")).containsExactly("7MB");
    }

    @Test
    void the_replication_timeouts_of_an_earlier_version_are_replaced_without_a_report() throws Exception {
        Path file = a.settings().state().resolve("postgresql.conf");
        Files.writeString(
                file,
                Files.readString(file)
                        .replace("wal_receiver_status_interval = '2s'", "wal_receiver_status_interval = '10s'")
                        .replace("wal_receiver_timeout = '60s'", "wal_receiver_timeout = '5s'"));
        a.execute("SELECT pg_reload_conf()");
        awaitShown(a, "wal_receiver_timeout", "5s");

        assertThat(look()).isEmpty();

        awaitShown(a, "wal_receiver_timeout", "1min");
        awaitShown(a, "wal_receiver_status_interval", "2s");
        assertThat(a.server().problems()).isEmpty();
    }

    @Test
    void a_standby_that_was_pointed_elsewhere_streams_again_and_its_promotion_proves_anew_that_commits_wait()
            throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        setBySystem(b, "synchronous_standby_names", "");
        setBySystem(b, "primary_conninfo", "host=127.0.0.1 port=1");
        servers.await(() -> !b.look().receiver().isStreaming(), () -> "the stream has ended");

        assertThat(b.upkeep().look(false, LIMIT)).hasSize(2);

        servers.await(() -> b.look().receiver().isStreaming(), () -> "it streams again");
        awaitShown(b, "synchronous_standby_names", SyncList.blocked());
        assertThat(Files.readString(b.settings().state().resolve("standbys.conf")))
                .doesNotContain("Waiting is on");
    }

    @Test
    void the_list_of_standbys_on_a_primary_is_left_to_who_proves_it() throws Exception {
        String list = a.query("SHOW synchronous_standby_names").get(0);
        setBySystem(a, "synchronous_standby_names", "nobody");

        assertThat(look()).isEmpty();

        assertThat(a.query("SHOW synchronous_standby_names")).containsExactly("nobody");
        a.done(a.server().applySync(a.epoch(), SyncSet.NOBODY, LIMIT));
        assertThat(a.query("SHOW synchronous_standby_names")).containsExactly(list);
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .contains("took back synchronous_standby_names = 'nobody'");
    }

    @Test
    void the_nodes_own_file_takes_no_promise_away() throws Exception {
        Path file = a.settings().userConfig();
        Files.writeString(file, "synchronous_commit = off\nwal_level = minimal\nfsync = off\nport = 1\n");
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 3);

        assertThat(a.queryAsApplication("SHOW synchronous_commit")).containsExactly("on");
        assertThat(a.query("SHOW wal_level")).containsExactly("replica");
        assertThat(look()).isEmpty();
        assertThat(a.server().problems())
                .hasSize(4)
                .allSatisfy(problem -> assertThat(problem).contains(" (" + file + ") has no effect: "));

        Files.writeString(
                file,
                "synchronous_commit = remote_apply\nfsync = on\narchive_command = 'echo B\u00FCro'\n",
                StandardCharsets.ISO_8859_1);
        assertThat(look()).isEmpty();
        servers.await(
                () -> showToApplication("synchronous_commit").equals("remote_apply"), () -> "the user's value is back");
        assertThat(a.server().problems()).isEmpty();
    }

    @Test
    void what_waits_for_a_restart_is_told_also_where_no_settings_are_those_of_all_nodes() throws Exception {
        setBySystem(a, "max_connections", "150");
        servers.await(
                () -> a.query("SELECT 1 FROM pg_settings WHERE pending_restart").size() == 1, () -> "the configuration has been reloaded");

        assertThat(look()).isEmpty();
        assertThat(a.server().problems()).containsExactly("max_connections is 100, and 150 after a restart");

        setBySystem(a, "max_connections", "100");
        servers.await(
                () -> a.query("SELECT 1 FROM pg_settings WHERE pending_restart").isEmpty(), () -> "the configuration has been reloaded");
        assertThat(look()).isEmpty();
        assertThat(a.server().problems()).isEmpty();
    }

    /** PostgreSQL treats a removed line as a change even if the line set the default value. */
    @Test
    void a_restart_that_would_change_nothing_is_not_told() throws Exception {
        assertThat(Files.readString(a.settings().userConfig())).contains("\nmax_connections = 100", INITIAL_BUFFERS);

        Files.writeString(a.settings().userConfig(), "work_mem = 5MB" + INITIAL_BUFFERS);
        a.execute("SELECT pg_reload_conf()");
        servers.await(
                () -> a.query("SELECT name FROM pg_settings WHERE pending_restart")
                        .contains("max_connections"),
                () -> "the configuration has been reloaded");

        assertThat(look()).isEmpty();
        assertThat(a.server().problems()).isEmpty();
    }

    @Test
    void a_mistake_in_the_nodes_own_files_is_told_before_a_start_fails_of_it() throws Exception {
        Path config = a.settings().userConfig();
        Path clients = a.settings().userHba();
        String before = Files.readString(clients);
        Files.writeString(config, "# B\u00FCro\nwork_mem = plenty\n", StandardCharsets.ISO_8859_1);
        Files.writeString(clients, before + "# B\u00FCro\nhost everything\n", StandardCharsets.ISO_8859_1);

        assertThat(look()).isEmpty();

        assertThat(a.server().problems())
                .satisfiesExactly(
                        setting -> assertThat(setting).startsWith(config + ":2 work_mem: "),
                        line -> assertThat(line).startsWith(clients + ": 'host everything': "));
        assertThat(a.queryAsApplication("SELECT 1")).containsExactly("1");
        Files.writeString(config, "work_mem = 5MB" + INITIAL_BUFFERS);
        Files.writeString(clients, before);
        assertThat(look()).isEmpty();
        assertThat(a.server().problems()).isEmpty();
    }

    private String showToApplication(String name) {
        try {
            return a.queryAsApplication("SHOW " + name).get(0);
        } catch (SQLException | IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void quorates_own_file_is_written_anew_when_somebody_has_changed_it() throws Exception {
        Path file = a.settings().state().resolve("postgresql.conf");
        String before = Files.readString(file);
        Files.writeString(file, before.replace("fsync = 'on'", "fsync = 'off'"));
        a.execute("SELECT pg_reload_conf()");
        awaitShown(a, "fsync", "off");

        assertThat(look()).singleElement().asString().startsWith("took back fsync = 'off' (" + file + "): ");

        awaitShown(a, "fsync", "on");
        assertThat(file).hasContent(before);
    }

    @Test
    void a_server_that_somebody_started_with_other_settings_is_told() throws Exception {
        a.done(a.server().stopFast(LIMIT));
        Path config = a.settings().state().resolve("postgresql.conf");
        String options = "-c config_file=" + config + " -c fsync=off";
        ProgramRun started = a.byHand(
                "pg_ctl", "start", "-w", "-D", a.settings().data().toString(), "-l", "/dev/null", "-o", options);
        assertThat(started.isSuccess()).as(started.summary()).isTrue();

        assertThat(a.upkeep().look(false, LIMIT)).isEmpty();

        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .startsWith("fsync = 'off' (the running server's command line) holds until this node is restarted");
    }

    @Test
    void who_is_acknowledged_writes_that_a_failover_may_lose_is_told_and_left_so() throws Exception {
        a.execute("CREATE ROLE batch");
        a.execute("ALTER ROLE batch SET synchronous_commit = off");
        a.execute("ALTER DATABASE appdb SET synchronous_commit = local");
        a.execute("ALTER ROLE app IN DATABASE postgres SET synchronous_commit = remote_apply");

        assertThat(look()).isEmpty();

        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .startsWith("ALTER DATABASE appdb SET synchronous_commit = 'local' holds: ")
                .endsWith("ALTER DATABASE appdb RESET synchronous_commit");
        assertThat(a.queryAsApplication("SHOW synchronous_commit")).containsExactly("local");
    }

    @Test
    void sessions_that_cannot_write_are_told_with_what_keeps_them_from_it() throws Exception {
        a.execute("ALTER DATABASE postgres SET default_transaction_read_only = off");
        a.execute("ALTER ROLE ALL SET default_transaction_read_only = tru");

        assertThat(look()).isEmpty();

        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .startsWith(
                        "ALTER ROLE ALL SET default_transaction_read_only = 'tru' holds: such sessions cannot write")
                .endsWith("ALTER ROLE ALL RESET default_transaction_read_only");
    }

    @Test
    void a_library_that_a_node_lacks_is_named_there_before_the_server_is_stopped() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        a.execute("CREATE ROLE batch");
        a.execute("ALTER ROLE app SET session_preload_libraries = 'no_such_audit'");
        a.execute("ALTER ROLE batch SET local_preload_libraries = ''");
        b.execute("ALTER SYSTEM SET shared_preload_libraries = 'pg_stat_statements', 'no_such_cron'");
        b.execute("SELECT pg_reload_conf()");
        String role = "ALTER ROLE app SET session_preload_libraries = 'no_such_audit' holds";
        servers.await(
                () -> b.query(
                                        "SELECT rolname FROM pg_db_role_setting JOIN pg_roles r ON r.oid = setrole WHERE rolname IN ('app', 'batch')")
                                .size()
                        == 2,
                () -> "node-b has replayed the role settings");

        assertThat(look()).isEmpty();
        assertThat(b.upkeep().look(false, LIMIT)).isEmpty();

        assertThat(a.server().problems())
                .satisfiesExactly(
                        app -> assertThat(app).contains(role, "PGOPTIONS='-c session_preload_libraries='"),
                        batch -> assertThat(batch).contains("ALTER ROLE batch RESET local_preload_libraries"));
        assertThat(b.server().problems())
                .satisfiesExactly(
                        start -> assertThat(start)
                                .startsWith("library no_such_cron, which shared_preload_libraries names"),
                        app -> assertThat(app).contains(role),
                        batch -> assertThat(batch).contains("library \"\" is not installed here"));
        assertThat(b.failed(b.server().checkpoint(LIMIT))).contains("no_such_cron", "would not start again");
        a.done(a.server().checkpoint(LIMIT));
    }
}

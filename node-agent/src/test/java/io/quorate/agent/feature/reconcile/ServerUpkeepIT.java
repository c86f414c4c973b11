package io.quorate.agent.feature.reconcile;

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
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how the agent handles manual changes to the roles and parameters that the cluster relies on. */
@Tag("maintenance")
class ServerUpkeepIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    /** This is the value that initdb writes. Without it, PostgreSQL 13 and 14 use a smaller default. */
    private static final String INITIAL_BUFFERS = "\nshared_buffers = 128MB";

    private TestServers servers;
    private TestServer a;
    private ServerRepair upkeep;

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

    private List<String> reconcile() throws IOException, InterruptedException {
        return upkeep.reconcile(true, LIMIT);
    }

    /** Connects as another node would, and returns the result of a test query or the error message. */
    private String connectAsPeer() {
        ServerSessions sessions = new ServerSessions(
                a.settings(), new ServerFiles(a.settings().data(), a.settings().state()), new Problems());
        try (ServerSession session =
                sessions.openUpstream(a.asUpstream(), TestServers.REPLICATION_PASSWORD, Deadline.in(LIMIT))) {
            return session.text("SELECT length(pg_read_binary_file('PG_VERSION'))::text");
        } catch (SQLException e) {
            return String.valueOf(e.getMessage());
        }
    }

    @Tag("slow")
    @Test
    void the_fingerprint_changes_with_a_parameter_or_a_role() throws Exception {
        assertThat(reconcile()).isEmpty();
        servers.await(() -> upkeep.fingerprint(LIMIT).equals(upkeep.fingerprint(LIMIT)), () -> "a stable fingerprint");
        for (String edit :
                List.of("ALTER SYSTEM SET fsync = off", "CREATE ROLE r", "ALTER ROLE r SET work_mem = 999")) {
            List<?> before = upkeep.fingerprint(LIMIT);
            a.execute(edit);
            assertThat(upkeep.fingerprint(LIMIT)).as(edit).isNotEqualTo(before);
        }
    }

    @Test
    void an_unchanged_database_is_left_alone_and_an_edit_without_effect_is_reported() throws Exception {
        assertThat(reconcile()).isEmpty();
        assertThat(a.server().problems()).isEmpty();

        Files.writeString(a.dataFile("postgresql.conf"), "work_mem = 9MB\n", StandardOpenOption.APPEND);

        assertThat(reconcile()).isEmpty();
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .startsWith(a.dataFile("postgresql.conf") + " was edited");
    }

    @Tag("slow")
    @Test
    void reconciling_a_server_writes_nothing_to_its_log() throws Exception {
        assertThat(a.log()).doesNotContain("skipping missing configuration file");
        Files.writeString(a.settings().userConfig(), "include_if_exists = 'tuning.conf'\n", StandardOpenOption.APPEND);

        assertThat(reconcile()).isEmpty();

        // Processes that have just reloaded the configuration log a missing file too, but without a statement.
        assertThat(a.log()).doesNotContain("STATEMENT");
    }

    @Test
    void changes_that_lock_out_other_nodes_are_reverted_and_reported() throws Exception {
        assertThat(connectAsPeer()).isEqualTo("3");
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
                "ALTER ROLE quorate_replication RENAME TO renamed_role")) {
            a.execute(change);
            assertThat(connectAsPeer()).as(change).isNotEqualTo("3");

            assertThat(reconcile())
                    .as(change)
                    .isNotEmpty()
                    .allSatisfy(what -> assertThat(what).contains("quorate_replication"));

            assertThat(connectAsPeer()).as(change).isEqualTo("3");
            assertThat(reconcile()).as(change).isEmpty();
            assertThat(a.server().problems()).as(change).isEmpty();
        }
        a.execute("ALTER ROLE quorate_replication NOREPLICATION");
        assertThat(reconcile()).singleElement().asString().endsWith("role quorate_replication (REPLICATION)");
        assertThat(a.log()).doesNotContain("SCRAM-SHA-256$");
    }

    @Tag("slow")
    @Test
    void changes_to_the_application_role_and_database_are_not_reverted() throws Exception {
        a.execute("ALTER ROLE app PASSWORD 'his own'");
        a.execute("ALTER DATABASE appdb RENAME TO his_own");

        assertThat(reconcile()).isEmpty();

        assertThat(a.query("SELECT datname FROM pg_database WHERE datname LIKE 'appdb'"))
                .isEmpty();
        assertThat(a.query("SELECT rolcanlogin::text FROM pg_roles WHERE rolname = 'app'"))
                .containsExactly("true");
        a.execute("ALTER ROLE app NOLOGIN");
        assertThat(reconcile()).isEmpty();
    }

    @Tag("slow")
    @Test
    void a_change_that_cannot_be_reverted_is_reported_until_it_is_fixed() throws Exception {
        try (ServerSession person = a.openSession()) {
            person.execute("BEGIN");
            person.execute("ALTER ROLE quorate_replication NOLOGIN");
            a.execute("ALTER DATABASE postgres CONNECTION LIMIT 0");
            assertThat(reconcile()).as("not committed").isEmpty();
            person.execute("COMMIT");
            person.execute("BEGIN");
            person.execute("ALTER ROLE quorate_replication VALID UNTIL '2001-01-01'");

            assertThat(reconcile()).isEmpty();

            assertThat(a.server().problems())
                    .satisfiesExactly(
                            role -> assertThat(role)
                                    .contains("role quorate_replication (LOGIN)", "could not repair", "lock"),
                            database -> assertThat(database).contains("CONNECTION LIMIT -1"));
            person.execute("ROLLBACK");
        }
        a.execute("ALTER DATABASE postgres CONNECTION LIMIT -1");
        assertThat(reconcile()).singleElement().asString().endsWith("role quorate_replication (LOGIN)");
        assertThat(a.server().problems()).isEmpty();
    }

    @Tag("slow")
    @Test
    void a_standby_writes_nothing_and_replicates_the_repairs_of_its_primary() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        a.execute("ALTER ROLE quorate_replication PASSWORD 'x'");

        assertThat(b.upkeep().reconcile(false, LIMIT)).isEmpty();
        assertThat(b.upkeep().reconcile(true, LIMIT))
                .as("the node was the primary a moment ago")
                .isEmpty();
        assertThat(reconcile()).singleElement().asString().endsWith("role quorate_replication (PASSWORD)");

        b.done(b.server().stopFast(LIMIT));
        servers.startStandby(b, a);
    }

    @Tag("slow")
    @Test
    void a_changed_password_file_takes_effect_automatically() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        Files.writeString(a.settings().secrets().resolve("replication.password"), "another\n");

        assertThat(reconcile()).singleElement().asString().endsWith("role quorate_replication (PASSWORD)");
        assertThat(b.upkeep().reconcile(false, LIMIT)).isEmpty();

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
    void parameters_disabled_by_alter_system_are_restored_and_reported_on_every_node() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        ServerRepair upkeepOfB = b.upkeep();
        a.execute("ALTER SYSTEM SET work_mem = '7MB'");
        Map<String, String> overrides = Map.of(
                "fsync", "off",
                "full_page_writes", "off");
        for (var override : overrides.entrySet()) {
            for (TestServer node : List.of(a, b)) {
                String before = node.query("SHOW " + override.getKey()).get(0);
                setBySystem(node, override.getKey(), override.getValue());
                awaitShown(node, override.getKey(), override.getValue());

                List<String> reported = node == a ? reconcile() : upkeepOfB.reconcile(false, LIMIT);

                awaitShown(node, override.getKey(), before);
                assertThat(reported)
                        .singleElement()
                        .asString()
                        .startsWith("reset " + override.getKey() + " = '" + override.getValue() + "' (ALTER SYSTEM): ");
                assertThat(node.server().problems()).containsAll(reported);
            }
        }
        assertThat(reconcile()).isEmpty();
        assertThat(a.query("SHOW work_mem")).containsExactly("7MB");
    }

    @Tag("slow")
    @Test
    void the_replication_timeouts_of_an_earlier_version_end_when_all_agents_have_been_upgraded() throws Exception {
        Files.writeString(
                a.settings().state().resolve("postgresql.conf"),
                "wal_receiver_timeout = '5s'\nwal_retrieve_retry_interval = '100ms'\nwal_sender_timeout = '5s'\n",
                StandardOpenOption.APPEND);
        a.execute("SELECT pg_reload_conf()");
        awaitShown(a, "wal_receiver_timeout", "5s");

        assertThat(reconcile()).isEmpty();

        awaitShown(a, "wal_receiver_timeout", "1min");
        assertThat(a.query("SHOW wal_retrieve_retry_interval")).containsExactly("5s");
        assertThat(a.query("SHOW wal_sender_timeout")).containsExactly("5s");

        upkeep.limitAllWalSenders(false);
        assertThat(reconcile()).isEmpty();

        awaitShown(a, "wal_sender_timeout", "1min");
        assertThat(a.server().problems()).isEmpty();
    }

    @Tag("slow")
    @Test
    void the_users_replication_timeouts_apply_to_the_primary_only_also_after_a_promotion() throws Exception {
        TestServer b = servers.node(1);
        // The clone copies this value. It must be gone before the standby streams.
        setBySystem(a, "wal_receiver_status_interval", "0");
        servers.makeStandby(b, a);
        assertThat(b.query("SHOW wal_receiver_status_interval")).containsExactly("2s");
        ServerRepair upkeepOfB = b.upkeep();
        Files.writeString(b.settings().userConfig(), "wal_retrieve_retry_interval = 7s\n", StandardOpenOption.APPEND);
        Path upstream = b.settings().state().resolve("upstream.conf");
        // An earlier agent configured the connection without the timeout.
        Files.writeString(upstream, Files.readString(upstream).replace("-c wal_sender_timeout=5s", ""));
        setBySystem(a, "wal_receiver_timeout", "0");
        setBySystem(b, "wal_receiver_timeout", "0");
        awaitShown(b, "wal_receiver_timeout", "0");

        assertThat(reconcile()).isEmpty();
        assertThat(upkeepOfB.reconcile(false, LIMIT)).singleElement().asString().contains("a standby needs");

        awaitShown(a, "wal_receiver_timeout", "0");
        awaitShown(b, "wal_receiver_timeout", "1min");
        assertThat(b.query("SHOW wal_retrieve_retry_interval")).containsExactly("100ms");
        servers.await(
                () -> b.query("SELECT conninfo FROM pg_stat_wal_receiver WHERE status = 'streaming'").stream()
                        .anyMatch(conninfo -> conninfo.contains("wal_sender_timeout=5s")),
                () -> "the standby streams with its own timeout");

        b.done(b.server().stopReceiver(a.epoch(), LIMIT));
        servers.promote(b, 3);

        awaitShown(b, "wal_retrieve_retry_interval", "7s");
        assertThat(b.query("SHOW wal_receiver_status_interval")).containsExactly("10s");
        assertThat(b.query("SHOW wal_sender_timeout")).containsExactly("1min");
    }

    @Test
    void a_redirected_standby_streams_again_and_must_confirm_synchronous_commit_again_on_promotion() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        setBySystem(b, "synchronous_standby_names", "");
        setBySystem(b, "primary_conninfo", "host=127.0.0.1 port=1");
        servers.await(() -> !b.observe().receiver().isStreaming(), () -> "the stream has ended");

        assertThat(b.upkeep().reconcile(false, LIMIT)).hasSize(2);

        servers.await(() -> b.observe().receiver().isStreaming(), () -> "it streams again");
        awaitShown(b, "synchronous_standby_names", SyncList.blocked());
        assertThat(Files.readString(b.settings().state().resolve("standbys.conf")))
                .doesNotContain("Waiting is on");
    }

    @Test
    void the_synchronous_standby_list_of_a_primary_is_restored_only_when_the_list_is_applied() throws Exception {
        String list = a.query("SHOW synchronous_standby_names").get(0);
        setBySystem(a, "synchronous_standby_names", "no_such_standby");

        assertThat(reconcile()).isEmpty();

        assertThat(a.query("SHOW synchronous_standby_names")).containsExactly("no_such_standby");
        a.done(a.server().applySync(a.epoch(), SyncSet.ASYNCHRONOUS, LIMIT));
        assertThat(a.query("SHOW synchronous_standby_names")).containsExactly(list);
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .contains("reset synchronous_standby_names = 'no_such_standby'");
    }

    @Test
    void the_user_configuration_file_cannot_weaken_the_guarantees() throws Exception {
        Path file = a.settings().userConfig();
        Files.writeString(file, "synchronous_commit = off\nwal_level = minimal\nfsync = off\nport = 1\n");
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 3);

        assertThat(a.queryAsApplication("SHOW synchronous_commit")).containsExactly("on");
        assertThat(a.query("SHOW wal_level")).containsExactly("replica");
        assertThat(reconcile()).isEmpty();
        assertThat(a.server().problems())
                .hasSize(4)
                .allSatisfy(problem -> assertThat(problem).contains(" (" + file + ") has no effect: "));

        Files.writeString(
                file,
                "synchronous_commit = remote_apply\nfsync = on\narchive_command = 'echo B\u00FCro'\n",
                StandardCharsets.ISO_8859_1);
        assertThat(reconcile()).isEmpty();
        servers.await(
                () -> showToApplication("synchronous_commit").equals("remote_apply"), () -> "the user's value is back");
        assertThat(a.server().problems()).isEmpty();
    }

    @Tag("slow")
    @Test
    void a_pending_restart_is_reported_even_without_cluster_wide_parameters() throws Exception {
        setBySystem(a, "max_connections", "150");
        servers.await(
                () -> a.query("SELECT 1 FROM pg_settings WHERE pending_restart").size() == 1,
                () -> "the configuration has been reloaded");

        assertThat(reconcile()).isEmpty();
        assertThat(a.server().problems()).containsExactly("max_connections is 100, and 150 after a restart");

        setBySystem(a, "max_connections", "100");
        servers.await(
                () -> a.query("SELECT 1 FROM pg_settings WHERE pending_restart").isEmpty(),
                () -> "the configuration has been reloaded");
        assertThat(reconcile()).isEmpty();
        assertThat(a.server().problems()).isEmpty();
    }

    /** PostgreSQL treats a removed line as a change even if the line set the default value. */
    @Tag("slow")
    @Test
    void a_restart_that_would_change_nothing_is_not_reported() throws Exception {
        assertThat(Files.readString(a.settings().userConfig())).contains("\nmax_connections = 100", INITIAL_BUFFERS);

        Files.writeString(a.settings().userConfig(), "work_mem = 5MB" + INITIAL_BUFFERS);
        a.execute("SELECT pg_reload_conf()");
        servers.await(
                () -> a.query("SELECT name FROM pg_settings WHERE pending_restart")
                        .contains("max_connections"),
                () -> "the configuration has been reloaded");

        assertThat(reconcile()).isEmpty();
        assertThat(a.server().problems()).isEmpty();
    }

    @Tag("slow")
    @Test
    void an_error_in_the_user_files_is_reported_before_it_prevents_a_start() throws Exception {
        Path config = a.settings().userConfig();
        Path clients = a.settings().userHba();
        String before = Files.readString(clients);
        Files.writeString(config, "# B\u00FCro\nwork_mem = plenty\n", StandardCharsets.ISO_8859_1);
        Files.writeString(clients, before + "# B\u00FCro\nhost everything\n", StandardCharsets.ISO_8859_1);

        assertThat(reconcile()).isEmpty();

        assertThat(a.server().problems())
                .satisfiesExactly(
                        setting -> assertThat(setting).startsWith(config + ":2 work_mem: "),
                        line -> assertThat(line).startsWith(clients + ": 'host everything': "));
        assertThat(a.queryAsApplication("SELECT 1")).containsExactly("1");
        Files.writeString(config, "work_mem = 5MB" + INITIAL_BUFFERS);
        Files.writeString(clients, before);
        assertThat(reconcile()).isEmpty();
        assertThat(a.server().problems()).isEmpty();
    }

    private String showToApplication(String name) {
        try {
            return a.queryAsApplication("SHOW " + name).get(0);
        } catch (SQLException | IOException e) {
            throw new AssertionError(e);
        }
    }

    @Tag("slow")
    @Test
    void the_generated_configuration_file_is_rewritten_after_a_manual_change() throws Exception {
        Path file = a.settings().state().resolve("postgresql.conf");
        String before = Files.readString(file);
        Files.writeString(file, before.replace("fsync = 'on'", "fsync = 'off'"));
        a.execute("SELECT pg_reload_conf()");
        awaitShown(a, "fsync", "off");

        assertThat(reconcile()).singleElement().asString().startsWith("reset fsync = 'off' (" + file + "): ");

        awaitShown(a, "fsync", "on");
        assertThat(file).hasContent(before);
    }

    @Tag("slow")
    @Test
    void a_server_started_manually_with_other_parameters_is_reported() throws Exception {
        a.done(a.server().stopFast(LIMIT));
        Path config = a.settings().state().resolve("postgresql.conf");
        String options = "-c config_file=" + config + " -c fsync=off";
        ProgramRun started = a.runManually(
                "pg_ctl", "start", "-w", "-D", a.settings().data().toString(), "-l", "/dev/null", "-o", options);
        assertThat(started.isSuccess()).as(started.summary()).isTrue();

        assertThat(a.upkeep().reconcile(false, LIMIT)).isEmpty();

        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .startsWith(
                        "fsync = 'off' (the running server's command line) stays in effect until this node is restarted");
    }

    @Test
    void a_database_with_asynchronous_commit_is_reported_but_not_changed() throws Exception {
        a.execute("CREATE ROLE batch");
        a.execute("ALTER ROLE batch SET synchronous_commit = off");
        a.execute("ALTER DATABASE appdb SET synchronous_commit = local");
        a.execute("ALTER ROLE app IN DATABASE postgres SET synchronous_commit = remote_apply");

        assertThat(reconcile()).isEmpty();

        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .startsWith("ALTER DATABASE appdb SET synchronous_commit = 'local' is in effect: ")
                .endsWith("ALTER DATABASE appdb RESET synchronous_commit");
        assertThat(a.queryAsApplication("SHOW synchronous_commit")).containsExactly("local");
    }

    @Tag("slow")
    @Test
    void a_missing_output_plugin_of_a_permanent_or_a_local_slot_is_reported() throws Exception {
        Path plugin = Files.copy(
                Path.of(
                        a.query("SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'")
                                .get(0),
                        "test_decoding.so"),
                servers.root().resolve("own.so"));
        boolean hasList = !a.query("SELECT 1 FROM pg_settings WHERE name = 'output_plugin_libraries'")
                .isEmpty();
        Files.writeString(
                a.settings().userConfig(),
                "wal_level = logical\ndynamic_library_path = '$libdir:" + servers.root() + "'\n");
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 3);
        a.execute((hasList ? "SET output_plugin_libraries = own; " : "")
                + "SELECT pg_create_logical_replication_slot('local', 'own')");
        if (hasList) {
            assertThat(reconcile()).isEmpty();
            assertThat(a.server().problems())
                    .singleElement()
                    .asString()
                    .startsWith("output plugin own of slot local is not allowed")
                    .endsWith("output_plugin_libraries='pgoutput, test_decoding, own'");
            a.execute("ALTER ROLE app SET output_plugin_libraries = pgoutput, own");
        }
        assertThat(reconcile()).isEmpty();
        assertThat(a.server().problems()).isEmpty();

        Files.delete(plugin);
        PostgresSettings settings =
                PostgresSettings.NONE.withSlots(List.of(new PermanentSlot("cdc", "postgres", "absent")));
        a.nodeSettings().recorded(new SettingsVersion(1, settings, "ops", 1));

        assertThat(reconcile()).isEmpty();
        assertThat(a.server().problems())
                .anyMatch(text -> text.startsWith("output plugin absent of slot cdc is not installed"))
                .anyMatch(text -> text.startsWith("output plugin own of slot local is not installed"));
    }

    @Tag("slow")
    @Test
    void a_read_only_default_for_sessions_is_reported_with_its_source() throws Exception {
        a.execute("ALTER DATABASE postgres SET default_transaction_read_only = off");
        a.execute("ALTER ROLE ALL SET default_transaction_read_only = tru");

        assertThat(reconcile()).isEmpty();

        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .startsWith(
                        "ALTER ROLE ALL SET default_transaction_read_only = 'tru' is in effect: the affected sessions cannot write")
                .endsWith("ALTER ROLE ALL RESET default_transaction_read_only");
    }

    @Tag("slow")
    @Test
    void a_missing_library_is_reported_on_its_node_before_the_server_is_stopped() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        a.execute("CREATE ROLE batch");
        a.execute("ALTER ROLE app SET session_preload_libraries = 'no_such_audit'");
        a.execute("ALTER ROLE batch SET local_preload_libraries = ''");
        b.execute("ALTER SYSTEM SET shared_preload_libraries = 'pg_stat_statements', 'no_such_cron'");
        b.execute("SELECT pg_reload_conf()");
        String role = "ALTER ROLE app SET session_preload_libraries = 'no_such_audit' is in effect";
        servers.await(
                () -> b.query(
                                        "SELECT rolname FROM pg_db_role_setting JOIN pg_roles r ON r.oid = setrole WHERE rolname IN ('app', 'batch')")
                                .size()
                        == 2,
                () -> "node-b has replayed the role settings");

        assertThat(reconcile()).isEmpty();
        assertThat(b.upkeep().reconcile(false, LIMIT)).isEmpty();

        assertThat(a.server().problems())
                .satisfiesExactly(
                        app -> assertThat(app).contains(role, "PGOPTIONS='-c session_preload_libraries='"),
                        batch -> assertThat(batch).contains("ALTER ROLE batch RESET local_preload_libraries"));
        assertThat(b.server().problems())
                .satisfiesExactly(
                        start -> assertThat(start)
                                .startsWith("library no_such_cron is listed in shared_preload_libraries"),
                        app -> assertThat(app).contains(role),
                        batch -> assertThat(batch).contains("library \"\" is not installed on this node"));
        assertThat(b.failed(b.server().checkpoint(LIMIT))).contains("no_such_cron", "would fail to restart");
        a.done(a.server().checkpoint(LIMIT));
    }
}

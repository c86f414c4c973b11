package io.quorate.agent.postgres.monitor;

import static io.quorate.agent.core.observation.HealthCondition.CERTIFICATE_INVALID;
import static io.quorate.agent.core.observation.HealthCondition.CHECK_FAILED;
import static io.quorate.agent.core.observation.HealthCondition.COMMITS_WAIT;
import static io.quorate.agent.core.observation.HealthCondition.CONFIGURATION_INVALID;
import static io.quorate.agent.core.observation.HealthCondition.CONNECTIONS_EXHAUSTED;
import static io.quorate.agent.core.observation.HealthCondition.CONNECTIONS_REFUSED;
import static io.quorate.agent.core.observation.HealthCondition.MULTIXACT_LIMIT;
import static io.quorate.agent.core.observation.HealthCondition.READ_ONLY;
import static io.quorate.agent.core.observation.HealthCondition.REPLAY_STALLED;
import static io.quorate.agent.core.observation.HealthCondition.VOLUME_FULL;
import static io.quorate.agent.core.observation.HealthCondition.WRAPAROUND_NEAR;
import static io.quorate.agent.core.observation.HealthCondition.XID_LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.pki.ExpiredCertificate;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.local.TakenConnections;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares what the health checks report with what a real client experiences. Each poll advances the clock of the
 * checks, so that no test has to wait for a timeout.
 */
@Tag("monitoring")
class ServerHealthIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private final AtomicLong clock = new AtomicLong();
    private TestServers servers;
    private TestServer a;
    private ServerContext context;
    private ServerHealth health;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.encrypted(2);
        a = servers.node(0);
        servers.makePrimary(a);
        a.executeIn("appdb", "CREATE TABLE t (i int); ALTER TABLE t OWNER TO app");
        watch(a);
        assertThat(poll().isCurrent()).isTrue();
        assertThat(poll().issues()).isEmpty();
    }

    @AfterEach
    void remove() throws IOException {
        health.close();
        servers.close();
    }

    @Test
    void a_server_that_cannot_be_probed_is_not_idle() {
        health.poll(false);

        assertThat(health.isIdle()).isFalse();
    }

    private void watch(TestServer node) {
        context = ServerContext.of(node.settings(), node.account(), node.processes());
        health = new ServerHealth(context, clock::get);
    }

    private HealthReport poll() {
        clock.addAndGet(Duration.ofSeconds(5).toNanos());
        health.poll(true);
        return health.report();
    }

    private String await(HealthCondition condition) {
        servers.await(() -> poll().has(condition), () -> condition + ": " + health.report());
        return health.report().issues().stream()
                .filter(issue -> issue.condition() == condition)
                .map(HealthIssue::detail)
                .collect(Collectors.joining("; "));
    }

    private void awaitNoIssue() {
        servers.await(() -> poll().issues().isEmpty(), () -> "no issue: " + health.report());
    }

    private void write() throws SQLException, IOException {
        a.queryAsApplication("INSERT INTO t VALUES (1) RETURNING i");
    }

    private void assertWriteFails(String sqlState) {
        assertThatThrownBy(this::write)
                .isInstanceOfSatisfying(
                        SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo(sqlState));
    }

    private void assertRefusal(String cause, String repair, String sqlState, HealthCondition condition, String detail)
            throws SQLException, IOException {
        execute(cause);
        assertThat(await(condition)).contains(detail);
        assertWriteFails(sqlState);
        execute(repair);
        awaitNoIssue();
        write();
    }

    private void execute(String sql) {
        a.execute(sql);
        if (sql.startsWith("ALTER SYSTEM")) {
            a.execute("SELECT pg_reload_conf()");
        }
    }

    @Test
    void settings_and_privileges_that_keep_the_application_from_writing_are_reported()
            throws SQLException, IOException {
        for (String target :
                List.of("SYSTEM", "DATABASE appdb", "ROLE app", "ROLE ALL", "ROLE app IN DATABASE appdb")) {
            assertRefusal(
                    "ALTER " + target + " SET default_transaction_read_only = on",
                    "ALTER " + target + " RESET default_transaction_read_only",
                    "25006",
                    READ_ONLY,
                    "database \"appdb\"");
        }
        for (String[] each : new String[][] {
            {"ALTER ROLE app NOLOGIN", "ALTER ROLE app LOGIN", "28000", "NOLOGIN"},
            {"ALTER ROLE app VALID UNTIL '2001-01-01'", "ALTER ROLE app VALID UNTIL 'infinity'", "28P01", "expired"},
            {"ALTER ROLE app CONNECTION LIMIT 0", "ALTER ROLE app CONNECTION LIMIT -1", "53300", "role \"app\""},
            {"ALTER DATABASE appdb CONNECTION LIMIT 0", "ALTER DATABASE appdb CONNECTION LIMIT -1", "53300", "appdb"},
            {
                "ALTER DATABASE appdb ALLOW_CONNECTIONS false",
                "ALTER DATABASE appdb ALLOW_CONNECTIONS true",
                "55000",
                "appdb"
            },
            {
                "REVOKE CONNECT ON DATABASE appdb FROM PUBLIC, app",
                "GRANT CONNECT ON DATABASE appdb TO app",
                "42501",
                "CONNECT"
            },
            {
                "ALTER SYSTEM SET session_preload_libraries = 'absent'",
                "ALTER SYSTEM RESET session_preload_libraries",
                "58P01",
                "absent"
            }
        }) {
            assertRefusal(each[0], each[1], each[2], CONNECTIONS_REFUSED, each[3]);
        }
    }

    @Test
    void what_does_not_affect_the_application_is_not_reported_and_the_checks_use_no_transaction_id()
            throws SQLException, IOException {
        a.execute("ALTER DATABASE template1 SET default_transaction_read_only = on");
        a.execute("ALTER DATABASE appdb SET default_transaction_read_only = on");
        a.execute("ALTER ROLE app SET default_transaction_read_only = off");
        write();
        assertThat(poll().issues()).isEmpty();

        a.execute("DROP DATABASE appdb WITH (FORCE)");
        a.execute("DROP ROLE app");
        String next = "SELECT txid_snapshot_xmax(txid_current_snapshot())";
        List<String> before = a.query(next);
        for (int i = 0; i < 10; i++) {
            assertThat(poll().issues()).isEmpty();
        }
        assertThat(a.query(next)).isEqualTo(before);
    }

    @Test
    void a_locked_role_and_database_that_no_application_uses_are_not_reported() {
        a.execute("CREATE DATABASE shop");
        a.execute("ALTER ROLE app NOLOGIN");
        assertThat(await(CONNECTIONS_REFUSED)).contains("NOLOGIN");

        a.executeIn("appdb", "CREATE ROLE web LOGIN; ALTER TABLE t OWNER TO web");
        a.execute("REVOKE CONNECT ON DATABASE appdb FROM PUBLIC, app");
        assertThat(poll().issues()).isEmpty();

        a.execute("GRANT web TO app");
        assertThat(await(CONNECTIONS_REFUSED)).contains("NOLOGIN");
        a.execute("REVOKE web FROM app");

        a.execute("ALTER DATABASE appdb CONNECTION LIMIT 0");
        assertThat(await(CONNECTIONS_REFUSED)).contains("CONNECTION LIMIT").doesNotContain("NOLOGIN");

        a.executeIn("appdb", "DROP TABLE t");
        a.execute("ALTER DATABASE appdb ALLOW_CONNECTIONS false");
        assertThat(poll().issues()).isEmpty();

        a.execute("DROP DATABASE shop");
        assertThat(await(CONNECTIONS_REFUSED)).contains("ALLOW_CONNECTIONS");
    }

    @Tag("slow")
    @Test
    void the_check_does_not_keep_a_connection_that_is_reserved_for_superusers() throws Exception {
        health.close();
        try (TakenConnections taken = TakenConnections.ofClients(a)) {
            assertThat(await(CONNECTIONS_EXHAUSTED)).contains("98 connections are open");

            String others = "SELECT count(*) - 1 FROM pg_stat_activity WHERE backend_type = 'client backend'";
            servers.await(() -> a.query(others).equals(List.of("97")), () -> "97 sessions: " + a.query(others));
            assertThat(taken.areOpen()).isTrue();
        }
    }

    @Tag("slow")
    @Test
    void exhausted_connections_and_pg_hba_rules_are_reported() throws Exception {
        try (TakenConnections taken = TakenConnections.ofClients(a)) {
            assertThat(await(CONNECTIONS_EXHAUSTED)).contains("97 connections are open, and max_connections is 100");
            assertThat(taken.areOpen()).isTrue();
        }
        awaitNoIssue();

        Files.writeString(a.settings().userHba(), "host all all all reject\nhost all all all trust\n");
        a.done(a.server().reload(LIMIT));
        assertThat(await(CONNECTIONS_REFUSED)).contains("pg_hba.conf");
        assertWriteFails("28000");

        // Applications that connect only through the socket.
        PostgresSettings socketOnly = new PostgresSettings(
                Map.of("unix_socket_directories", servers.root().toString()),
                List.of("local all app scram-sha-256"),
                List.of());
        a.nodeSettings().apply(new SettingsVersion(1, socketOnly, "ops", 1), LIMIT);
        awaitNoIssue();

        Files.writeString(a.settings().userHba(), "host all all all nonsense\n");
        try (ServerSession session = a.openSession()) {
            new ConfigFileCheck(context).check(session);
        }
        assertThat(await(CONFIGURATION_INVALID)).contains("nonsense");
    }

    @Test
    void wraparound_is_announced_with_what_holds_back_vacuum_and_then_reported_as_a_refusal()
            throws SQLException, IOException {
        lockOldTable();

        simulateAge("relfrozenxid", "datfrozenxid", "txid_current()", 600_000_000);
        assertThat(await(WRAPAROUND_NEAR))
                .contains("transaction ID of database \"appdb\"", "prepared transaction 'it''s forgotten'");
        simulateAge("relminmxid", "datminmxid", "1", 2_147_483_647 - 50);
        assertThat(await(MULTIXACT_LIMIT)).contains("database \"appdb\"");
        write();

        simulateAge("relfrozenxid", "datfrozenxid", "txid_current()", 2_147_483_647 - 500_000);
        a.executeIn("template1", "VACUUM FREEZE");
        assertWriteFails("54000");
        assertThat(await(XID_LIMIT)).contains("database \"appdb\"", "it''s forgotten");
        assertThat(health.report().xidAge().orElseThrow()).isGreaterThan(2_146_000_000);
        a.done(a.server().checkpoint(LIMIT));

        a.executeIn("appdb", "ROLLBACK PREPARED 'it''s forgotten'");
        a.executeIn("appdb", "VACUUM");
        awaitNoIssue();
        write();
    }

    /** In version 13, pg_rewind creates a temporary table. */
    @Tag("slow")
    @Test
    @Requires(minPostgres = 14)
    void a_standby_is_cloned_and_a_former_primary_is_rewound_at_the_wraparound_limit() throws Exception {
        TestServer b = servers.node(1);
        lockOldTable();
        simulateAge("relfrozenxid", "datfrozenxid", "txid_current()", 2_147_483_647 - 500_000);
        a.executeIn("template1", "VACUUM FREEZE");
        servers.makeStandby(b, a);
        b.done(b.server().stopReceiver(b.epoch(), LIMIT));
        a.execute("CHECKPOINT");
        assertThat(a.server().kill(LIMIT)).isTrue();
        servers.promote(b, 4);

        try (ServerSession session = b.openSession()) {
            assertThat(session.tryWithTransactionId("SELECT txid_current()")).isFalse();
            SourceWal source = new SourceWal(context, session);
            Lsn inserted = Lsn.parse(session.text("SELECT pg_logical_emit_message(false, 'test', '')"));
            source.awaitFlushed(new WalPosition(new Timeline(4), inserted), Deadline.in(LIMIT));
        }
        a.done(a.server().rewindTo(b.asUpstream(), LIMIT));

        servers.startStandby(a, b);
    }

    /** Creates a table that a prepared transaction keeps locked, so that autovacuum cannot reset its simulated age. */
    private void lockOldTable() {
        a.execute("ALTER SYSTEM SET max_prepared_transactions = 2");
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 3);
        a.executeIn("appdb", "CREATE TABLE old (i int)");
        a.executeIn(
                "appdb", "BEGIN; LOCK old IN SHARE MODE; SELECT txid_current(); PREPARE TRANSACTION 'it''s forgotten'");
    }

    private void simulateAge(String ofTable, String ofDatabase, String next, long age) {
        String old = "((" + next + " + 4294967296 - " + age + ") % 4294967296)::text::xid";
        a.executeIn(
                "appdb",
                "UPDATE pg_class SET " + ofTable + " = " + old + " WHERE relname = 'old';" + " UPDATE pg_database SET "
                        + ofDatabase + " = " + old + " WHERE datname = 'appdb'");
    }

    @Test
    void a_commit_that_waits_for_a_standby_is_reported() {
        execute("ALTER SYSTEM SET synchronous_standby_names = 'absent'");
        a.execute("CHECKPOINT");
        CompletableFuture<Void> commits = CompletableFuture.runAsync(() -> {
            while (a.query("SHOW synchronous_standby_names").contains("absent")) {
                a.executeIn("appdb", "SET synchronous_commit = on; INSERT INTO t VALUES (1)");
            }
        });

        assertThat(await(COMMITS_WAIT)).contains("waiting");

        execute("ALTER SYSTEM RESET synchronous_standby_names");
        assertThat(commits).succeedsWithin(LIMIT);
        awaitNoIssue();
    }

    @Tag("slow")
    @Test
    void a_standby_that_streams_without_replaying_is_reported() throws SQLException, IOException {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        health.close();
        watch(b);
        for (String process : List.of("startup", "walreceiver")) {
            awaitNoIssue();
            long pid = Long.parseLong(b.query("SELECT pid FROM pg_stat_activity WHERE backend_type = '" + process + "'")
                    .get(0));
            StandInServer.signal("-STOP", pid);
            try {
                write();
                assertThat(await(REPLAY_STALLED))
                        .contains(process.equals("startup") ? "startup process" : "WAL receiver");
            } finally {
                StandInServer.signal("-CONT", pid);
            }
        }
        awaitNoIssue();
    }

    @Test
    void an_old_or_failed_check_is_unknown() throws SQLException {
        clock.addAndGet(Duration.ofMinutes(1).toNanos());
        assertThat(health.report().isCurrent()).isFalse();
        assertThat(poll().isCurrent()).isTrue();

        try (ServerSession session = context.sessions().open(Deadline.in(LIMIT))) {
            session.execute("ALTER VIEW pg_roles RENAME TO hidden");
            assertThat(await(CHECK_FAILED)).contains("pg_roles");
            session.execute("ALTER VIEW hidden RENAME TO pg_roles");
        }
        awaitNoIssue();
    }

    @Test
    void a_locked_role_that_is_older_than_the_cluster_is_reported_only_after_it_has_worked() {
        a.execute("ALTER ROLE quorate_replication RENAME TO earlier; CREATE ROLE quorate_replication");
        a.execute("ALTER ROLE app NOLOGIN; ALTER ROLE app SET default_transaction_read_only = on");
        health.close();
        watch(a);
        for (int i = 0; i < 5; i++) {
            assertThat(poll().issues()).isEmpty();
        }

        a.execute("ALTER ROLE app LOGIN; ALTER ROLE app RESET ALL");
        assertThat(poll().issues()).isEmpty();
        a.execute("ALTER ROLE app NOLOGIN");

        assertThat(await(HealthCondition.CONNECTIONS_REFUSED)).contains("NOLOGIN");
    }

    @Test
    void an_expired_server_certificate_is_reported() throws Exception {
        Path file = a.settings().certificate().orElseThrow();
        Files.writeString(file, ExpiredCertificate.withKey());
        a.execute("SELECT pg_reload_conf()");

        assertThat(await(CERTIFICATE_INVALID)).contains(file + " expired at ");
    }

    @Test
    @Requires(root = true)
    void a_tablespace_without_space_or_inodes_is_reported() throws Exception {
        Path volume = Files.createDirectory(servers.root().resolve("volume"));
        run("mount", "-t", "tmpfs", "-o", "size=32m,nr_inodes=20,mode=700,uid=postgres", "none", volume.toString());
        try {
            a.execute("CREATE TABLESPACE small LOCATION '" + volume + "'");
            a.executeIn("appdb", "ALTER TABLE t SET TABLESPACE small");
            assertThat(poll().issues()).isEmpty();

            Files.write(volume.resolve("filler"), new byte[32 << 20]);
            assertThat(await(VOLUME_FULL)).contains(volume + " has 0 MB of 32 MB free");
            assertWriteFails("53100");
            Files.delete(volume.resolve("filler"));
            awaitNoIssue();

            run("sh", "-c", "cd \"$0\" && touch $(seq 20); true", volume.toString());
            assertThat(await(VOLUME_FULL)).contains("could not write a file in " + volume);
        } finally {
            run("umount", "-l", volume.toString());
        }
    }

    private static void run(String... command) throws IOException, InterruptedException {
        ProgramRun run = new Programs().run(List.of(command), Map.of(), LIMIT);
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
    }
}

package io.quorate.agent.feature.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.MajorUpgrade;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.postgres.archive.BackedUpServer;
import io.quorate.agent.postgres.local.PostgresBinaries;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the checks before a major upgrade, and the remedies that they print, on real servers of two versions. */
@Tag("slow")
@Tag("upgrade")
class UpgradeReadinessIT {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final String ROWS = "SELECT string_agg(i::text, ' ' ORDER BY i) FROM feed";

    private BackedUpServer backedUp;
    private TestServers servers;
    private TestServer a;
    private TestServer b;
    private int target;

    @BeforeEach
    void create() throws IOException {
        backedUp = new BackedUpServer();
        servers = backedUp.servers;
        a = servers.node(0);
        b = servers.node(1);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    /** Installs both versions in directories that differ only by their number, as packages do. */
    private void install(int from, int to) throws IOException {
        target = to;
        for (int version : List.of(from, to)) {
            Path directory = Files.createDirectories(binaries(version));
            try (Stream<Path> programs = Files.list(PostgresBinaries.ofVersion(String.valueOf(version)))) {
                for (Path program : programs.toList()) {
                    Files.createSymbolicLink(directory.resolve(program.getFileName()), program);
                }
            }
        }
        for (TestServer node : List.of(a, b)) {
            var _ = node.restartAgent(1L << 30, binaries(from));
        }
    }

    private Path binaries(int version) {
        return servers.root().resolve(version + "/bin");
    }

    private void serve(TestServer node, String configuration) throws IOException {
        Files.writeString(node.settings().userConfig(), configuration);
        node.done(node.server().initialise(LIMIT));
        node.done(node.server().startFenced(LIMIT));
        servers.promote(node, 2);
    }

    private Findings check(TestServer node, boolean isDryRun) {
        return prepare(node, order(), isDryRun);
    }

    private static Findings prepare(TestServer node, Replacement order, boolean isDryRun) {
        Findings findings = node.done(node.upgrade().prepare(order, isDryRun, phase -> {}, LIMIT));
        if (isDryRun || !findings.obstacles().isEmpty()) {
            node.done(node.upgrade().discard());
        }
        return findings;
    }

    private String obstaclesOf(Replacement order, boolean isDryRun) {
        return obstacles(prepare(a, order, isDryRun));
    }

    private Replacement order() {
        return new Replacement.Upgrade(target, false, false, true);
    }

    private static String obstacles(Findings findings) {
        return String.join("\n", findings.obstacles());
    }

    private static String warnings(Findings findings, boolean areSevere) {
        return findings.warnings().stream()
                .filter(warning -> warning.isSevere() == areSevere)
                .map(Findings.Warning::text)
                .collect(Collectors.joining("\n"));
    }

    private Findings upgrade() {
        Findings findings = replace(order(), 3);
        assertThat(a.query("SHOW server_version_num").get(0)).startsWith(String.valueOf(target));
        return findings;
    }

    private Findings replace(Replacement order, long timeline) {
        Findings findings = prepare(a, order, false);
        assertThat(findings.obstacles()).isEmpty();
        a.done(a.server().stopFast(LIMIT));
        MajorUpgrade.NewSystem made = a.done(a.upgrade().execute(order, findings, LIMIT));
        startSystem(made.after(), timeline);
        return findings;
    }

    private void startSystem(long system, long timeline) {
        a.server()
                .updateClusterState(ClusterStates.bootstrapped()
                        .change()
                        .systemIdentifier(Optional.of(system))
                        .build());
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, timeline);
    }

    /** Makes node-b a publisher. The table has no key, so a change that is applied twice shows too. */
    private void publish() throws IOException {
        serve(b, "wal_level = logical\n");
        b.execute("CREATE TABLE feed AS SELECT 1 AS i; CREATE PUBLICATION p FOR TABLE feed");
        b.execute("CREATE ROLE feeder SUPERUSER LOGIN PASSWORD 'hidden'");
        a.execute("CREATE TABLE feed (i int)");
    }

    private String createSubscription(String options) {
        return "CREATE SUBSCRIPTION \"it's\" CONNECTION 'host=127.0.0.1 port="
                + b.settings().port() + " dbname=postgres user=feeder password=hidden' PUBLICATION p WITH (" + options
                + ")";
    }

    private void subscribe() throws IOException {
        publish();
        a.execute(createSubscription("slot_name = feed"));
        servers.await(
                () -> a.query("SELECT srsubstate FROM pg_subscription_rel").equals(List.of("r")),
                () -> "the table is copied");
        b.execute("INSERT INTO feed VALUES (2)");
        awaitRows("1 2");
    }

    private void awaitRows(String rows) {
        servers.await(() -> a.query(ROWS).equals(List.of(rows)), () -> "expected " + rows + ", got " + a.query(ROWS));
    }

    @Test
    void the_subscriptions_of_13_continue_by_themselves_after_an_abandoned_and_a_completed_upgrade()
            throws IOException {
        install(13, 17);
        serve(a, "wal_retrieve_retry_interval = 100ms\n");
        subscribe();
        a.execute("ALTER SYSTEM SET max_logical_replication_workers = 4");
        a.execute("CREATE DATABASE \"odd db\"");
        a.executeIn("odd db", "CREATE TABLE feed (i int)");
        a.executeIn("odd db", createSubscription("slot_name = paused, copy_data = false, enabled = false"));
        // This copy replaces the slot later, so that only the subscriber's position prevents duplicates.
        b.execute("SELECT pg_copy_logical_replication_slot('feed', 'behind')");
        b.execute("INSERT INTO feed VALUES (3)");
        awaitRows("1 2 3");
        long old = Long.parseLong(
                a.query("SELECT system_identifier FROM pg_control_system()").get(0));
        Replacement linked = new Replacement.Upgrade(target, true, false, true);

        Findings abandoned = prepare(a, linked, false);
        assertThat(abandoned.obstacles()).isEmpty();
        a.done(a.server().stopFast(LIMIT));
        b.execute("INSERT INTO feed VALUES (4)");
        var _ = a.done(a.upgrade().execute(linked, abandoned, LIMIT));
        a.done(a.upgrade().abandon());
        startSystem(old, 3);
        awaitRows("1 2 3 4");

        Findings findings = prepare(a, linked, false);
        a.done(a.server().stopFast(LIMIT));
        servers.await(
                () -> b.query("SELECT 1 FROM pg_replication_slots WHERE active").isEmpty(), () -> "the slot is free");
        b.execute("SELECT pg_drop_replication_slot('feed'), pg_copy_logical_replication_slot('behind', 'feed')");
        b.execute("INSERT INTO feed VALUES (5)");
        startSystem(a.done(a.upgrade().execute(linked, findings, LIMIT)).after(), 4);
        b.execute("INSERT INTO feed VALUES (6)");

        awaitRows("1 2 3 4 5 6");
        assertThat(a.query("SHOW server_version_num").get(0)).startsWith("17");
        assertThat(a.query("SELECT subslotname FROM pg_subscription WHERE NOT subenabled"))
                .containsExactly("paused");
        String resume = "ALTER SUBSCRIPTION \"it's\" ENABLE;";
        assertThat(warnings(findings, true)).isEmpty();
        assertThat(warnings(findings, false)).contains("continues afterwards", resume);
        a.executeIn("odd db", resume);
        servers.await(
                () -> a.queryIn("odd db", ROWS).equals(List.of("3 4 5 6")), () -> "the disabled subscription resumes");
    }

    @Test
    void a_table_that_a_subscription_adds_after_the_check_stops_the_upgrade() throws IOException {
        install(13, 17);
        serve(a, "max_sync_workers_per_subscription = 0\n");
        publish();
        Findings findings = check(a, false);
        a.execute(createSubscription("slot_name = feed"));
        a.done(a.server().stopFast(LIMIT));

        assertThat(a.failed(a.upgrade().execute(order(), findings, LIMIT)))
                .contains("subscription it's in database postgres has begun to copy a table");
    }

    @Test
    void a_subscription_of_17_continues_by_itself() throws IOException {
        install(17, 18);
        serve(a, "max_replication_slots = 20\n");
        subscribe();
        // PostgreSQL 18 limits the origins, one for each subscription, by a new parameter whose default is 10.
        for (int i = 0; i < 10; i++) {
            a.execute(
                    "CREATE SUBSCRIPTION idle" + i + " CONNECTION 'dbname=none' PUBLICATION p WITH (connect = false)");
        }
        a.execute(
                "SELECT pg_replication_origin_advance('pg_' || oid, '0/1') FROM pg_subscription WHERE NOT subenabled");
        a.execute("SET password_encryption = md5; CREATE ROLE legacy PASSWORD 'x'");
        a.execute("CREATE DATABASE sorted TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'de' ENCODING 'UTF8'");
        a.execute("CREATE COLLATION german (provider = icu, locale = 'de', version = '1.1')");

        Findings findings = upgrade();
        b.execute("INSERT INTO feed VALUES (3)");

        awaitRows("1 2 3");
        assertThat(a.query("SELECT count(*) FROM pg_replication_origin_status")).containsExactly("11");
        assertThat(warnings(findings, true)).contains("collation de (in database postgres)", "instead of 1.1");
        assertThat(warnings(findings, false))
                .contains(
                        "continues afterwards",
                        "MD5 passwords",
                        "legacy",
                        "instead of libc: sorted",
                        "--missing-stats-only");
    }

    @Test
    void logical_slots_of_17_are_kept_once_no_change_is_pending_and_a_rollback_drops_them() throws IOException {
        install(17, 18);
        serve(a, "wal_level = logical\nmax_wal_senders = 5\n");
        a.execute("CREATE TABLE feed (i int)");
        a.execute(
                "SELECT set_config(name, '\"$libdir/test_decoding\"', false) FROM pg_settings WHERE name = 'output_plugin_libraries';"
                        + " SELECT pg_create_logical_replication_slot('unlisted', '$libdir/test_decoding')");
        assertThat(obstacles(check(a, true)))
                .contains("does not allow the output plugin $libdir/test_decoding of slot unlisted");
        a.execute("SELECT pg_drop_replication_slot('unlisted')");
        a.execute("SELECT pg_create_logical_replication_slot('cdc', 'test_decoding', failover => true)");
        a.execute("SELECT pg_create_logical_replication_slot('plain', 'pgoutput')");
        a.execute("INSERT INTO feed VALUES (1)");
        a.execute("SELECT pg_replication_slot_advance('plain', pg_current_wal_lsn())");
        long old = Long.parseLong(
                a.query("SELECT system_identifier FROM pg_control_system()").get(0));

        Findings findings = check(a, false);
        assertThat(findings.obstacles()).isEmpty();
        assertThat(warnings(findings, false)).contains("slot cdc has no connected consumer");
        a.done(a.server().stopFast(LIMIT));
        assertThat(a.failed(a.upgrade().execute(order(), findings, LIMIT)))
                .contains("have not confirmed all changes: cdc.");
        startSystem(old, 3);
        assertThat(consume()).containsExactly("table public.feed: INSERT: i[integer]:1");

        // pg_upgrade would count all of these as changes.
        a.execute("ANALYZE");
        a.execute(
                "SELECT pg_logical_emit_message(true, 'quorate', 'probe'), pg_logical_emit_message(false, 'quorate', 'flush')");
        replace(order(), 4);
        assertThat(a.query("SHOW server_version_num").get(0)).startsWith("18");
        assertThat(a.query("SHOW max_wal_senders")).containsExactly("5");
        assertThat(a.query(
                        "SELECT slot_name || ' ' || failover FROM pg_replication_slots WHERE plugin <> '' ORDER BY 1"))
                .containsExactly("cdc true", "plain false");
        a.execute("INSERT INTO feed VALUES (2)");
        assertThat(consume()).containsExactly("table public.feed: INSERT: i[integer]:2");

        assertThat(warnings(replace(new Replacement.Rollback(old, false, true), 5), false))
                .contains("slot cdc is dropped");
        assertThat(a.query(ROWS)).containsExactly("1");
        assertThat(a.query("SELECT slot_name FROM pg_replication_slots WHERE plugin <> ''"))
                .isEmpty();
    }

    private List<String> consume() {
        return a.query("SELECT data FROM pg_logical_slot_get_changes('cdc', NULL, NULL) WHERE data LIKE 'table%'");
    }

    @Test
    void a_restore_or_a_return_to_the_old_version_is_refused_only_for_parameters_that_would_apply_to_it()
            throws IOException, InterruptedException {
        install(14, 15);
        backedUp.start("");
        Replacement restore = new Replacement.Restore(RestorePoint.of(backedUp.plan, backupLabel()));
        long old = Long.parseLong(
                a.query("SELECT system_identifier FROM pg_control_system()").get(0));
        Replacement back = new Replacement.Rollback(old, false, true);
        var _ = upgrade();
        assertThat(obstaclesOf(restore, true)).isEmpty();

        // Restored data gets the current postgresql.auto.conf, whereas retained data has its own.
        a.execute("ALTER SYSTEM SET wal_decode_buffer_size = '1MB'");
        assertThat(obstaclesOf(restore, true)).contains("PostgreSQL 14", "wal_decode_buffer_size");
        assertThat(obstaclesOf(back, true)).isEmpty();

        Files.writeString(a.settings().userConfig(), "log_startup_progress_interval = 0\n", StandardOpenOption.APPEND);
        assertThat(obstaclesOf(back, true)).contains("log_startup_progress_interval");

        try (DirectoryStream<Path> retained =
                Files.newDirectoryStream(a.settings().data().getParent(), "data.moved-*")) {
            Files.move(retained.iterator().next(), servers.root().resolve("elsewhere"));
        }
        assertThat(obstaclesOf(restore, false)).contains("PostgreSQL 14", "log_startup_progress_interval");
        assertThat(a.settings().data().resolveSibling("data.quorate-incoming")).doesNotExist();
    }

    private String backupLabel() throws IOException, InterruptedException {
        var _ = backedUp.backUp("full");
        return backedUp.list().get(0).label();
    }

    private void createWhatTheUpgradeBreaks() throws IOException {
        a.execute("CREATE DATABASE \"odd db\"");
        a.executeIn("odd db", """
                CREATE EXTENSION adminpack; CREATE EXTENSION pg_buffercache;
                CREATE VIEW checkpoints AS SELECT checkpoints_timed, pg_is_in_backup() FROM pg_stat_bgwriter;
                CREATE FUNCTION nightly() RETURNS void LANGUAGE plpgsql SET force_parallel_mode = on
                    AS 'BEGIN PERFORM pg_start_backup (''x''); END';
                CREATE FUNCTION total() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM checkpoints';
                CREATE FUNCTION pinned() RETURNS bigint LANGUAGE sql SET search_path = public AS 'SELECT total()';
                CREATE MATERIALIZED VIEW report AS SELECT total(), pinned() WITH NO DATA;
                GRANT EXECUTE ON FUNCTION pg_stop_backup() TO app;
                CREATE TEXT SEARCH DICTIONARY own (TEMPLATE = simple, STOPWORDS = english);
                UPDATE pg_ts_dict SET dictinitoption = 'stopwords = ''only_in_14''' WHERE dictname = 'own';
                """);
        a.execute("CREATE DATABASE closed ALLOW_CONNECTIONS false");
        a.execute("CREATE DATABASE half");
        a.execute("UPDATE pg_database SET datconnlimit = -2 WHERE datname = 'half'");
        a.execute(
                "ALTER ROLE app SET force_parallel_mode = on; ALTER ROLE app SET session_preload_libraries = adminpack");
        a.execute("SELECT pg_replication_origin_create('other'), pg_create_physical_replication_slot('barman')");
        a.execute("SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')");
        a.execute("BEGIN; SELECT txid_current(); PREPARE TRANSACTION 'open'");
        a.execute("ALTER SYSTEM SET stats_temp_directory = 'pg_stat_tmp'");
        Files.writeString(
                a.settings().state().resolve("pg_hba.conf"),
                "host all all 127.0.0.1/32 newer\n",
                StandardOpenOption.APPEND);
    }

    @Test
    void the_primary_and_a_standby_name_what_the_upgrade_would_break() throws IOException {
        String limits = "wal_level = logical\nmax_prepared_transactions = 2\ntrack_commit_timestamp = on\n";
        install(14, 17);
        serve(a, limits);
        Files.writeString(b.settings().userConfig(), limits + "shared_preload_libraries = old_snapshot\n");
        servers.makeStandby(b, a);
        assertThat(check(a, true).obstacles()).isEmpty();
        createWhatTheUpgradeBreaks();
        servers.await(
                () -> !b.query("SELECT 1 FROM pg_replication_origin").isEmpty(), () -> "the standby has replayed all");

        Findings primary = check(a, true);
        assertThat(obstacles(primary))
                .contains(
                        "stats_temp_directory",
                        "the logical slot cdc",
                        "invalid: half",
                        "do not allow connections: closed",
                        "prepared transactions: 'open'",
                        "ALTER ROLE app RESET force_parallel_mode",
                        "ALTER ROUTINE public.nightly() RESET force_parallel_mode",
                        "public.checkpoints uses pg_is_in_backup()",
                        "public.checkpoints uses pg_stat_bgwriter.checkpoints_timed",
                        "does not have: pg_stop_backup().",
                        "invalid authentication method \"newer\"");
        assertThat(warnings(primary, true)).contains("replication origins: 'other'");
        assertThat(warnings(primary, false))
                .contains(
                        "physical slots",
                        "barman",
                        "commit timestamps",
                        "do not set their own: public.total(). Unless",
                        "ALTER EXTENSION pg_buffercache UPDATE",
                        "public.nightly() mentions pg_start_backup");
        assertThat(obstacles(check(b, true)))
                .contains(
                        "shared_preload_libraries = 'old_snapshot'",
                        "library $libdir/adminpack (needed by database \"odd db\")",
                        "library adminpack (needed by session_preload_libraries)",
                        "extension adminpack",
                        "only_in_14.stop");
        assertThat(b.settings().data().resolveSibling("data.upgrading")).doesNotExist();
    }

    @Test
    @Requires(root = true)
    void programs_and_scripts_that_would_fail_after_the_upgrade_are_named() throws IOException, InterruptedException {
        // No pgBackRest of Debian 12 or 13 supports PostgreSQL 19.
        install(14, 19);
        Path script = Files.writeString(
                servers.root().resolve("archive.sh"), binaries(14) + "/psql && pgbackrest archive-push\n");
        serve(a, "archive_mode = on\narchive_command = 'true " + script + "'\n");
        Files.copy(script, a.settings().roleHook().orElseThrow());
        Files.delete(binaries(19).resolve("pg_rewind"));

        Findings findings = check(a, true);

        assertThat(obstacles(findings)).contains("missing in " + binaries(19) + ": pg_rewind");
        assertThat(warnings(findings, false))
                .contains(": archive_command, hooks.on_role_change. Change", "pgbackrest stanza-upgrade");
        assertThat(obstacles(findings)).contains("archiving and backups would stop", "PostgreSQL 19 needs 2.59.2");
    }
}

package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.engine.DamagedData;
import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.schedule.CronSchedule;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that no ordinary setting or state of a database breaks a backup, its verification or a dump. */
@Tag("backup")
@Tag("slow")
class BackupDatabaseStatesIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer node;
    private BackupPlan plan;

    @BeforeEach
    void create() throws Exception {
        servers = TestServers.create(1);
        node = servers.node(0);
        Path repository = servers.root().resolve("repository");
        TestServers.makeDirectory(repository);
        Path config = Files.writeString(
                servers.root().resolve("pgbackrest.conf"),
                "[global]\ncompress-type=lz4\nrepo1-bundle=y\nlog-level-file=off\nspool-path=" + repository
                        + "/spool\nlock-path=" + repository + "/locks\n");
        plan = BackupPlan.of(Map.of(
                        "backup.stanza", "test",
                        "backup.repository", repository.toString(),
                        "backup.config", config.toString()))
                .orElseThrow();
        Files.writeString(
                node.settings().userConfig(),
                "max_locks_per_transaction = 10\nmax_logical_replication_workers = 0\nmax_prepared_transactions = 2\narchive_mode = on\narchive_command = 'pgbackrest "
                        + String.join(" ", plan.locationOptions())
                        + " --pg1-path=\"${PGDATA:-$(pwd -P)}\" archive-push \"%p\"'\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        servers.makePrimary(node);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private ServerBackups backups() {
        return node.backups();
    }

    private void backUp() throws IOException, InterruptedException {
        var _ = backups().createStanza(plan, LIMIT);
        assertThat(backups().runBackup(plan, Set.of(), Optional.of("full"), phase -> {}, LIMIT))
                .isPresent();
    }

    private String verify() throws IOException, InterruptedException {
        return backups().verify(plan, phase -> {}, LIMIT);
    }

    private int version() {
        return DataDirectoryProbe.majorVersion(node.settings().data()).orElseThrow();
    }

    @Test
    void settings_of_roles_and_databases_break_neither_backup_nor_verification_nor_dump() throws Exception {
        node.execute("CREATE TABLE t AS SELECT id, chr(8364) AS euro FROM generate_series(1, 20000) id");
        node.execute("CREATE INDEX ON t (id); CREATE EXTENSION amcheck");
        HostileSettings.apply(node);
        Path dumps = servers.root().resolve("dumps");
        TestServers.makeDirectory(dumps);

        backUp();
        assertThat(verify()).contains("read every table of", version() >= 14 ? "pg_amcheck found no damage" : "");
        backups().dump(new DumpPlan(dumps.toString(), CronSchedule.parse("0 2 * * *"), 1, 0, 0), Instant.EPOCH, LIMIT);

        Path dump = dumps.resolve(node.settings().cluster()).resolve("1970-01-01T0000Z/postgres.dump");
        assertThat(node.runManually("pg_restore", "--file=-", "--schema-only", dump.toString())
                        .output())
                .contains("SET client_encoding = 'UTF8'", "CREATE TABLE public.t");
    }

    @Test
    void a_backup_is_verified_whatever_state_its_databases_are_in() throws Exception {
        String odd = "[#] \"host=x\" \\ \u00e4";
        node.execute("CREATE DATABASE \"" + odd.replace("\"", "\"\"")
                + "\" ENCODING SQL_ASCII LOCALE 'C' TEMPLATE template0");
        node.executeIn(odd, "CREATE TABLE bytes AS SELECT convert_from('\\xff', 'SQL_ASCII') AS b");
        node.execute("CREATE DATABASE closed ALLOW_CONNECTIONS false");
        node.execute("CREATE DATABASE invalid");
        node.execute("UPDATE pg_database SET datconnlimit = -2 WHERE datname = 'invalid'");
        node.execute("CREATE DATABASE shop IS_TEMPLATE true CONNECTION LIMIT 0");
        for (String statement : List.of(
                "CREATE SCHEMA \"Other\"; CREATE EXTENSION amcheck SCHEMA \"Other\" VERSION '1.2'",
                "CREATE EXTENSION pg_stat_statements; CREATE EXTENSION hstore; CREATE EXTENSION file_fdw",
                "CREATE TABLE pairs AS SELECT 'a=>1'::hstore AS t",
                "CREATE SERVER files FOREIGN DATA WRAPPER file_fdw",
                "CREATE FOREIGN TABLE absent (a int) SERVER files OPTIONS (filename '/nonexistent')",
                "CREATE UNLOGGED TABLE unlogged (a int PRIMARY KEY); INSERT INTO unlogged VALUES (1)",
                "CREATE MATERIALIZED VIEW unpopulated AS SELECT 1 WITH NO DATA",
                "CREATE TABLE locked AS SELECT 1 AS a; CREATE INDEX unfinished ON locked (a)",
                "UPDATE pg_index SET indisvalid = false, indisready = false WHERE indexrelid = 'unfinished'::regclass",
                "CREATE FUNCTION forbid() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no DDL''; END'",
                "CREATE EVENT TRIGGER forbid ON ddl_command_start EXECUTE FUNCTION forbid()",
                "BEGIN; LOCK locked; PREPARE TRANSACTION 'it''s held'")) {
            node.executeIn("shop", statement);
        }
        int databases = Integer.parseInt(
                node.query("SELECT count(*) - 2 FROM pg_database").get(0));
        backUp();

        assertThat(verify())
                .contains("read every table of " + databases + " databases")
                .contains(version() >= 14 ? "pg_amcheck found no damage" : "");
        assertThat(node.query("SELECT gid FROM pg_prepared_xacts")).containsExactly("it's held");
    }

    @Test
    void damage_is_found_in_a_materialized_view_of_a_database_that_refuses_connections() throws Exception {
        node.execute("CREATE DATABASE closed");
        node.executeIn("closed", "CREATE MATERIALIZED VIEW totals AS SELECT generate_series(1, 1000)");
        String file =
                node.queryIn("closed", "SELECT pg_relation_filepath('totals')").get(0);
        node.execute("ALTER DATABASE closed SET zero_damaged_pages = on");
        node.execute("ALTER DATABASE closed ALLOW_CONNECTIONS false");
        node.execute("CHECKPOINT");
        Files.delete(node.dataFile(file));
        backUp();

        assertThatThrownBy(this::verify)
                .hasCauseInstanceOf(DamagedData.class)
                .hasMessageContainingAll("database \"closed\"", "public.totals", file);
    }

    @Test
    @Requires(minPostgres = 14)
    void a_check_that_cannot_run_is_not_reported_as_damage_and_a_damaged_index_is() throws Exception {
        node.execute("CREATE EXTENSION amcheck; CREATE TABLE t AS SELECT generate_series(1, 1000) AS id");
        node.execute("UPDATE pg_proc SET probin = 'missing_library' WHERE proname = 'bt_index_check'");
        backUp();

        assertThatThrownBy(this::verify)
                .hasMessageContainingAll("could not be completed", "missing_library")
                .hasMessageNotContaining("damaged");

        node.execute("DROP EXTENSION amcheck; CREATE EXTENSION amcheck; CREATE INDEX ascending ON t (id)");
        node.execute("UPDATE pg_index SET indoption = '1' WHERE indexrelid = 'ascending'::regclass");
        backUp();

        assertThatThrownBy(this::verify).hasCauseInstanceOf(DamagedData.class).hasMessageContaining("ascending");
    }

    @Test
    void neither_a_missing_database_postgres_nor_many_tables_prevent_a_verification() throws Exception {
        String application = node.settings().applicationDatabase();
        node.executeIn(
                application,
                "DO $$BEGIN FOR i IN 1..5000 LOOP EXECUTE 'CREATE TABLE t' || i || ' ()'; COMMIT; END LOOP; END$$");
        node.executeIn(application, "DROP DATABASE postgres (FORCE)");

        backUp();

        assertThat(verify()).contains("read every table of 2 databases");
    }

    @Test
    void a_verification_does_not_connect_to_the_publisher_of_a_subscription() throws Exception {
        try (ServerSocket publisher = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            node.execute("CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=" + publisher.getLocalPort()
                    + "' PUBLICATION p WITH (connect = false)");
            node.execute("ALTER SUBSCRIPTION s ENABLE");
            backUp();

            assertThat(verify()).contains("read every table");

            publisher.setSoTimeout(1);
            assertThatThrownBy(publisher::accept).isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void a_backup_that_pgbackrest_could_not_restore_is_refused() throws Exception {
        node.execute("CREATE DATABASE \"line\nbreak\"");

        assertThatThrownBy(this::backUp).hasMessageContaining("contains a line break");

        List<RepositoryHealth> results = new ArrayList<>();
        backups().inspect(plan, Set.of(), results::add, LIMIT);
        assertThat(results).extracting(RepositoryHealth::isArchiveModeOff).containsExactly(false);
    }
}

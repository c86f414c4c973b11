package io.quorate.deploy.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.Acknowledgements;
import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.DebianServer;
import io.quorate.deploy.harness.ExternalProgram;
import io.quorate.deploy.harness.FollowedPool;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a major version upgrade of a cluster with real servers of both PostgreSQL versions. */
@Tag("slow")
@Tag("upgrade")
class UpgradeServerIT {
    private static final String LATER = "18";
    private static final String TABLE = "written";
    private static final Duration FETCH = Duration.ofMinutes(5);
    private static final Duration CLONES = Duration.ofMinutes(2);

    /** Excludes Quorate's own roles, whose settings depend on the major version. */
    private static final String ROLES =
            "SELECT string_agg(concat_ws(' ', rolname, rolpassword, setconfig), ', ' ORDER BY rolname) FROM pg_authid r"
                    + " LEFT JOIN pg_db_role_setting ON setrole = r.oid WHERE rolname !~ '^(pg_|quorate)'";

    @TempDir
    Path folder;

    @Test
    void writers_continue_after_a_failed_and_a_successful_upgrade_and_the_upgrade_can_be_rolled_back()
            throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, Map.of("QUORATE_POSTGRES_BINARIES", binaries()))) {
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            String version = sql(cluster, "SHOW server_version_num");
            assertThat(version).doesNotStartWith(LATER);
            sql(cluster, "CREATE ROLE reader LOGIN PASSWORD 'secret'");
            sql(cluster, "ALTER ROLE reader SET search_path = orders");
            sql(cluster, "CREATE TABLE plain WITH (autovacuum_enabled = off) AS SELECT 1 AS id");
            reportsParametersUnknownToTheNewVersion(cluster);
            String roles = sql(cluster, ROLES);

            Acknowledgements written = upgradeUnderWriters(cluster, version);
            assertThat(idsOn(cluster)).containsAll(written.ids());
            assertThat(sql(cluster, "SHOW server_version_num")).startsWith(LATER);
            assertThat(sql(cluster, "SELECT attname FROM pg_stats WHERE tablename = 'plain'"))
                    .isEqualTo("id");
            assertThat(sql(cluster, "SHOW work_mem")).isEqualTo("17MB");
            assertThat(sql(cluster, ROLES)).isEqualTo(roles);
            for (String node : cluster.names()) {
                assertThat(cluster.data(node).resolve("PG_VERSION")).hasContent(LATER);
            }

            rollsBackOnTheNodeThatHasTheOldData(cluster);
            assertThat(sql(cluster, "SHOW server_version_num")).isEqualTo(version);
            assertThat(sql(cluster, ROLES)).isEqualTo(roles);
        }
    }

    @Test
    void unlogged_rows_survive_an_upgrade_that_keeps_the_standbys() throws IOException {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        link(fetch("15"), folder.resolve("15/bin"));
        link(fetch("17"), folder.resolve("17/bin"));
        try (LocalCluster cluster = LocalCluster.up(
                3, Map.of("QUORATE_POSTGRES_BINARIES", folder.resolve("15/bin").toString()))) {
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            sql(cluster, "CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 1000) AS id");

            ProgramRun upgrade =
                    cluster.succeed("clusterctl", "upgrade-server", "--to", "17", "--link", "--keep-standbys", "--yes");

            assertThat(upgrade.output()).doesNotContain("unlogged", "could not");
            cluster.awaitHealthy(CLONES);
            assertThat(sql(cluster, "SELECT count(*) FROM cache")).isEqualTo("1000");
        }
    }

    /** The property {@code upgrade.tables} enlarges the catalog, to measure the pause. */
    @Test
    void a_failed_and_a_successful_upgrade_fail_no_transaction_behind_pgbouncer() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, Map.of("QUORATE_POSTGRES_BINARIES", binaries()));
                FollowedPool pool = new FollowedPool(cluster)) {
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            int tables = Integer.getInteger("upgrade.tables", 0);
            sql(
                    cluster,
                    "DO $$ BEGIN FOR i IN 1.." + tables
                            + " LOOP EXECUTE format('CREATE TABLE t%s (id int PRIMARY KEY)', i);"
                            + " IF i % 500 = 0 THEN COMMIT; END IF; END LOOP; END $$");
            ExternalProgram follower = tables == 0 ? pool.startFollower() : pool.startFollower("--max-pause=2m");
            pool.startPgBouncer(follower);
            Path broken = Files.createFile(folder.resolve("broken"));

            pool.failsNoTransaction(follower, "upgrades, of which the first fails,", 2, () -> {
                cluster.awaitHealthy(CLONES);
                ProgramRun run = cluster.run(
                        "clusterctl", "upgrade-server", "--to", LATER, "--link", "--keep-standbys", "--yes");
                System.out.println(run.output());
                assertThat(run.output()).contains(broken.toFile().delete() ? "no more today" : "finished after");
            });

            try (Connection connection = DriverManager.getConnection(pool.jdbcUrl(FollowedPool.SOON))) {
                assertThat(connection.getMetaData().getDatabaseProductVersion()).startsWith(LATER);
            }
            cluster.awaitHealthy(CLONES);
        }
    }

    @ParameterizedTest
    @CsvSource({"15, 18", "17, 19"})
    void with_strict_durability_one_standby_is_kept_while_a_paused_one_is_cloned(String from, String to)
            throws IOException {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        link(fetch(from), folder.resolve(from + "/bin"));
        link(fetch(to), folder.resolve(to + "/bin"));
        try (LocalCluster cluster = LocalCluster.up(
                3,
                Map.of(
                        "QUORATE_POSTGRES_BINARIES",
                        folder.resolve(from + "/bin").toString(),
                        "QUORATE_DURABILITY",
                        "strict"))) {
            String primary =
                    cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT).primary().orElseThrow();
            List<String> standbys = cluster.dataNamesExcept(primary);
            sql(cluster, "CREATE TABLE " + TABLE + " AS SELECT 1 AS id");
            cluster.succeed("psql", standbys.get(1), "-c", "SELECT pg_wal_replay_pause()");
            sql(cluster, "UPDATE " + TABLE + " SET id = 2");

            assertThat(cluster.succeed("clusterctl", "upgrade-server", "--to", to, "--link", "--keep-standbys", "--yes")
                            .stdout())
                    .contains(standbys.get(1) + ": WAL replay is paused")
                    .doesNotContain("could not");

            cluster.awaitHealthy(CLONES);
            assertThat(cluster.node(standbys.get(0)).resolve("log/agent.log"))
                    .content()
                    .contains("without a clone")
                    .doesNotContain("could not keep");
            assertThat(cluster.run("clusterctl", "status").stdout())
                    .contains("could not keep this standby", "must never be started");
            for (String standby : standbys) {
                assertThat(cluster.succeed("psql", standby, "-AtXqc", "TABLE " + TABLE)
                                .stdout())
                        .isEqualTo("2\n");
            }
            cluster.crash(primary, "host");
            cluster.await(
                    "a standby takes over",
                    CLONES,
                    status -> status.primary().filter(standbys::contains).isPresent());
            cluster.start(primary);
            cluster.awaitHealthy(CLONES);
        }
    }

    @Test
    void a_plain_subscription_of_15_misses_no_row_in_an_upgrade_and_a_failover_to_a_kept_standby() throws IOException {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        link(fetch("15"), folder.resolve("15/bin"));
        link(fetch("17"), folder.resolve("17/bin"));
        Map<String, String> environment = new HashMap<>(BackupRepository.LONG_LEASE);
        environment.put("QUORATE_POSTGRES_BINARIES", folder.resolve("15/bin").toString());
        try (DebianServer publisher = DebianServer.make("wal_level = logical\n", "host all all 127.0.0.1/32 trust\n");
                LocalCluster cluster = LocalCluster.up(3, environment)) {
            String primary =
                    cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT).primary().orElseThrow();
            publisher.query("CREATE TABLE " + TABLE + " (id serial); CREATE PUBLICATION p FOR ALL TABLES");
            sql(cluster, "CREATE TABLE " + TABLE + " (id int)");
            sql(
                    cluster,
                    "CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1 user=postgres dbname=postgres port="
                            + publisher.query("SHOW port") + "' PUBLICATION p");
            cluster.awaitThat(
                    "the agent reports the changed subscription",
                    CLONES,
                    () -> cluster.succeed("clusterctl", "--timeout=60", "events")
                            .stdout()
                            .contains("set synchronous_commit = on for subscription feed"));
            publishAndAwait(publisher, cluster);

            cluster.succeed("clusterctl", "upgrade-server", "--to", "17", "--link", "--keep-standbys", "--yes");
            publishAndAwait(publisher, cluster);
            cluster.awaitHealthy(CLONES);
            List<String> standbys = cluster.dataNamesExcept(primary);
            for (String standby : standbys) {
                assertThat(cluster.node(standby).resolve("log/agent.log"))
                        .content()
                        .contains("without a clone");
            }

            cluster.crash(primary, "host");
            cluster.await(
                    "a standby takes over",
                    CLONES,
                    status -> status.primary().filter(standbys::contains).isPresent());
            cluster.start(primary);
            cluster.awaitHealthy(CLONES);
            publishAndAwait(publisher, cluster);
            assertThat(sql(cluster, "SELECT subsynccommit FROM pg_subscription"))
                    .isEqualTo("on");
        }
    }

    private static void publishAndAwait(DebianServer publisher, LocalCluster cluster) {
        publisher.query("INSERT INTO " + TABLE + " SELECT FROM generate_series(1, 100)");
        String summary = "SELECT count(*), sum(id) FROM " + TABLE;
        String expected = publisher.query(summary);
        cluster.awaitThat(
                "the subscription has applied each row once",
                CLONES,
                () -> sql(cluster, summary).equals(expected));
    }

    @Test
    void logical_consumers_miss_nothing_in_a_refused_and_a_successful_upgrade_from_17()
            throws IOException, SQLException {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        link(fetch("17"), folder.resolve("17/bin"));
        link(fetch(LATER), folder.resolve(LATER + "/bin"));
        List<String> slots = List.of("permanent", "plain", "synchronized");
        List<Process> consumers = new ArrayList<>();
        Map<String, String> environment = new HashMap<>(BackupRepository.LONG_LEASE);
        environment.put("QUORATE_POSTGRES_BINARIES", folder.resolve("17/bin").toString());
        try (LocalCluster cluster = LocalCluster.up(3, environment)) {
            createSlots(cluster);
            for (String slot : slots) {
                consumers.add(consume(cluster, slot));
            }
            Acknowledgements written;
            try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl(), TABLE)) {
                String[] upgrade = {"upgrade-server", "--to", LATER, "--link", "--keep-standbys", "--yes"};
                awaitConsumers(cluster, load, slots.size());
                assertThat(cluster.run("clusterctl", upgrade).output())
                        .contains("have not confirmed all changes: idle.", "continues with the previous data");
                sql(cluster, "SELECT pg_drop_replication_slot('idle')");
                awaitConsumers(cluster, load, slots.size());
                cluster.succeed("clusterctl", upgrade);
                awaitConsumers(cluster, load, slots.size());
                written = load.acknowledgements();
            }

            assertThat(sql(cluster, "SHOW server_version_num")).startsWith(LATER);
            Set<Long> ids = idsOn(cluster);
            assertThat(ids).containsAll(written.ids());
            for (String slot : slots) {
                cluster.awaitThat(
                        slot + " has delivered every row",
                        CLONES,
                        () -> received(slot).equals(ids));
            }
            assertThat(sql(cluster, "SELECT slot_name FROM pg_replication_slots WHERE failover")
                            .lines())
                    .contains("synchronized")
                    .doesNotContain("plain");
            for (String standby :
                    cluster.dataNamesExcept(cluster.status().primary().orElseThrow())) {
                assertThat(cluster.node(standby).resolve("log/agent.log"))
                        .content()
                        .contains("without a clone");
                assertThat(cluster.data(standby).resolve("pg_replslot/plain")).doesNotExist();
            }
            assertThat(cluster.succeed("clusterctl", "--timeout=60", "events").stdout())
                    .doesNotContain("has missed");
        } finally {
            consumers.forEach(Process::destroyForcibly);
        }
    }

    private static void createSlots(LocalCluster cluster) {
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
        cluster.succeed("clusterctl", "--timeout=60", "settings", "set", "wal_level=logical");
        cluster.succeed("clusterctl", "restart", "--pending", "--in-place", "--yes");
        sql(cluster, "CREATE ROLE consumer LOGIN REPLICATION PASSWORD 'secret'");
        String database = sql(cluster, "SELECT current_database()");
        cluster.succeed(
                "clusterctl",
                "--timeout=60",
                "settings",
                "set",
                "--add-slot",
                "permanent:" + database + ":test_decoding");
        sql(
                cluster,
                "SELECT pg_create_logical_replication_slot(name, 'test_decoding', failover => name = 'synchronized')"
                        + " FROM unnest('{plain, synchronized, idle}'::name[]) name");
        cluster.awaitThat(
                "the permanent slot exists",
                LocalCluster.STARTUP_TIMEOUT,
                () -> sql(cluster, "SELECT count(confirmed_flush_lsn) FROM pg_replication_slots")
                        .equals("4"));
    }

    /** Starts pg_recvlogical, which connects to the primary again after every failure. */
    private Process consume(LocalCluster cluster, String slot) throws IOException {
        String hosts = cluster.names().stream()
                .map(node -> "127.0.0.1:" + cluster.postgresPort(node))
                .collect(Collectors.joining(","));
        String uri = "postgresql://consumer:secret@" + hosts + "/" + sql(cluster, "SELECT current_database()")
                + "?target_session_attrs=primary";
        return new ProcessBuilder(
                        folder.resolve("17/bin/pg_recvlogical").toString(),
                        "--start",
                        "-d",
                        uri,
                        "-S",
                        slot,
                        "-s",
                        "1",
                        "-F",
                        "1",
                        "-f",
                        "-")
                .redirectOutput(folder.resolve(slot).toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    private static void awaitConsumers(LocalCluster cluster, InsertLoad load, int count) {
        cluster.awaitHealthy(CLONES);
        cluster.awaitThat(
                "the consumers are connected",
                CLONES,
                () -> sql(
                                cluster,
                                "SELECT count(*) FROM pg_stat_replication WHERE usename = 'consumer' AND state = 'streaming'")
                        .equals(String.valueOf(count)));
        awaitMoreRows(cluster, load);
    }

    private Set<Long> received(String slot) throws IOException {
        return Pattern.compile("INSERT: id\\[bigint]:([0-9]+)\n")
                .matcher(Files.readString(folder.resolve(slot)))
                .results()
                .map(match -> Long.valueOf(match.group(1)))
                .collect(Collectors.toSet());
    }

    /** Upgrades to 15, the latest version that pgBackRest 2.45 supports. */
    @Test
    void a_kept_standby_continues_the_wal_archive_and_a_backup_undoes_the_upgrade() throws IOException {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        link(fetch("13"), folder.resolve("13/bin"));
        link(fetch("15"), folder.resolve("15/bin"));
        Map<String, String> environment = new HashMap<>(BackupRepository.LONG_LEASE);
        environment.put("QUORATE_POSTGRES_BINARIES", folder.resolve("13/bin").toString());
        LocalCluster cluster = LocalCluster.up(3, environment);
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            String standby = cluster.dataNamesExcept(backups.primary()).get(0);
            sql(cluster, "CREATE TABLE " + TABLE + " AS SELECT 1 AS id");
            String before = sql(cluster, "SELECT now()");
            int backupCount = backups.labels().size();

            cluster.succeed("clusterctl", "upgrade-server", "--to", "15", "--link", "--keep-standbys", "--yes");

            cluster.awaitHealthy(CLONES);
            assertThat(cluster.node(standby).resolve("log/agent.log"))
                    .content()
                    .contains("without a clone")
                    .doesNotContain("could not keep");
            cluster.awaitThat(
                    "the new data has a backup", CLONES, () -> backups.labels().size() > backupCount);
            sql(cluster, "INSERT INTO " + TABLE + " VALUES (2)");
            cluster.succeed("clusterctl", "switchover", "--to", standby, "--yes");
            cluster.awaitHealthy(CLONES);
            sql(cluster, "INSERT INTO " + TABLE + " VALUES (3)");
            backups.awaitArchived();
            cluster.succeed("clusterctl", "restore", "--to=latest", "--yes");
            cluster.awaitHealthy(CLONES);
            assertThat(idsOn(cluster)).containsOnly(1L, 2L, 3L);

            cluster.succeed("clusterctl", "restore", "--to=" + before, "--yes");
            cluster.awaitHealthy(CLONES);
            assertThat(idsOn(cluster)).containsOnly(1L);
            assertThat(sql(cluster, "SHOW server_version_num")).startsWith("13");
        }
    }

    private Acknowledgements upgradeUnderWriters(LocalCluster cluster, String version)
            throws IOException, SQLException {
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl(), TABLE)) {
            keepsTheOldVersionIfTheUpgradeFails(cluster, load);
            assertThat(sql(cluster, "SHOW server_version_num")).isEqualTo(version);

            cluster.succeed("clusterctl", "upgrade-server", "--to", LATER, "--yes");
            awaitMoreRows(cluster, load);
            cluster.awaitHealthy(CLONES);
            awaitMoreRows(cluster, load);
            return load.acknowledgements();
        }
    }

    private static void reportsParametersUnknownToTheNewVersion(LocalCluster cluster) {
        cluster.succeed("clusterctl", "settings", "set", "work_mem=17MB", "vacuum_defer_cleanup_age=7");
        assertThat(cluster.run("clusterctl", "upgrade-server", "--to", LATER, "--check")
                        .output())
                .contains("is not possible yet", "vacuum_defer_cleanup_age");
        cluster.succeed("clusterctl", "settings", "set", "--reset", "vacuum_defer_cleanup_age");
        assertThat(cluster.succeed("clusterctl", "upgrade-server", "--to", LATER, "--check")
                        .stdout())
                .contains("is possible");
    }

    private void keepsTheOldVersionIfTheUpgradeFails(LocalCluster cluster, InsertLoad load) throws IOException {
        awaitMoreRows(cluster, load);
        Path broken = Files.createFile(folder.resolve("broken"));
        assertThat(cluster.run("clusterctl", "upgrade-server", "--to", LATER, "--yes")
                        .output())
                .contains("exit code 1", "no more today", "PostgreSQL continues with the previous data");
        Files.delete(broken);
        awaitMoreRows(cluster, load);
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
    }

    private static void rollsBackOnTheNodeThatHasTheOldData(LocalCluster cluster) {
        String upgraded = cluster.status().primary().orElseThrow();
        cluster.succeed("clusterctl", "switchover", "--yes");
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
        String first = "switchover --to " + upgraded;
        assertThat(cluster.run("clusterctl", "upgrade-server", "--back", "--yes")
                        .output())
                .contains(first);
        cluster.succeed("clusterctl", "switchover", "--to", upgraded, "--yes");
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
        cluster.succeed("clusterctl", "upgrade-server", "--back", "--yes");
        cluster.awaitHealthy(CLONES);
    }

    private static void awaitMoreRows(LocalCluster cluster, InsertLoad load) {
        int before = load.count();
        cluster.awaitThat("the client writes", LocalCluster.STARTUP_TIMEOUT, () -> load.count() > before + 50);
    }

    /**
     * Installs both major versions in directories that differ only by the version number, as packages do, and returns
     * the directory of the old one.
     */
    private String binaries() throws IOException {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        link(fetch("15"), folder.resolve("15/bin"));
        Path later = folder.resolve(LATER).resolve("bin");
        link(fetch(LATER), later);
        Path program = later.resolve("pg_upgrade");
        Path real = program.toRealPath();
        Files.delete(program);
        Files.writeString(program, """
                #!/bin/sh
                case "$*" in *--check*) ;; *) [ ! -e %s ] || { echo "no more today"; exit 1; } ;; esac
                exec %s "$@"
                """.formatted(folder.resolve("broken"), real));
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
        return folder.resolve("15/bin").toString();
    }

    static Path fetch(String version) {
        ProgramRun fetched = ProgramRun.of(
                System.getenv(),
                FETCH,
                List.of(LocalCluster.SCRIPTS.resolve("fetch-postgresql").toString(), version));
        assertThat(fetched.exitCode()).as(fetched.output()).isZero();
        return Path.of(fetched.stdout().strip());
    }

    static void link(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (var programs = Files.list(from)) {
            for (Path program : programs.toList()) {
                Files.createSymbolicLink(to.resolve(program.getFileName()), program);
            }
        }
    }

    private static Set<Long> idsOn(LocalCluster cluster) {
        return sql(cluster, "SELECT id FROM " + TABLE)
                .lines()
                .map(Long::valueOf)
                .collect(Collectors.toSet());
    }

    private static String sql(LocalCluster cluster, String query) {
        return cluster.succeed("psql", "PRIMARY", "-AtXqc", query).stdout().strip();
    }
}

package io.quorate.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests restores under adverse conditions. {@link BackupIT} covers the normal case. */
@Tag("slow")
@Tag("restore")
class RestoreIT {
    private static final Duration LONG = Duration.ofMinutes(3);
    private static final String ROWS = "SELECT string_agg(id::text, ' ' ORDER BY id) FROM t";

    @TempDir
    private Path folder;

    private static ProgramRun restore(LocalCluster cluster, String state) {
        return cluster.run("clusterctl", "restore", "--to=" + state, "--yes");
    }

    private static void assertRestores(LocalCluster cluster, String state) {
        ProgramRun run = restore(cluster, state);
        assertThat(run.exitCode()).as(() -> run.output() + cluster.describe()).isZero();
    }

    private Path newServerDirectory() throws IOException {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        return ServerAccount.newDirectory(folder);
    }

    @Test
    void an_impossible_target_leaves_the_current_data_in_use_and_suggests_a_valid_one() throws IOException {
        LocalCluster cluster = LocalCluster.up(1, Map.of());
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            backups.sql("CREATE DATABASE shop");
            backups.sql("CREATE TABLE t AS SELECT 1 AS id");
            backups.sql("INSERT INTO t VALUES (2)");
            String before = backups.sql("SELECT now()");
            backups.sql("DROP DATABASE shop");
            backups.sql("INSERT INTO t VALUES (3)");

            assertThat(restore(cluster, Instant.now().plus(Duration.ofHours(1)).toString())
                            .stderr())
                    .contains("is in the future");
            String refusal = restore(cluster, before).stderr();
            assertThat(refusal).contains("drops database shop", "PostgreSQL continues with the previous data");
            assertThat(backups.sql(ROWS)).isEqualTo("1 2 3");

            assertRestores(cluster, refusal.replaceFirst("(?s).*--to '([^']+)'.*", "$1"));
            assertThat(backups.sql(ROWS)).isEqualTo("1");
            assertThat(backups.sql("SELECT datconnlimit FROM pg_database WHERE datname = 'shop'"))
                    .isEqualTo("-1");
        }
    }

    @Tag("extended")
    @Test
    void a_running_restore_is_listed_refuses_a_switchover_and_ends_with_a_cancellation_or_a_failover()
            throws IOException {
        LocalCluster cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            backups.sql("CREATE TABLE t AS SELECT 1 AS id");
            cluster.succeed("clusterctl", "operations", "wait", "verification");
            backups.blockRestores();
            String primary = cluster.status().primary().orElseThrow();
            Path incoming = cluster.node(primary).resolve("data.quorate-incoming");

            CompletableFuture<ProgramRun> first = startBlockedRestore(cluster, backups, incoming);
            assertThat(cluster.run("clusterctl", "switchover", "--yes").stderr())
                    .contains("refused: the restore to", "(requested by ", "operations cancel restore@" + primary);
            assertThat(cluster.run("clusterctl", "status").stdout())
                    .contains("restore@" + primary)
                    .doesNotContain("restore check");
            ProcessHandle.current()
                    .descendants()
                    .filter(each -> NodeProcesses.commandLine(each.pid()).contains("--to=latest"))
                    .filter(each -> each.info().command().orElse("").endsWith("/java"))
                    .forEach(ProcessHandle::destroy);
            assertThat(first.join().stderr()).contains("the restore continues", "clusterctl restore --cancel");
            assertThat(cluster.succeed("clusterctl", "restore", "--cancel").stdout())
                    .contains("was cancelled");
            assertThat(backups.isRestoring()).isFalse();
            assertThat(incoming).doesNotExist();
            assertThat(cluster.run("clusterctl", "events").stdout()).contains("was cancelled by ");
            assertThat(cluster.run("clusterctl", "operations", "wait", "restore@" + primary, "--exit-status")
                            .stdout())
                    .contains("failed: the restore", "was cancelled by ");

            CompletableFuture<ProgramRun> second = startBlockedRestore(cluster, backups, incoming);
            cluster.killPostmaster(primary);
            assertThat(second.join().stderr()).contains("cancelled because " + primary + " is no longer the primary");
            assertThat(incoming).doesNotExist();
            cluster.awaitHealthy(LONG);
            assertThat(backups.sql(ROWS)).isEqualTo("1");
        }
    }

    private static CompletableFuture<ProgramRun> startBlockedRestore(
            LocalCluster cluster, BackupRepository backups, Path incoming) {
        CompletableFuture<ProgramRun> run = CompletableFuture.supplyAsync(() -> restore(cluster, "latest"));
        cluster.awaitThat(
                "the backup is being copied",
                LONG,
                () -> run.isDone() || (Files.exists(incoming.resolve("base")) && backups.isRestoring()));
        assertThat(run).isNotDone();
        return run;
    }

    @Tag("extended")
    @Test
    void a_restore_finishes_on_all_nodes_although_the_cluster_is_paused_meanwhile() throws IOException {
        LocalCluster cluster = LocalCluster.up(3, Map.of());
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            backups.sql("CREATE TABLE t AS SELECT 1 AS id");
            String before = backups.sql("SELECT now()");
            backups.sql("INSERT INTO t VALUES (2)");
            Path data = cluster.data(cluster.status().primary().orElseThrow());
            CompletableFuture<Void> restore = CompletableFuture.runAsync(() -> assertRestores(cluster, before));
            cluster.awaitThat(
                    "the copy has begun",
                    LONG,
                    () -> restore.isDone() || Files.exists(data.resolveSibling("data.quorate-incoming")));

            cluster.succeed("clusterctl", "pause");

            restore.join();
            cluster.awaitHealthy(LONG);
            assertThat(backups.sql(ROWS)).isEqualTo("1");
            cluster.succeed("clusterctl", "wait", "--for", "paused");
        }
    }

    @Test
    void tablespaces_are_restored_next_to_the_current_ones_and_the_restore_can_be_undone() throws IOException {
        LocalCluster cluster = LocalCluster.up(1, Map.of());
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.sql("CREATE TABLESPACE early LOCATION '" + newServerDirectory() + "'");
            backups.sql("CREATE TABLE t TABLESPACE early AS SELECT 1 AS id");
            backups.turnOn();
            backups.sql("INSERT INTO t VALUES (2)");
            String before = backups.sql("SELECT now()");
            backups.sql("INSERT INTO t VALUES (3)");
            backups.awaitArchived();
            int backupCount = backups.labels().size();
            backups.sql("CREATE TABLESPACE late LOCATION '" + newServerDirectory() + "'");
            cluster.awaitThat(
                    "the tablespace has a backup", LONG, () -> backups.labels().size() > backupCount);

            assertRestores(cluster, before);
            assertThat(backups.sql(ROWS)).isEqualTo("1 2");
            cluster.awaitThat(
                    "the restored data has a backup",
                    LONG,
                    () -> backups.labels().size() > backupCount + 1);

            cluster.succeed("clusterctl", "upgrade-server", "--back", "--yes");
            assertThat(backups.sql(ROWS)).isEqualTo("1 2 3");
            cluster.awaitThat(
                    "the data from before the restore has a new backup",
                    LONG,
                    () -> backups.labels().size() > backupCount + 2);
            backups.sql("INSERT INTO t VALUES (4)");
            assertRestores(cluster, "latest");
            assertThat(backups.sql(ROWS)).isEqualTo("1 2 3 4");
        }
    }

    @Test
    void a_stuck_archive_raises_an_alarm_and_a_restore_still_loses_no_row() throws IOException {
        LocalCluster cluster = LocalCluster.up(1, Map.of());
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            cluster.awaitThat(
                    "the agent knows the position of the new archive",
                    LONG,
                    () -> cluster.run("clusterctl", "check", "--nagios", "archive")
                            .stdout()
                            .contains(" behind; "));
            cluster.succeed("clusterctl", "settings", "set", "archive_command=false");
            backups.sql("CREATE TABLE t AS SELECT 1 AS id");
            backups.sql("SELECT pg_switch_wal()");
            backups.sql("INSERT INTO t VALUES (2)");

            cluster.awaitThat(
                    "the status reports the stuck archive",
                    LONG,
                    () -> cluster.run("clusterctl", "status", "--output=json")
                            .stdout()
                            .contains("archive_stuck"));
            assertThat(cluster.run("clusterctl", "status", "--output=json")
                            .json()
                            .path("problems")
                            .toString())
                    .contains("WAL archiving is stuck", "archive_command fails");
            assertThat(cluster.run("clusterctl", "check", "--nagios", "archive").stdout())
                    .contains("CRITICAL", "the archive is ", " behind; ");
            String before = backups.sql("SELECT now()");
            // A common emergency workaround. No WAL is waiting to be archived any more, but the archive does not
            // contain it.
            cluster.succeed("clusterctl", "settings", "set", "archive_command=true");
            backups.sql("INSERT INTO t VALUES (3)");
            assertRestores(cluster, "latest");
            assertThat(backups.sql(ROWS)).isEqualTo("1 2 3");
            assertRestores(cluster, before);
            assertThat(backups.sql(ROWS)).isEqualTo("1 2");
        }
    }

    /**
     * Kills the agent at a step of the restore that is identified by a path that exists then: copying the backup,
     * moving the current data away, or replaying WAL.
     */
    @ParameterizedTest
    @CsvSource({
        "data.quorate-incoming/base, agent",
        "data.quorate-outgoing, agent",
        "data.quorate-incoming/postmaster.pid, agent",
        "data.quorate-incoming/postmaster.pid, host"
    })
    void an_agent_killed_during_a_restore_leaves_consistent_data(String marker, String part) throws IOException {
        LocalCluster cluster = LocalCluster.up(1, Map.of());
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            backups.sql("CREATE TABLE t AS SELECT 1 AS id");
            backups.sql("CREATE TABLE ballast AS SELECT generate_series(1, 1000000) AS id");
            String before = backups.sql("SELECT now()");
            backups.sql("INSERT INTO t VALUES (2)");

            CompletableFuture<ProgramRun> interrupted = CompletableFuture.supplyAsync(() -> restore(cluster, before));
            cluster.awaitThat(
                    marker + " exists",
                    LONG,
                    () -> Files.exists(cluster.node("n1").resolve(marker)));
            cluster.crash("n1", part);
            assertThat(interrupted.join().exitCode()).isNotZero();
            cluster.start("n1");
            cluster.awaitHealthy(LONG);

            assertThat(backups.sql(ROWS)).isEqualTo("1 2");
            assertRestores(cluster, before);
            assertThat(backups.sql(ROWS)).isEqualTo("1");
        }
    }

    @Test
    void a_primary_that_was_lost_before_the_restore_is_never_elected_with_its_data() throws IOException {
        LocalCluster cluster = LocalCluster.up(3, Map.of());
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            backups.sql("CREATE TABLE t AS SELECT 1 AS id");
            String before = backups.sql("SELECT now()");
            backups.sql("INSERT INTO t VALUES (2)");
            String absent = cluster.status().primary().orElseThrow();
            cluster.crash(absent, "host");

            assertRestores(cluster, before);
            backups.sql("INSERT INTO t VALUES (3)");
            cluster.start(absent);
            cluster.awaitHealthy(LONG);
            cluster.succeed("clusterctl", "switchover", "--to", absent, "--yes");

            assertThat(backups.sql(ROWS)).isEqualTo("1 3");
        }
    }

    @Test
    void a_cluster_created_from_a_backup_keeps_its_settings_and_continues_its_archive() throws IOException {
        LocalCluster lost = LocalCluster.up(1, Map.of());
        try (BackupRepository backups = new BackupRepository(lost)) {
            lost.succeed("clusterctl", "settings", "set", "work_mem=7MB", "--add-slot", "barman");
            backups.turnOn();
            backups.sql("CREATE ROLE clerk; CREATE TABLE public.t AS SELECT 1 AS id");
            backups.awaitArchived();
            String repository = "--repository=" + backups.sql("SHOW backup.repository");
            String stanza = "--stanza=" + backups.sql("SHOW backup.stanza");
            lost.crash("n1", "host");
            for (String part : List.of("data", "state", "raft")) {
                LocalCluster.remove(lost.node("n1").resolve(part));
            }

            ProgramRun run = lost.restoreData("n1", repository, stanza, "--take-over");
            assertThat(run.exitCode()).as(run::output).isZero();
            assertThat(run.output()).contains("the new cluster takes over stanza");
            Path data = Files.move(lost.data("n1"), newServerDirectory().resolve("data"));
            try (LocalCluster next = LocalCluster.adopting(data, 1)) {
                next.awaitHealthy(LONG);
                assertThat(sql(next, "SELECT current_setting('work_mem'), to_regrole('clerk')"))
                        .isEqualTo("7MB|clerk");
                next.awaitThat(
                        "the slot exists",
                        LONG,
                        () -> sql(next, "SELECT slot_name FROM pg_replication_slots")
                                .equals("barman"));
                sql(next, "INSERT INTO t VALUES (2)");
                String segment = sql(next, "SELECT pg_walfile_name(pg_switch_wal())");
                next.awaitThat(
                        "the segment is archived",
                        LONG,
                        () -> sql(next, "SELECT last_archived_wal >= '" + segment + "' FROM pg_stat_archiver")
                                .equals("t"));
                next.succeed("down");
            }
            assertThat(backups.restoredIds("t", List.of("--archive-mode=off"))).containsExactly(1L, 2L);
        }
    }

    @Tag("extended")
    @Test
    void a_drill_script_and_an_isolated_copy_leave_the_stanza_of_an_idle_cluster_alone() throws IOException {
        LocalCluster live = LocalCluster.up(1, Map.of());
        try (BackupRepository backups = new BackupRepository(live)) {
            backups.sql("CREATE TABLE public.t AS SELECT 1 AS id");
            backups.turnOn();
            live.succeed("clusterctl", "settings", "set", "archive_timeout=0");
            backups.awaitArchived();
            String repository = "--repository=" + backups.sql("SHOW backup.repository");
            String stanza = "--stanza=" + backups.sql("SHOW backup.stanza");
            Path own = live.node("n1").resolve("quorate-agent.yaml");
            Path host = newServerDirectory();

            assertCopies(live, own, host.resolve("on-node"));
            assertCopies(live, host.resolve("missing.yaml"), host.resolve("elsewhere"), repository, stanza);

            Path config = Files.writeString(
                    host.resolve("quorate-agent.yaml"),
                    Files.readString(own).replace(live.node("n1").toString(), host.toString()));
            ProgramRun refused = live.agent(config, "restore", repository, stanza);
            assertThat(refused.exitCode()).as(refused::output).isEqualTo(2);
            assertThat(host.resolve("data")).doesNotExist();
            ProgramRun run = live.agent(config, "restore", repository, stanza, "--drill");
            assertThat(run.exitCode()).as(run::output).isZero();
            assertThat(run.output()).contains("does not write to stanza");
            live.crash("n1", "host");
            try (LocalCluster drill = LocalCluster.adopting(host.resolve("data"), 1)) {
                drill.awaitHealthy(LONG);
                assertThat(
                                sql(
                                        drill,
                                        "SELECT id, current_setting('archive_mode'), current_setting('backup.stanza', true) FROM t"))
                        .isEqualTo("1|off|");
                drill.succeed("down");
            }
        }
    }

    private static void assertCopies(LocalCluster cluster, Path config, Path copy, String... options) {
        ProgramRun run = cluster.agent(
                config,
                "restore-copy",
                Stream.concat(Stream.of(copy.toString()), Stream.of(options)).toArray(String[]::new));
        try {
            assertThat(run.exitCode()).as(run::output).isZero();
            String psql = run.stdout().replaceFirst("(?s).*\\n  (psql [^\\n]*).*", "$1");
            assertThat(ProgramRun.of(Map.of(), LONG, List.of("sh", "-c", psql + " -AtXc \"$0\"", "SHOW archive_mode"))
                            .stdout())
                    .isEqualToIgnoringWhitespace("off");
        } finally {
            run = cluster.agent(config, "restore-copy", "--remove", copy.toString());
        }
        assertThat(copy).as(run.output()).doesNotExist();
    }

    @Tag("extended")
    @Test
    void retained_data_is_listed_and_deleted_only_by_a_listed_name() throws IOException {
        LocalCluster cluster = LocalCluster.up(3, Map.of());
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.sql("CREATE TABLE t AS SELECT 1 AS id");
            backups.turnOn();
            String primary = backups.primary();
            String standby = primary.equals("n1") ? "n2" : "n1";
            assertRestores(cluster, "latest");
            cluster.awaitHealthy(LONG);
            cluster.succeed("clusterctl", "reinit", standby, "--discard-old-data", "--yes");
            assertThat(cluster.succeed("clusterctl", "check", "clone").stdout()).contains("would fit");

            String list = cluster.succeed("clusterctl", "retained", "list").stdout();
            assertThat(list).contains("(restore)", "restore --undo").containsOnlyOnce(standby + ": data.moved-");
            String name = list.replaceFirst("(?s).*" + primary + ": (data\\S+).*", "$1");
            for (String wrong : List.of("data", "../" + primary + "/" + name, name + "/base")) {
                assertThat(cluster.run("clusterctl", "retained", "delete", primary, name, wrong, "--yes")
                                .exitCode())
                        .isEqualTo(2);
            }
            assertThat(cluster.run("clusterctl", "retained", "delete", primary, name)
                            .stderr())
                    .contains("--yes");
            cluster.succeed("clusterctl", "retained", "delete", primary, name, "--dry-run");
            assertThat(cluster.node(primary).resolve(name)).exists();

            cluster.succeed("clusterctl", "retained", "delete", primary, name, "--yes");

            assertThat(cluster.succeed("clusterctl", "retained", "list", primary)
                            .stdout())
                    .isEqualTo(primary + ": no retained data\n");
            assertThat(cluster.run("clusterctl", "restore", "--undo", "--yes").stderr())
                    .contains("was not found");
            assertThat(cluster.succeed("clusterctl", "events").stdout())
                    .contains("the deletion of " + name + " succeeded");
            assertThat(backups.sql(ROWS)).isEqualTo("1");
        }
    }

    private static String sql(LocalCluster cluster, String query) {
        return cluster.succeed("psql", "PRIMARY", "-AtXqc", query).stdout().strip();
    }
}

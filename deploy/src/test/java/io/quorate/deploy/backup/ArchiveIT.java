package io.quorate.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests restores by a DBA who uses only pgBackRest and knows nothing about reserved timelines or the fence. */
@Tag("slow")
@Tag("backup")
class ArchiveIT {
    private static final String TABLE = "written";
    private static final int ROWS = 100;

    /**
     * The archive is unreachable during the failures, so neither of the two failed nodes has archived its last files.
     */
    @Test
    void a_plain_restore_has_all_rows_after_a_node_was_lost_in_the_moment_of_its_promotion() throws Exception {
        try (LocalCluster cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
                BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            cluster.succeed("clusterctl", "--timeout=120", "switchover", "--yes");
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            long before = timeline(backups);
            InsertLoad load = InsertLoad.start(cluster.jdbcUrl(), TABLE);
            try (load) {
                backups.setReachable(false);
                awaitRows(cluster, load);
                backups.sql("SELECT pg_switch_wal()");
                awaitRows(cluster, load);
                killNextPromotedNode(cluster, backups.primary());
                awaitRows(cluster, load);
            }
            backups.setReachable(true);
            backups.awaitArchived();

            assertThat(LongStream.range(before + 1, timeline(backups)).boxed())
                    .as("timeline IDs that were skipped")
                    .anyMatch(number -> !ancestors(backups).contains(number));
            assertThat(backups.restoredIds(TABLE, List.of()))
                    .containsAll(load.acknowledgements().ids())
                    .isEqualTo(BackupRepository.numbers(backups.sql("SELECT id FROM " + TABLE)));
        }
    }

    /** The standbys remove all WAL that no slot retains, and the failed primary never returns. */
    @Test
    void a_failover_during_a_long_outage_of_the_archive_leaves_no_gap() throws Exception {
        try (LocalCluster cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
                BackupRepository backups = new BackupRepository(cluster)) {
            cluster.succeed(
                    "clusterctl", "settings", "set", "wal_keep_size=0", "min_wal_size=32MB", "max_wal_size=32MB");
            backups.turnOn();
            String primary = backups.primary();
            List<String> standbys = cluster.dataNamesExcept(primary);
            cluster.awaitThat(
                    "every standby has its slot",
                    LocalCluster.STARTUP_TIMEOUT,
                    () -> standbys.stream().allMatch(node -> Files.exists(archiveSlot(cluster, node))));
            backups.sql("CREATE TABLE " + TABLE + " (id bigint)");
            backups.setReachable(false);
            for (int id = 1; id <= 12; id++) {
                backups.sql("INSERT INTO " + TABLE + " VALUES (" + id + ")");
                backups.sql("SELECT pg_switch_wal()");
                backups.sql("CHECKPOINT");
            }
            assertThat(backups.sql("SELECT sourcefile FROM pg_settings WHERE name = 'max_slot_wal_keep_size'"))
                    .endsWith("slot_limit.conf");

            cluster.crash(primary, "host");
            cluster.awaitThat(
                    "a standby has taken over",
                    LocalCluster.STARTUP_TIMEOUT,
                    () -> standbys.stream().anyMatch(node -> isWritable(cluster, node)));
            backups.setReachable(true);
            backups.awaitArchived();

            assertThat(backups.restoredIds(
                            TABLE, List.of("--set=" + backups.labels().getFirst())))
                    .hasSize(12);
            assertThat(archiveSlot(cluster, backups.primary())).doesNotExist();
        }
    }

    private static Path archiveSlot(LocalCluster cluster, String node) {
        return cluster.data(node).resolve("pg_replslot/quorate__archive");
    }

    private static boolean isWritable(LocalCluster cluster, String node) {
        try (ServerProbe probe = cluster.probe(node)) {
            return probe.isWritable();
        }
    }

    /** With {@code --delta}, pgBackRest keeps the directory and every unchanged file. */
    @Tag("extended")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_state_that_was_restored_into_a_node_is_left_alone_while_another_node_is_elected(boolean isDelta)
            throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
                BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            NavigableSet<Long> written = write(cluster, backups);
            List<String> options = new ArrayList<>(BackupRepository.to(Instant.now()));
            backups.sql("DROP TABLE " + TABLE);
            backups.awaitArchived();
            String node = backups.primary();
            cluster.succeed("down");
            if (isDelta) {
                options.add("--delta");
            } else {
                empty(cluster.data(node));
            }
            backups.restore(cluster.data(node), options);

            cluster.names().forEach(cluster::start);
            cluster.await(
                    "another primary with a standby, and a hint on how to use the restored data",
                    LocalCluster.STARTUP_TIMEOUT,
                    now -> now.primary().filter(name -> !name.equals(node)).isPresent()
                            && cluster.dataNamesExcept(node).stream().anyMatch(now::isStreaming)
                            && now.problemsOf(node).stream()
                                    .anyMatch(what -> what.contains("left untouched")
                                            && what.contains("clusterctl restore --directory")));

            assertThat(backups.ids(cluster.data(node), TABLE)).isEqualTo(written);
        }
    }

    /**
     * Writes rows for more than a second, because pgBackRest only selects a backup that finished in an earlier second
     * than the target time.
     */
    private static NavigableSet<Long> write(LocalCluster cluster, BackupRepository backups) throws SQLException {
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl(), TABLE)) {
            cluster.awaitThat("the client writes", LocalCluster.STARTUP_TIMEOUT, () -> load.count() > 3 * ROWS);
        }
        return BackupRepository.numbers(backups.sql("SELECT id FROM " + TABLE));
    }

    private static void awaitRows(LocalCluster cluster, InsertLoad load) {
        int before = load.count();
        cluster.awaitThat("the client writes", LocalCluster.STARTUP_TIMEOUT, () -> load.count() > before + ROWS);
    }

    private static void empty(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path entry : entries.toList()) {
                LocalCluster.remove(entry);
            }
        }
    }

    private static long timeline(BackupRepository backups) {
        return Long.parseLong(backups.sql("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)"), 16);
    }

    private static List<Long> ancestors(BackupRepository backups) {
        return backups.sql("SELECT pg_read_file('pg_wal/' || left(pg_walfile_name(pg_current_wal_lsn()), 8)"
                        + " || '.history')")
                .lines()
                .filter(line -> !line.isBlank())
                .map(line -> Long.valueOf(line.substring(0, line.indexOf('\t'))))
                .toList();
    }

    /**
     * Kills PostgreSQL on the primary, and then permanently kills the next host that removes its fence. The crash
     * script would be too slow to hit that moment.
     */
    private static void killNextPromotedNode(LocalCluster cluster, String primary)
            throws IOException, InterruptedException {
        try (WatchService watch = FileSystems.getDefault().newWatchService()) {
            Map<WatchKey, String> nodes = new HashMap<>();
            for (String name : cluster.names()) {
                nodes.put(cluster.data(name).register(watch, StandardWatchEventKinds.ENTRY_DELETE), name);
            }
            CompletableFuture<Void> crash = CompletableFuture.runAsync(() -> cluster.crash(primary, "postgres"));
            String node = awaitFenceRemoval(watch, nodes);
            long agent = Long.parseLong(
                    Files.readString(cluster.node(node).resolve("agent.pid")).strip());
            for (long pid : List.of(agent, cluster.processes(node).postmaster())) {
                ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
            }
            cluster.crash(node, "host");
            crash.join();
        }
    }

    private static String awaitFenceRemoval(WatchService watch, Map<WatchKey, String> nodes)
            throws InterruptedException {
        long end = System.nanoTime() + LocalCluster.STARTUP_TIMEOUT.toNanos();
        while (true) {
            WatchKey key = watch.poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (key == null) {
                throw new AssertionError("no node removed its fence within " + LocalCluster.STARTUP_TIMEOUT);
            }
            if (key.pollEvents().stream()
                    .anyMatch(event -> Path.of("standby.signal").equals(event.context()))) {
                return nodes.getOrDefault(key, "");
            }
            key.reset();
        }
    }
}

package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.NodeDisks;
import io.quorate.deploy.harness.NodeDisks.Layout;
import io.quorate.deploy.harness.Routes;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Distinguishes load from a defect on three data nodes with block devices of their own. Requires root. */
@Tag("slow")
@Tag("degradation")
@Timeout(value = 40, unit = TimeUnit.MINUTES)
@Requires(
        namespaces = true,
        tools = {"e2fsprogs", "gcc", "libfuse3-dev", "pgbouncer"})
class DiskLoadIT {
    private static final Duration EACH_LOAD = Duration.ofSeconds(Integer.getInteger("disk.load.seconds", 300));
    private static final Duration SAMPLE = Duration.ofSeconds(5);
    private static final Duration RECOVERED = Duration.ofSeconds(45);
    private static final ClusterShape SHAPE = ClusterShape.ofData(3);
    private static final String ANY_ROW = "\\set key random(1, 30000)\n";

    private enum Load {
        RANDOM_READS(32, ANY_ROW + "SELECT length(pad) FROM big WHERE i = :key;"),
        SEQUENTIAL_SCANS(4, "SELECT sum(length(pad)) FROM big;"),
        SMALL_WRITES(16, ANY_ROW + "UPDATE big SET n = n + 1 WHERE i = :key;"),
        VACUUM(1, "VACUUM (FREEZE, DISABLE_PAGE_SKIPPING) big;"),
        CREATE_INDEX(1, "CREATE INDEX wide ON big ((pad || i));\nDROP INDEX wide;");

        private final int clients;
        private final String script;

        Load(int clients, String script) {
            this.clients = clients;
            this.script = script;
        }
    }

    @Test
    void the_primary_leaves_a_device_that_needs_a_second_for_each_flush() throws Exception {
        try (NodeDisks disks = new NodeDisks(SHAPE.names(), Layout.DATA_STATE_AND_RAFT);
                NetworkedCluster cluster = NetworkedCluster.up(SHAPE, disks);
                Routes routes = new Routes()) {
            String url = "jdbc:postgresql://" + routes.pgBouncer(cluster)
                    + "/app?user=app&prepareThreshold=0&socketTimeout=20&password="
                    + URLEncoder.encode(cluster.password, StandardCharsets.UTF_8);
            String primary = cluster.awaitHealthy().primary().orElseThrow();
            InsertLoad load = InsertLoad.start(url);
            Duration recovery;
            try (load) {
                pause(SAMPLE);
                int usual = commits(load);
                load.acknowledgements().resetGaps();
                long begin = System.nanoTime();
                disks.limit(primary, 0, Duration.ofSeconds(1));
                cluster.awaitThat(
                        "80 % of " + usual + " commits are back",
                        RECOVERED.multipliedBy(2),
                        () -> commits(load) >= 0.8 * usual);
                recovery = Duration.ofNanos(System.nanoTime() - begin).minus(SAMPLE);
                System.out.printf(
                        "RESULT %d commits in 5 s, 80 %% back after %d s, then %d commits, longest gap %d ms%n%s%n%s%n",
                        usual,
                        recovery.toSeconds(),
                        commits(load),
                        load.acknowledgements().longestGap().toMillis(),
                        cluster.ask("history"),
                        cluster.ask("events"));
            } finally {
                disks.limitAll(0);
            }

            try (ServerProbe probe = new ServerProbe(url)) {
                assertThat(probe.ids(load.table())
                                .containsAll(load.acknowledgements().ids()))
                        .as("every acknowledged row exists")
                        .isTrue();
            }
            assertThat(recovery).as(cluster::describe).isLessThanOrEqualTo(RECOVERED);
            assertThat(load.acknowledgements().longestGap())
                    .as(cluster::describe)
                    .isLessThanOrEqualTo(Duration.ofSeconds(10));
            assertThat(cluster.ask("history")).contains("disk is defective");
            assertThat(cluster.awaitHealthy().primary().orElseThrow()).isNotEqualTo(primary);
        }
    }

    @Tag("extended")
    @ParameterizedTest
    @MethodSource("limits")
    void no_load_on_equal_disks_changes_the_primary(int iops) throws Exception {
        try (NodeDisks disks = new NodeDisks(SHAPE.names(), Layout.DATA);
                NetworkedCluster cluster = NetworkedCluster.up(SHAPE, disks)) {
            String primary = createTable(cluster);
            for (Load load : loads()) {
                saturate(cluster, disks, primary, iops, load);
            }
        }
    }

    private static List<Load> loads() {
        return Stream.of(Load.values())
                .filter(load -> System.getProperty("disk.loads", load.name()).contains(load.name()))
                .toList();
    }

    static Stream<Integer> limits() {
        return Stream.of(System.getProperty("disk.iops", "100,500,3000").split(",", -1))
                .map(Integer::valueOf);
    }

    @Tag("extended")
    @Test
    void neither_a_limit_that_two_devices_share_nor_a_freeze_changes_the_primary() throws Exception {
        try (NodeDisks disks = new NodeDisks(SHAPE.names(), Layout.DATA_AND_SEPARATE_WAL);
                NetworkedCluster cluster = NetworkedCluster.up(SHAPE, disks)) {
            String primary = createTable(cluster);
            saturate(cluster, disks, primary, 100, Load.RANDOM_READS);

            try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
                for (Path volume : disks.volumes(primary)) {
                    pause(SAMPLE);
                    disks.freeze(volume, Duration.ofSeconds(5));
                }
                pause(SAMPLE.multipliedBy(4));
                assertThat(commits(load)).isPositive();
            }
            assertUnchanged(cluster, primary);
        }
    }

    /** Creates a table of twice the size of shared_buffers, with little WAL. Returns the primary. */
    private static String createTable(NetworkedCluster cluster) {
        String primary = cluster.awaitHealthy().primary().orElseThrow();
        cluster.sql(primary, """
            CREATE TABLE big (i int PRIMARY KEY, n int, pad text) WITH (fillfactor = 10, autovacuum_enabled = off);
            INSERT INTO big SELECT g, 0, repeat('x', 500) FROM generate_series(1, 30000) g;
            VACUUM FREEZE big;""");
        return primary;
    }

    private static void saturate(NetworkedCluster cluster, NodeDisks disks, String primary, int iops, Load load)
            throws IOException {
        cluster.sql(primary, "CHECKPOINT");
        Path table = cluster.data(primary)
                .resolve(cluster.sql(primary, "SELECT pg_relation_filepath('big')")
                        .strip());
        Path script = Files.writeString(cluster.node(primary).resolve("load.sql"), load.script);
        Path log = cluster.node(primary).resolve("load.log");
        disks.limitAll(iops);
        long seconds = EACH_LOAD.toSeconds();
        // The table is kept out of the page cache, as if it were larger than the memory.
        cluster.shell(
                primary,
                "timeout " + seconds + " sh -c 'while dd if=" + table
                        + " iflag=nocache count=0 status=none; do sleep 0.5; done' >/dev/null 2>&1 &\n"
                        + "pgbench -n -c " + load.clients + " -T " + 2 * seconds + " -f " + script + " app >" + log
                        + " 2>&1 &");
        DiskWatch watch = DiskWatch.during(EACH_LOAD, disks.volumes(primary));
        String warning = cluster.status().json().path("problems").toString();
        disks.limitAll(0);
        System.out.printf("RESULT %s at %d IOPS for %d s: %s; problems: %s%n", load, iops, seconds, watch, warning);
        assertUnchanged(cluster, primary);
        assertThat(Files.readString(cluster.node(primary).resolve("log/agent.log")))
                .as("a saturated disk does not count as hung")
                .doesNotContain("cannot flush WAL");
        assertThat(Files.readString(log))
                .as("the load has run without an error")
                .doesNotContain("error");
        cluster.sql(
                primary,
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'pgbench';\nDROP INDEX IF EXISTS wide");
    }

    private static void assertUnchanged(NetworkedCluster cluster, String primary) {
        ClusterStatus status = cluster.status();
        assertThat(status.primary()).as(cluster::describe).contains(primary);
        assertThat(status.epoch()).as(cluster::describe).isEqualTo(1);
    }

    private static int commits(InsertLoad load) {
        int before = load.count();
        pause(SAMPLE);
        return load.count() - before;
    }

    static void pause(Duration time) {
        Awaitility.await().pollDelay(time).atMost(time.plus(SAMPLE)).until(() -> true);
    }
}

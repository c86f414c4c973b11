package io.quorate.deploy.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Needs;
import io.quorate.deploy.harness.Acknowledgements;
import io.quorate.deploy.harness.ClusterLocation;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LargeDatabase;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Measures how long a standby needs to stream after a major upgrade, with and without {@code --keep-standbys}. */
@Tag("slow")
@Tag("upgrade")
@Tag("large")
@Tag("extended")
class LargeUpgradeIT {
    private static final int SMALL_MEGABYTES = 10;

    /** Grows with the size, because ANALYZE, pg_amcheck and the clone read every page of these tables. */
    private static final Duration LIMIT = Duration.ofMinutes(10).plusSeconds(LargeDatabase.MEGABYTES / 4);

    private static final Pattern RECEIVED = Pattern.compile("without a clone: received ([0-9]+) bytes");

    /** The primary restarts the WAL sender when it makes the standby synchronous, so this includes the time to catch up. */
    private static final String SECONDS_UNTIL_STREAMING =
            "SELECT round(extract(epoch FROM max(backend_start) - pg_postmaster_start_time()), 1) FROM pg_stat_replication";

    @Test
    void what_a_kept_standby_receives_does_not_grow_with_the_tables() throws IOException, SQLException {
        Needs.require(
                Stream.of("16", "17", "18")
                                .map(version -> UpgradeServerIT.fetch(version)
                                        .resolve("../..")
                                        .normalize())
                                .distinct()
                                .count()
                        == 1,
                "PostgreSQL 16, 17 and 18 next to each other, where the agent finds them");
        long small;
        try (LocalCluster cluster = create()) {
            small = upgradeKeepingStandby(cluster, SMALL_MEGABYTES);
        }
        try (LocalCluster cluster = create()) {
            assertThat(upgradeKeepingStandby(cluster, LargeDatabase.MEGABYTES)).isLessThan(small + (1 << 20));

            String standby = standby(cluster);
            Object inode = tableInode(cluster, standby);
            upgrade(cluster, LargeDatabase.MEGABYTES, "18", "--link");
            assertThat(tableInode(cluster, standby)).as("plain --link clones").isNotEqualTo(inode);
        }
    }

    /** Returns the number of bytes that the standby's agent has received. */
    private static long upgradeKeepingStandby(LocalCluster cluster, int megabytes) throws IOException, SQLException {
        LargeDatabase.fill(cluster, megabytes);
        String primary = cluster.awaitHealthy(LIMIT).primary().orElseThrow();
        String standby = standby(cluster);
        sql(cluster, primary, "CHECKPOINT");
        sql(cluster, primary, "CREATE EXTENSION amcheck");
        cluster.awaitThat(
                "the standby has the tables",
                LIMIT,
                () -> !sql(cluster, standby, "SELECT 1 FROM pg_extension WHERE extname = 'amcheck'")
                        .isEmpty());
        Object inode = tableInode(cluster, standby);

        // The shutdown of the standby would otherwise have to flush the tables that were just loaded.
        sql(cluster, standby, "CHECKPOINT");

        Acknowledgements written;
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl(), "written")) {
            upgrade(cluster, megabytes, "17", "--link", "--keep-standbys");
            written = load.acknowledgements();
        }

        assertThat(tableInode(cluster, standby)).as(cluster::describe).isEqualTo(inode);
        assertThat(sql(cluster, primary, "SELECT count(DISTINCT tablename) FROM pg_stats WHERE tablename ~ '^large'"))
                .isEqualTo(String.valueOf(LargeDatabase.TABLES));
        ProgramRun check = ProgramRun.of(
                Map.of(),
                LIMIT,
                ServerAccount.command(List.of(
                        UpgradeServerIT.fetch("17").resolve("pg_amcheck").toString(),
                        "--heapallindexed",
                        "--host="
                                + sql(cluster, standby, "SHOW unix_socket_directories")
                                        .split(",", 2)[0]
                                        .replace("\"", ""),
                        "--port=" + cluster.postgresPort(standby),
                        "--username=" + sql(cluster, standby, "SELECT current_user"),
                        sql(cluster, standby, "SELECT current_database()"))));
        assertThat(check.exitCode()).as(check.output()).isZero();
        assertThat(cluster.run("clusterctl", "upgrade-server", "--back", "--check")
                        .output())
                .contains("is not possible");
        cluster.awaitThat(
                "the image is removed",
                LIMIT,
                () -> Files.notExists(cluster.node(primary).resolve("data.standby-image")));

        cluster.succeed("clusterctl", "switchover", "--to", standby, "--yes");
        cluster.awaitHealthy(LIMIT);
        assertThat(sql(cluster, standby, "SELECT id FROM written")
                        .lines()
                        .map(Long::valueOf)
                        .collect(Collectors.toSet())
                        .containsAll(written.ids()))
                .isTrue();
        Matcher received =
                RECEIVED.matcher(Files.readString(cluster.node(standby).resolve("log/agent.log")));
        assertThat(received.find()).isTrue();
        System.out.println(megabytes + " MB: " + received.group());
        return Long.parseLong(received.group(1));
    }

    private static void upgrade(LocalCluster cluster, int megabytes, String version, String... options) {
        String[] command = Stream.concat(Stream.of("upgrade-server", "--yes", "--to", version), Stream.of(options))
                .toArray(String[]::new);
        ProgramRun run = cluster.run(LIMIT, "clusterctl", command);
        assertThat(run.exitCode()).as(run::output).isZero();
        System.out.println(run.output());
        String primary = cluster.awaitHealthy(LIMIT).primary().orElseThrow();
        assertThat(sql(cluster, standby(cluster), "SHOW server_version_num")).startsWith(version);
        System.out.println(megabytes + " MB, " + String.join(" ", options) + ": the standby streams synchronously "
                + sql(cluster, primary, SECONDS_UNTIL_STREAMING) + " s after the start of the new primary");
    }

    private static LocalCluster create() throws IOException {
        return LocalCluster.in(
                ClusterLocation.singleUse(3), ClusterShape.TWO_AND_A_WITNESS, Map.of(LocalCluster.POSTGRESQL, "16"));
    }

    private static String standby(LocalCluster cluster) {
        return cluster.dataNamesExcept(cluster.status().primary().orElseThrow()).get(0);
    }

    private static Object tableInode(LocalCluster cluster, String node) throws IOException {
        String path = sql(cluster, node, "SELECT pg_relation_filepath('" + LargeDatabase.table(1) + "')");
        return Files.getAttribute(cluster.data(node).resolve(path), "unix:ino");
    }

    private static String sql(LocalCluster cluster, String node, String query) {
        return cluster.succeed("psql", node, "-AtXqc", query).stdout().strip();
    }
}

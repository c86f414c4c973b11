package io.quorate.deploy.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.common.ProblemCode;
import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.DataIncarnation;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Boots nodes without one of their volumes. Each volume is a bind mount, whose device is that of the directory below it. */
@Tag("slow")
@Tag("rejoin")
@Requires(root = true, minPostgres = 15)
class MissingVolumeIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String TABLESPACE = "table space";
    private static final String WAL = "wal";
    private static final String DATA = "data";

    private final Set<Path> mounted = new LinkedHashSet<>();
    private LocalCluster cluster;
    private int rows;

    /** All nodes share one file system, so the tablespace is created in place and then moved to a volume of each node. */
    @BeforeEach
    void createCluster() throws IOException {
        cluster = LocalCluster.up(3, Map.of());
        String primary = primary();
        cluster.succeed(
                "psql", primary, "-c", "SET allow_in_place_tablespaces = on", "-c", "CREATE TABLESPACE ts LOCATION ''");
        cluster.queryPrimary("CREATE TABLE t (id int) TABLESPACE ts");
        insertRows();
        String oid = cluster.queryPrimary("SELECT oid FROM pg_tablespace WHERE spcname = 'ts'")
                .strip();
        cluster.names().forEach(this::awaitRows);
        cluster.succeed("down");
        for (String node : cluster.names()) {
            moveToVolume(node, TABLESPACE, cluster.data(node).resolve("pg_tblspc/" + oid));
            moveToVolume(node, WAL, cluster.data(node).resolve("pg_wal"));
        }
        cluster.succeed("up");
        awaitRecords();
    }

    @AfterEach
    void removeCluster() throws IOException {
        cluster.run("down");
        List.copyOf(mounted).forEach(this::unmount);
        cluster.close();
    }

    @Test
    void a_standby_and_a_primary_wait_for_their_volumes_and_continue_with_all_rows() throws IOException {
        String standby = cluster.dataNamesExcept(primary()).get(0);
        String incarnation = incarnation(standby);
        bootWithout(standby, TABLESPACE);
        insertRows();
        assertThat(cluster.run("clusterctl", "switchover", "--to", standby, "--yes")
                        .exitCode())
                .isNotZero();
        assertThat(mountPoint(standby, TABLESPACE)).isEmptyDirectory();
        mount(standby, TABLESPACE);
        switchOverAndCount(standby);
        assertThat(incarnation(standby)).isEqualTo(incarnation);

        bootWithout(standby, TABLESPACE);
        cluster.await(
                "a failover",
                TIMEOUT,
                now -> now.primary().filter(node -> !node.equals(standby)).isPresent());
        cluster.succeed("clusterctl", "wait", "--for", "primary");
        insertRows();
        assertThat(mountPoint(standby, TABLESPACE)).isEmptyDirectory();
        mount(standby, TABLESPACE);
        switchOverAndCount(standby);

        cluster.crashHosts(cluster.names());
        cluster.names().forEach(node -> unmount(mountPoint(node, WAL)));
        cluster.names().forEach(cluster::start);
        cluster.names().forEach(node -> awaitWaiting(node, mountPoint(node, WAL)));
        // Each agent reports its volume before the voters have a coordinator, which explains the election.
        cluster.awaitThat(
                "the status explains the election",
                TIMEOUT,
                () -> cluster.run("clusterctl", "status").output().contains("the election continues by itself"));
        cluster.names().forEach(node -> mount(node, WAL));
        assertThat(count(primary())).isEqualTo(rows);
    }

    @Test
    void a_replaced_disk_is_cloned_and_a_volume_can_be_given_up() throws IOException {
        List<String> standbys = cluster.dataNamesExcept(primary());
        for (String volume : List.of(TABLESPACE, WAL)) {
            String node = standbys.get(0);
            cluster.crash(node, "host");
            replaceDisk(node, volume);
            String before = incarnation(node);
            cluster.start(node);
            cluster.awaitThat("a clone", TIMEOUT, () -> !incarnation(node).equals(before));
            cluster.awaitHealthy(TIMEOUT);
            awaitRows(node);
        }

        bootWithout(standbys.get(1), WAL);
        cluster.succeed("clusterctl", "reinit", standbys.get(1), "--yes");
        switchOverAndCount(standbys.get(1));
    }

    @Test
    void a_primary_that_boots_with_an_empty_disk_gives_way_to_a_standby() throws IOException {
        String old = primary();
        cluster.crashHosts(cluster.names());
        replaceDisk(old, TABLESPACE);
        cluster.names().forEach(cluster::start);

        cluster.succeed("clusterctl", "wait", "--for", "primary");
        insertRows();

        assertThat(primary()).isNotEqualTo(old);
        cluster.names().forEach(this::awaitRows);
    }

    @Test
    void a_cluster_starts_by_itself_if_every_node_boots_with_the_same_empty_disk() throws IOException {
        cluster.queryPrimary("ALTER TABLE t SET TABLESPACE pg_default");
        cluster.succeed("down");
        for (String node : cluster.names()) {
            replaceDisk(node, TABLESPACE);
        }
        cluster.names().forEach(cluster::start);

        cluster.succeed("clusterctl", "wait", "--for", "primary");
        insertRows();

        cluster.names().forEach(this::awaitRows);
    }

    @Test
    void a_node_starts_without_its_data_volume_and_does_not_wait_for_a_dropped_tablespace() throws IOException {
        String node = cluster.dataNamesExcept(primary()).get(0);
        cluster.crash(node, "host");
        moveToVolume(node, DATA, cluster.data(node));
        DataIncarnation.carryOver(cluster.node(node));
        cluster.start(node);
        awaitRows(node);
        String incarnation = incarnation(node);
        bootWithout(node, DATA);
        mount(node, DATA);
        awaitRows(node);

        bootWithout(node, TABLESPACE);
        cluster.queryPrimary("ALTER TABLE t SET TABLESPACE pg_default");
        cluster.queryPrimary("CHECKPOINT");
        cluster.queryPrimary("DROP TABLESPACE ts");
        switchOverAndCount(node);
        assertThat(incarnation(node)).isEqualTo(incarnation);
    }

    private void replaceDisk(String node, String volume) throws IOException {
        unmount(mountPoint(node, volume));
        Files.move(disk(node, volume), disk(node, "broken " + volume));
        createDirectory(disk(node, volume));
        mount(node, volume);
    }

    private void bootWithout(String node, String volume) {
        cluster.crash(node, "host");
        unmount(mountPoint(node, volume));
        cluster.start(node);
        awaitWaiting(node, mountPoint(node, volume));
    }

    private void awaitWaiting(String node, Path mountPoint) {
        ClusterStatus status =
                cluster.await(node + " waits", TIMEOUT, now -> now.hasProblemOf(node, ProblemCode.VOLUME_MISSING));
        assertThat(status.problemsOf(node)).anyMatch(problem -> problem.contains(mountPoint.toString()));
        assertThat(status.state(node)).endsWithIgnoringCase("stopped");
    }

    private void switchOverAndCount(String node) {
        cluster.awaitHealthy(TIMEOUT);
        cluster.succeed("clusterctl", "switchover", "--to", node, "--yes");
        insertRows();
        assertThat(count(node)).isEqualTo(rows);
        cluster.awaitHealthy(TIMEOUT);
    }

    private void insertRows() {
        cluster.queryPrimary("INSERT INTO t SELECT generate_series(1, 1000)");
        rows += 1000;
    }

    private int count(String node) {
        return Integer.parseInt(
                cluster.succeed("psql", node, "-XAtc", "SELECT count(*) FROM t").checkedOutput());
    }

    private void awaitRows(String node) {
        cluster.awaitThat(
                node + " has all rows",
                TIMEOUT,
                () -> cluster.run("psql", node, "-XAtc", "SELECT count(*) FROM t")
                        .stdout()
                        .strip()
                        .equals(Integer.toString(rows)));
    }

    private void awaitRecords() throws IOException {
        cluster.awaitHealthy(TIMEOUT);
        for (String node : cluster.names()) {
            assertThat(Files.readString(cluster.node(node).resolve("state/postgres/volumes")))
                    .contains(mountPoint(node, WAL).toString().replace(" ", "+"));
        }
    }

    private String primary() {
        return cluster.awaitHealthy(TIMEOUT).primary().orElseThrow();
    }

    private String incarnation(String node) throws IOException {
        return Files.readString(cluster.node(node).resolve("state/postgres/incarnation"))
                .substring(0, 16);
    }

    private void moveToVolume(String node, String volume, Path directory) throws IOException {
        createDirectory(disk(node, volume));
        createDirectory(mountPoint(node, volume));
        Files.move(directory, disk(node, volume).resolve("files"));
        mount(node, volume);
        Files.createSymbolicLink(directory, mountPoint(node, volume).resolve("files"));
    }

    private Path disk(String node, String volume) {
        return cluster.node(node).resolve(volume + " disk");
    }

    private Path mountPoint(String node, String volume) {
        return cluster.node(node).resolve(volume + " mount");
    }

    private void mount(String node, String volume) {
        run(
                "mount",
                "--bind",
                disk(node, volume).toString(),
                mountPoint(node, volume).toString());
        mounted.add(mountPoint(node, volume));
    }

    private void unmount(Path mountPoint) {
        run("umount", "-l", mountPoint.toString());
        mounted.remove(mountPoint);
    }

    private static void createDirectory(Path directory) {
        run("install", "-d", "-m", "700", "-o", ServerAccount.name(), directory.toString());
    }

    private static void run(String... command) {
        ProgramRun run = ProgramRun.of(Map.of(), TIMEOUT, List.of(command));
        assertThat(run.exitCode()).as(run.output()).isZero();
    }
}

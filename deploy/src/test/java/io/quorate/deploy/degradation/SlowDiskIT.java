package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Needs;
import io.quorate.deploy.harness.Answer;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Switches over a primary with 1 GB of dirty buffers whose disk writes 15 MB/s. The limit covers the agent's Raft log too. Needs root, the
 * {@code blkio} controller of cgroup v1, a temporary directory on a block device, 5 GB of memory and 8 GB of disk space.
 */
@Tag("slow")
@Tag("degradation")
class SlowDiskIT {
    private static final Path BLKIO = Path.of("/sys/fs/cgroup/blkio");
    private static final long BYTES_PER_SECOND = 15 << 20;
    private static final Duration HEALTHY = Duration.ofMinutes(3);

    /** The lease is 6 s, so a client of a primary that was killed would wait longer. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

    @Test
    void a_switchover_succeeds_and_clients_write_during_its_checkpoint() throws IOException, SQLException {
        Needs.require(Files.isWritable(BLKIO.resolve("cgroup.procs")), "root and the blkio controller of cgroup v1");
        try (LocalCluster cluster = LocalCluster.up(3, Map.of())) {
            cluster.succeed(
                    "clusterctl",
                    "settings",
                    "set",
                    "shared_buffers=1280MB",
                    "max_wal_size=8GB",
                    "checkpoint_timeout=30min");
            cluster.succeed("clusterctl", "restart", "--pending", "--yes");
            String primary = cluster.awaitHealthy(HEALTHY).primary().orElseThrow();
            dirtyOneGigabyte(cluster);
            long epoch = cluster.awaitHealthy(HEALTHY).epoch();

            InsertLoad load = InsertLoad.start(cluster.jdbcUrl());
            ProgramRun switchover;
            try (load) {
                switchover = switchOverOnSlowDisk(cluster, primary);
            }

            System.out.print(switchover.output());
            assertThat(switchover.exitCode()).as(switchover.output()).isZero();
            assertThat(switchover.output()).containsPattern("checkpoint in progress for \\d+ s: [89]\\d\\d MB written");
            assertThat(switchover.output())
                    .contains(primary + " released the lease")
                    .doesNotContain("expire", "failed to renew");
            ClusterStatus after = cluster.awaitHealthy(HEALTHY);
            assertThat(after.epoch()).isEqualTo(epoch + 1);
            assertThat(longestPause(load.acknowledgements().all(), epoch)).isLessThan(LONGEST_PAUSE);
            try (ServerProbe probe = cluster.probe(after.primary().orElseThrow())) {
                assertThat(probe.ids(load.table()))
                        .containsAll(load.acknowledgements().ids());
            }
        }
    }

    /** Each row fills a page. The operating system's cache is written out afterwards, so that only the shared buffers are dirty. */
    private static void dirtyOneGigabyte(LocalCluster cluster) throws SQLException {
        try (Connection connection = DriverManager.getConnection(cluster.jdbcUrl());
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, (int) HEALTHY.toMillis());
            statement.execute("CREATE TABLE filler (line text) WITH (autovacuum_enabled = off)");
            statement.execute("ALTER TABLE filler ALTER line SET STORAGE PLAIN");
            for (int part = 0; part < 16; part++) {
                statement.execute("INSERT INTO filler SELECT repeat('x', 7000) FROM generate_series(1, 8192)");
            }
        }
        List<String> sync = List.of("sync", "--file-system", cluster.node("n1").toString());
        assertThat(ProgramRun.of(Map.of(), HEALTHY, sync).exitCode()).isZero();
    }

    private static ProgramRun switchOverOnSlowDisk(LocalCluster cluster, String primary) throws IOException {
        Path group = Files.createDirectory(
                BLKIO.resolve("quorate-slow-disk-" + ProcessHandle.current().pid()));
        try {
            Files.writeString(
                    group.resolve("blkio.throttle.write_bps_device"),
                    diskOf(cluster.data(primary)) + " " + BYTES_PER_SECOND);
            String agent =
                    Files.readString(cluster.node(primary).resolve("agent.pid")).strip();
            move(agent, group);
            move(Long.toString(cluster.processes(primary).postmaster()), group);
            for (long pid : cluster.processes(primary).postgres()) {
                move(Long.toString(pid), group);
            }
            return cluster.run("clusterctl", "switchover", "--yes");
        } finally {
            Path members = group.resolve("cgroup.procs");
            // The kernel does not move a process that is exiting, and it keeps the group until that process is gone.
            cluster.awaitThat("the control group is removed", HEALTHY, () -> {
                for (String pid : Files.readAllLines(members)) {
                    move(pid, BLKIO);
                }
                return group.toFile().delete();
            });
        }
    }

    private static void move(String pid, Path group) throws IOException {
        try {
            Files.writeString(group.resolve("cgroup.procs"), pid);
        } catch (IOException e) {
            if (Files.exists(Path.of("/proc", pid))) {
                throw e;
            }
        }
    }

    /** Returns {@code MAJOR:MINOR} of the whole disk, because the kernel does not throttle a partition. */
    private static String diskOf(Path directory) throws IOException {
        long number = (Long) Files.getAttribute(directory, "unix:dev");
        Path device = Path.of(
                "/sys/dev/block", ((number >> 8) & 0xfff) + ":" + ((number & 0xff) | ((number >> 12) & 0xfff00)));
        Needs.require(Files.exists(device), "a temporary directory on a block device");
        Path disk =
                Files.exists(device.resolve("partition")) ? device.toRealPath().resolve("..") : device;
        return Files.readString(disk.resolve("dev")).strip();
    }

    /** Returns the longest time between two commits on the old primary, and prints it. */
    private static Duration longestPause(List<Answer> answers, long epoch) {
        List<Answer> onOldPrimary =
                answers.stream().filter(answer -> answer.epoch() == epoch).toList();
        Duration longest = IntStream.range(1, onOldPrimary.size())
                .mapToObj(i -> Duration.ofNanos(
                        onOldPrimary.get(i).at() - onOldPrimary.get(i - 1).at()))
                .max(Comparator.naturalOrder())
                .orElseThrow();
        Duration span = Duration.ofNanos(
                onOldPrimary.getLast().at() - onOldPrimary.get(0).at());
        System.out.printf(
                "%d commits in %d s on the old primary, longest pause %d ms%n",
                onOldPrimary.size(), span.toSeconds(), longest.toMillis());
        assertThat(span).as("1 GB cannot be written sooner").isGreaterThan(Duration.ofSeconds(50));
        return longest;
    }
}

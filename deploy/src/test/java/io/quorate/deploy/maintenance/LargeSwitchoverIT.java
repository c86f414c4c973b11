package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.InProcessClusterctl;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LargeDatabase;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ReplayBlock;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.Waiting;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Switches over in every way while the primary writes {@code -Dlarge.wal.rate} megabytes of WAL per second. */
@Tag("slow")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("maintenance")
@Tag("extended")
class LargeSwitchoverIT {
    private static final int RATE = LargeDatabase.count("large.wal.rate", 50);
    private static final Duration STEP = Duration.ofMinutes(3);
    private static final Pattern BEHIND = Pattern.compile("([0-9]+) bytes behind");

    @Test
    void a_switchover_a_rolling_restart_and_a_stop_move_the_primary_under_steady_load() throws Exception {
        try (LocalCluster cluster = LocalCluster.create(ClusterShape.TWO_AND_A_WITNESS)) {
            String first = cluster.awaitHealthy(STEP).primary().orElseThrow();
            String second = cluster.dataNamesExcept(first).get(0);
            try (InsertLoad inserts = InsertLoad.start(cluster.jdbcUrl());
                    WalLoad load = new WalLoad(cluster.jdbcUrl(), RATE)) {
                awaitSteady(cluster, load);
                cluster.awaitThat(
                        "a target that is more than 16 MB behind is accepted",
                        STEP,
                        () -> acceptedLag(cluster, first, second) > 16 << 20);

                awaitSteady(cluster, load);
                System.out.print(cluster.succeed("clusterctl", "switchover", "--to", second, "--yes")
                        .output());
                assertPrimaryWithAllRows(cluster, second, inserts);

                awaitSteady(cluster, load);
                System.out.print(cluster.succeed("clusterctl", "restart", "--let-writes-wait", "--yes")
                        .output());
                assertPrimaryWithAllRows(cluster, first, inserts);

                awaitSteady(cluster, load);
                assertThat(cluster.stop(first).output()).contains("switched over to " + second);
                assertPrimaryWithAllRows(cluster, second, inserts);
            }
        }
    }

    @Test
    void a_target_that_cannot_catch_up_interrupts_no_client_and_is_not_chosen() throws Exception {
        try (LocalCluster cluster = LocalCluster.create(ClusterShape.ofData(3))) {
            String primary = cluster.awaitHealthy(STEP).primary().orElseThrow();
            String stuck = cluster.dataNamesExcept(primary).get(0);
            String other = cluster.dataNamesExcept(primary).get(1);
            cluster.succeed("clusterctl", "--timeout=60", "member", "set", stuck, "--priority", "90");
            cluster.succeed("clusterctl", "--timeout=60", "settings", "set", "max_standby_streaming_delay=-1");
            try (InsertLoad inserts = InsertLoad.start(cluster.jdbcUrl());
                    InsertLoad session = InsertLoad.start(cluster.jdbcUrlOf(primary, STEP));
                    ReplayBlock block = ReplayBlock.on(cluster, stuck);
                    WalLoad load = new WalLoad(cluster.jdbcUrl(), 3)) {
                cluster.awaitThat(
                        stuck + " falls behind",
                        STEP,
                        () -> load.megabytes() > 24 && block.unreplayedBytes() > 24 << 20);
                assertThat(dryRun(cluster, stuck)).contains("would wait", "making no progress");
                assertThat(cluster.succeed("clusterctl", "switchover", "--dry-run")
                                .output())
                        .contains(other + " would become primary");

                ProgramRun cancelled = cluster.run("clusterctl", "switchover", "--to", stuck, "--yes");

                System.out.print(cancelled.output());
                assertThat(cancelled.exitCode()).isEqualTo(1);
                assertThat(cancelled.output()).contains("MB to replay and is making no progress");
                assertThat(session.sessions()).as(session.lastFailure()).isEqualTo(1);
                assertThat(cluster.stop(primary).output()).contains("switched over to " + other);
                assertPrimaryWithAllRows(cluster, other, inserts);
            }
        }
    }

    /** Delays the WAL by a second, as a distant standby sees it. Returns the largest lag that a dry run has accepted. */
    private static long acceptedLag(LocalCluster cluster, String primary, String target) {
        long sender = cluster.processes(primary).postgres().stream()
                .filter(pid -> NodeProcesses.commandLine(pid).contains("walsender"))
                .findFirst()
                .orElseThrow();
        long largest = 0;
        long end = System.nanoTime() + Duration.ofSeconds(1).toNanos();
        NodeProcesses.signal("STOP", sender);
        try {
            while (System.nanoTime() - end < 0) {
                Matcher behind = BEHIND.matcher(dryRun(cluster, target));
                largest = Math.max(largest, behind.find() ? Long.parseLong(behind.group(1)) : 0);
            }
        } finally {
            NodeProcesses.signal("CONT", sender);
        }
        System.out.printf("a dry run accepted a lag of %d MB%n", largest >> 20);
        return largest;
    }

    private static String dryRun(LocalCluster cluster, String target) {
        String endpoint = "127.0.0.1:" + cluster.apiPort(target);
        return InProcessClusterctl.run(cluster.directory, endpoint, "switchover", "--to", target, "--dry-run")
                .output();
    }

    private static void awaitSteady(LocalCluster cluster, WalLoad load) {
        cluster.awaitHealthy(STEP);
        long before = load.megabytes();
        long start = System.nanoTime();
        Waiting.until("the load runs", STEP, () -> load.megabytes() > before + 4L * RATE, load::lastFailure);
        System.out.printf(
                "the load writes %.0f MB/s%n", (load.megabytes() - before) * 1e9 / (System.nanoTime() - start));
    }

    private static void assertPrimaryWithAllRows(LocalCluster cluster, String node, InsertLoad inserts)
            throws SQLException {
        int before = inserts.count();
        cluster.await(
                node + " accepts writes",
                STEP,
                status -> status.primary().orElse("").equals(node) && inserts.count() > before);
        var acknowledged = inserts.acknowledgements().ids();
        try (ServerProbe probe = cluster.probe(node)) {
            assertThat(probe.ids(inserts.table())).containsAll(acknowledged);
        }
    }
}

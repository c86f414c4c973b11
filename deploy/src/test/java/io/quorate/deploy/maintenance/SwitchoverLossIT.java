package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that no command moves the primary away from unlogged rows or an unprotected slot, unless the loss is accepted. */
@Tag("slow")
@Tag("maintenance")
class SwitchoverLossIT {
    private static final String ROWS = "SELECT count(*) FROM cache";

    @Test
    void restarts_keep_unlogged_rows_and_slots_and_a_switchover_needs_the_options() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.TWO_AND_A_WITNESS)) {
            String primary = cluster.status().primary().orElseThrow();
            cluster.queryPrimary("CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 1000) AS id");
            cluster.succeed("clusterctl", "--timeout=60", "settings", "set", "wal_level=logical");

            cluster.succeed("clusterctl", "restart", "--pending", "--few-standbys", "--yes");
            assertThat(cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT).primary())
                    .contains(primary);
            assertThat(cluster.queryPrimary(ROWS)).isEqualTo("1000");

            cluster.queryPrimary("SELECT pg_create_logical_replication_slot('changes', 'pgoutput')");
            assertRefused(cluster.run("clusterctl", "switchover", "--yes"));
            assertRefused(cluster.run("clusterctl", "switchover", "--yes", "--at", "+1h"));
            assertRefused(cluster.stop(primary));

            cluster.succeed("clusterctl", "--timeout=60", "settings", "set", "unlogged_tables.expendable=on");
            cluster.succeed("clusterctl", "restart", primary, "--yes", "--at", "+2s");
            cluster.awaitThat(
                    "the scheduled restart has succeeded",
                    LocalCluster.STARTUP_TIMEOUT,
                    () -> cluster.run("clusterctl", "schedule", "list").stdout().contains("succeeded"));
            assertThat(cluster.status().primary()).contains(primary);
            assertThat(cluster.queryPrimary(
                            "SELECT count(*) FROM pg_logical_slot_peek_binary_changes('changes', NULL, 1,"
                                    + " 'proto_version', '1', 'publication_names', 'none')"))
                    .as("the slot is still usable")
                    .isEqualTo("0");

            cluster.awaitThat(
                    "a switchover is possible",
                    LocalCluster.STARTUP_TIMEOUT,
                    () -> cluster.run("clusterctl", "switchover", "--dry-run", "--accept-slot-loss")
                                    .exitCode()
                            == 0);
            cluster.succeed("clusterctl", "switchover", "--yes", "--accept-slot-loss");
            assertThat(cluster.queryPrimary(ROWS)).isEqualTo("0");
        }
    }

    private static void assertRefused(ProgramRun run) {
        assertThat(run.output()).contains("public.cache", "--accept-unlogged-loss", "slot protect changes");
        assertThat(run.exitCode()).isNotZero();
    }
}

package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs scheduled operations on real servers, while no clusterctl process takes part. */
@Tag("slow")
@Tag("maintenance")
class ScheduleIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(4);
    private static final ObjectMapper JSON = new ObjectMapper();

    @Test
    void the_agents_carry_out_scheduled_operations_once() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(3, Map.of("QUORATE_LEASE_DURATION", "30s"))) {
            switchOverAfterTheCoordinatorIsLost(cluster);
            restartForALoweredParameter(cluster);
            restartAllNodes(cluster);
        }
    }

    private static void switchOverAfterTheCoordinatorIsLost(LocalCluster cluster) throws IOException {
        ClusterStatus before = cluster.await(
                "a standby is the coordinator",
                TIMEOUT,
                now -> now.isHealthy(2) && !now.primary().orElseThrow().equals(now.coordinator()));
        String primary = before.primary().orElseThrow();
        String target = cluster.dataNamesExcept(primary).stream()
                .filter(node -> !node.equals(before.coordinator()))
                .findFirst()
                .orElseThrow();

        int cancelled = schedule(cluster, "switchover", "--at=+1h");
        assertThat(cluster.succeed("clusterctl", "status").stdout()).contains("to the best standby) is due at");
        cluster.succeed("clusterctl", "schedule", "cancel", Integer.toString(cancelled));
        int id = schedule(cluster, "switchover", "--to", target, "--at=+20s");
        cluster.crash(before.coordinator(), "host");

        assertThat(awaitSuccess(cluster, id)).isEqualTo("completed: switchover from " + primary);
        cluster.start(before.coordinator());
        ClusterStatus after = cluster.awaitHealthy(TIMEOUT);
        assertThat(after.primary()).contains(target);
        assertThat(after.epoch()).isEqualTo(before.epoch() + 1);
        assertThat(cluster.succeed("clusterctl", "events").stdout())
                .contains("cancelled scheduled operation 1")
                .containsOnlyOnce("started the switchover from");
    }

    private static void restartForALoweredParameter(LocalCluster cluster) throws IOException {
        ClusterStatus before = cluster.awaitHealthy(TIMEOUT);
        cluster.succeed("clusterctl", "settings", "set", "max_connections=60");

        assertThat(awaitSuccess(cluster, schedule(cluster, "restart", "--pending", "--at=+5s")))
                .startsWith("completed: restart of " + before.primary().orElseThrow());
        assertThat(onAllNodes(cluster, "SHOW max_connections")).containsOnly("60");
        assertThat(cluster.awaitHealthy(TIMEOUT).epoch()).isEqualTo(before.epoch());
    }

    private static void restartAllNodes(LocalCluster cluster) throws IOException {
        ClusterStatus before = cluster.awaitHealthy(TIMEOUT);
        String startTime = "SELECT pg_postmaster_start_time()";
        List<String> started = onAllNodes(cluster, startTime);

        assertThat(awaitSuccess(cluster, schedule(cluster, "restart", "--at=+2s")))
                .endsWith("switchover from " + before.primary().orElseThrow());
        assertThat(cluster.awaitHealthy(TIMEOUT).epoch()).isEqualTo(before.epoch() + 1);
        assertThat(onAllNodes(cluster, startTime)).doesNotContainAnyElementsOf(started);
    }

    private static List<String> onAllNodes(LocalCluster cluster, String sql) {
        return cluster.names().stream()
                .map(node -> cluster.succeed("psql", node, "-Atc", sql).stdout().strip())
                .toList();
    }

    private static int schedule(LocalCluster cluster, String... command) throws IOException {
        String[] arguments = Stream.concat(Stream.of(command), Stream.of("--yes", "--output=json"))
                .toArray(String[]::new);
        return JSON.readTree(cluster.succeed("clusterctl", arguments).stdout())
                .path("id")
                .asInt();
    }

    /** Waits until the operation has succeeded, and returns its detail. */
    private static String awaitSuccess(LocalCluster cluster, int id) throws IOException {
        cluster.await(
                "operation " + id + " has finished",
                TIMEOUT,
                now -> now.isQuorum() && !now.json().findValuesAsText("code").contains("operation_scheduled"));
        JsonNode entry = JSON.readTree(cluster.run("clusterctl", "schedule", "list", "--output=json", "--timeout=30")
                        .stdout())
                .path(id - 1);
        assertThat(entry.path("state").asText()).as(entry.toString()).isEqualTo("succeeded");
        return entry.path("detail").asText();
    }
}

package io.quorate.deploy.routing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.ports.FreePorts;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what user scripts learn from real nodes through the role hook and the role port. */
@Tag("slow")
@Tag("routing")
class HookIT {
    /** The hook hangs when it is called with the role "none" while a marker file exists. */
    private static final String HOOK = """
            #!/bin/sh
            echo "$1 $2 $5" >>"$0.calls"
            [ "$1" != none ] || [ ! -e "$0.hangs" ] || exec sleep 300
            """;

    private final Map<String, Integer> ports = new HashMap<>();

    @Test
    void hooks_are_notified_of_a_failover_and_a_stop_and_do_not_delay_the_failover() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            for (String node : cluster.names()) {
                configure(cluster, node);
            }
            ClusterStatus before = cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            String old = before.primary().orElseThrow();
            awaitLastCall(cluster, old, "primary ");
            assertThat(role(old)).isEqualTo("MASTER\n");
            assertThat(role(cluster.dataNamesExcept(old).get(0))).isEqualTo("STANDBY\n");
            Files.createFile(cluster.node(old).resolve("state/hook.hangs"));

            cluster.crash(old, "postgres");
            cluster.await("the next epoch", Incident.WRITABLE, now -> now.epoch() > before.epoch());
            ClusterStatus after = cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            String next = after.primary().orElseThrow();

            awaitLastCall(cluster, next, "primary standby " + after.epoch());
            assertThat(role(next)).isEqualTo("MASTER\n");
            assertThat(lastCall(cluster, old)).as("still hangs").startsWith("none primary ");
            String other = cluster.dataNamesExcept(old).stream()
                    .filter(node -> !node.equals(next))
                    .findFirst()
                    .orElseThrow();
            assertThat(cluster.stop(other).exitCode()).isZero();
            assertThat(lastCall(cluster, other)).startsWith("none standby ");
        }
    }

    private void configure(LocalCluster cluster, String node) throws IOException {
        Path hook = Files.writeString(cluster.node(node).resolve("state/hook"), HOOK);
        Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwxr-xr-x"));
        ports.put(node, FreePorts.next());
        Path file = cluster.node(node).resolve("quorate-agent.yaml");
        String added = "hooks:\n  on_role_change: " + hook + "\n  timeout: 5min\nlisten:\n  role: 127.0.0.1:"
                + ports.get(node) + "\n";
        Files.writeString(file, Files.readString(file).replace("listen:\n", added));
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
        cluster.restartAgent(node);
        cluster.awaitThat(
                "a first call on " + node,
                Incident.STREAMS,
                () -> !lastCall(cluster, node).isEmpty());
    }

    private static void awaitLastCall(LocalCluster cluster, String node, String prefix) {
        cluster.awaitThat(
                "the hook of " + node + " is called with " + prefix,
                Incident.WRITABLE,
                () -> lastCall(cluster, node).startsWith(prefix));
    }

    private static String lastCall(LocalCluster cluster, String node) throws IOException {
        Path calls = cluster.node(node).resolve("state/hook.calls");
        List<String> lines = Files.exists(calls) ? Files.readAllLines(calls) : List.of();
        return lines.isEmpty() ? "" : lines.getLast();
    }

    private String role(String node) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), ports.getOrDefault(node, 0))) {
            socket.setSoTimeout((int) Incident.WRITABLE.toMillis());
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}

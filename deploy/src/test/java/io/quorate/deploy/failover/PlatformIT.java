package io.quorate.deploy.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.HostSystems;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a failover with programs that other systems have in place of those of Debian 12. */
@Tag("failover")
class PlatformIT {
    /** Matches a line of the agent or of its supervisor. The warnings of the JVM have no such timestamp. */
    private static final String LOG_LINE = "\\d{4}-\\d\\d-\\d\\dT\\S+Z .*";

    /** The time limit allows for the start of a JVM without a class archive on a busy machine. */
    private static final String STATUS = "clusterctl --timeout=40s -o json status";

    @Test
    @Requires(namespaces = true, tools = "rust-coreutils")
    void a_frozen_primary_is_fenced_and_replaced_with_rust_coreutils() throws Exception {
        try (NetworkedCluster cluster = NetworkedCluster.upWithPrefix(HostSystems.RUST_COREUTILS)) {
            failOver(cluster);
            assertNoWarningsOfTheJvm(cluster);
        }
    }

    private static void assertNoWarningsOfTheJvm(NetworkedCluster cluster) throws IOException {
        for (String name : NetworkedCluster.NAMES) {
            assertThat(Files.readAllLines(cluster.node(name).resolve("log/agent.log")))
                    .filteredOn(line -> !line.matches(LOG_LINE))
                    .noneMatch(line -> line.matches("(?i).*warning.*"));
        }
        String overTcp = "CLUSTERCTL_LOCAL_SOCKET=off " + STATUS;
        for (String command : List.of(STATUS, overTcp, "quorate-agent --version")) {
            assertThat(cluster.shell("n1", command + " 2>&1 >/dev/null"))
                    .as(command)
                    .isEmpty();
        }
        // The JVM prints the warnings of its unified logging to standard output.
        assertThat(cluster.shell("n1", STATUS)).startsWith("{").endsWith("}");
    }

    /** Freezes the primary's agent, so that its guards must kill the server and raise the fence. */
    private static void failOver(NetworkedCluster cluster) throws SQLException {
        String former = cluster.status().primary().orElseThrow();
        try (InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            awaitRows(cluster, load);
            assertThat(NodeProcesses.signal("STOP", cluster.agent(former))).isTrue();
            cluster.awaitThat(
                    "the guards have fenced " + former,
                    Incident.WRITABLE,
                    () -> cluster.processes(former).postgres().isEmpty()
                            && Files.readString(cluster.node(former).resolve("lease/guard.log"))
                                    .contains("the standing fence is in place"));
            cluster.awaitSuccessorOf(former);
            awaitRows(cluster, load);
            assertThat(NodeProcesses.signal("CONT", cluster.agent(former))).isTrue();

            List<Long> acknowledged = List.copyOf(load.acknowledgements().ids());
            try (ServerProbe probe =
                    cluster.probe(cluster.awaitHealthy().primary().orElseThrow())) {
                assertThat(probe.ids(load.table())).containsAll(acknowledged);
            }
        }
    }

    private static void awaitRows(NetworkedCluster cluster, InsertLoad load) {
        int before = load.count();
        cluster.awaitThat("a row is acknowledged", Incident.WRITABLE, () -> load.count() > before);
    }
}

package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Needs;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checks the control groups of real nodes. The overload scenario in containers checks their effect. */
@ExtendWith(SharedCluster.class)
@Tag("degradation")
class LoadProtectionIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String UNPROTECTED = "the agent is not protected from PostgreSQL's CPU load";

    @Test
    void status_and_check_report_whether_a_node_is_protected(Incident incident) {
        LocalCluster cluster = incident.cluster();
        boolean isProtected = LocalCluster.hasControlGroups();

        cluster.awaitThat(
                "the load check of every node",
                TIMEOUT,
                () -> cluster.run("clusterctl", "check", "load").exitCode() == (isProtected ? 0 : 1));

        assertThat(cluster.succeed("clusterctl", "-o", "json", "status")
                        .stdout()
                        .contains(UNPROTECTED))
                .isEqualTo(!isProtected);
    }

    @Tag("slow")
    @Test
    void a_server_that_shares_the_agents_group_is_reported_and_moved_to_its_own(Incident incident) throws IOException {
        Needs.require(LocalCluster.hasControlGroups(), "permission to create control groups");
        LocalCluster cluster = incident.cluster();
        String node = incident.standbys().get(0);
        long postmaster = cluster.processes(node).postmaster();
        long checkpointer = cluster.processes(node).checkpointer();
        Path own = groupOf(postmaster);
        assertThat(own).hasFileName("postgres");
        assertThat(cluster.guards(node).pids())
                .allSatisfy(guard -> assertThat(groupOf(guard)).isEqualTo(own.resolveSibling("agent")));
        Path log = cluster.node(node).resolve("log/agent.log");
        int logged = Files.readString(log).length();

        for (long pid : List.of(checkpointer, postmaster)) {
            Files.writeString(own.resolveSibling("agent/cgroup.procs"), Long.toString(pid));
        }

        cluster.awaitThat(
                "the server back in its own group",
                TIMEOUT,
                () -> groupOf(postmaster).equals(own) && groupOf(checkpointer).equals(own));
        assertThat(Files.readString(log).substring(logged)).contains("the agent is not protected");
    }

    private static Path groupOf(long pid) throws IOException {
        Path legacy = Path.of("/sys/fs/cgroup/cpu");
        boolean isLegacy = Files.exists(legacy.resolve("cpu.shares"));
        String group = Files.readAllLines(Path.of("/proc", Long.toString(pid), "cgroup")).stream()
                .filter(line -> line.matches(isLegacy ? "\\d+:([^:]*,)?cpu(,[^:]*)?:.*" : "0::.*"))
                .map(line -> line.substring(line.indexOf('/') + 1))
                .findFirst()
                .orElseThrow();
        return (isLegacy ? legacy : Path.of("/sys/fs/cgroup")).resolve(group);
    }
}

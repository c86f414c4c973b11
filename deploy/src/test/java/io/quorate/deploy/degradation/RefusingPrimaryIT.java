package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.ClusterTemplate;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Takes a cluster to the transaction ID wraparound limit, changes its primary there, and repairs it. */
@Tag("slow")
@Tag("degradation")
class RefusingPrimaryIT {
    private static final Duration TIMEOUT = LocalCluster.STARTUP_TIMEOUT;
    private static final String CAUSE = "PostgreSQL refuses writes to avoid transaction ID wraparound";

    @Test
    void wraparound_is_reported_everywhere_and_causes_no_failover_and_prevents_none()
            throws IOException, InterruptedException {
        try (LocalCluster cluster = LocalCluster.up(3, ClusterTemplate.REPEATED_FAILOVERS)) {
            cluster.succeed("clusterctl", "settings", "set", "max_prepared_transactions=2");
            cluster.succeed("clusterctl", "restart", "--pending", "--yes");
            ClusterStatus before = cluster.awaitHealthy(TIMEOUT);
            String first = before.primary().orElseThrow();
            reachLimit(cluster, first);

            assertRefusal(cluster, first);
            assertThat(cluster.status().epoch()).isEqualTo(before.epoch());

            cluster.succeed("clusterctl", "switchover", "--yes");
            String second = cluster.awaitHealthy(TIMEOUT).primary().orElseThrow();
            assertThat(second).isNotEqualTo(first);
            assertRefusal(cluster, second);

            cluster.crash(second, "host");
            cluster.await(
                    "a failover",
                    TIMEOUT,
                    now -> now.primary().filter(name -> !name.equals(second)).isPresent());
            cluster.start(second);
            String third = cluster.awaitHealthy(TIMEOUT).primary().orElseThrow();
            assertRefusal(cluster, third);

            cluster.succeed("psql", third, "-c", "ROLLBACK PREPARED 'forgotten'", "-c", "VACUUM");
            cluster.succeed("clusterctl", "wait", "--for", "healthy");
            cluster.succeed("clusterctl", "check", "primary");
            cluster.succeed("psql", third, "-c", "INSERT INTO t VALUES (1)");
        }
    }

    /**
     * Simulates the transaction ID age. Autovacuum cannot reduce the age, because a prepared transaction locks the
     * table.
     */
    private static void reachLimit(LocalCluster cluster, String primary) {
        String old = "((txid_current() + 2147483648 + 500000) % 4294967296)::text::xid";
        cluster.succeed(
                "psql",
                primary,
                "-c",
                "CREATE TABLE old (i int); CREATE TABLE t (i int)",
                "-c",
                "BEGIN; SELECT txid_current(); LOCK old IN SHARE MODE; PREPARE TRANSACTION 'forgotten'",
                "-c",
                "UPDATE pg_class SET relfrozenxid = " + old + " WHERE relname = 'old';"
                        + " UPDATE pg_database SET datfrozenxid = " + old + " WHERE datname = 'app'");
        cluster.succeed("psql", primary, "-d", "template1", "-c", "VACUUM FREEZE", "-c", "CHECKPOINT");
    }

    private static void assertRefusal(LocalCluster cluster, String primary) throws IOException, InterruptedException {
        assertThat(cluster.run("psql", primary, "-c", "INSERT INTO t VALUES (1)")
                        .output())
                .contains("wraparound");
        cluster.await(
                "the cause", TIMEOUT, now -> now.problemsOf(primary).stream().anyMatch(text -> text.startsWith(CAUSE)));

        ProgramRun check = cluster.run("clusterctl", "check", "--nagios", "primary");
        assertThat(check.exitCode()).as(check.output()).isEqualTo(2);
        assertThat(check.output()).contains(CAUSE, "database \"app\"", "prepared transaction 'forgotten'");
        ProgramRun status = cluster.run("clusterctl", "status");
        assertThat(status.exitCode()).isNotZero();
        assertThat(status.output()).contains(CAUSE, "run VACUUM in that database");
        assertThat(cluster.run("clusterctl", "wait", "--for", "healthy", "--timeout", "2s")
                        .exitCode())
                .isEqualTo(6);
        assertThat(get(cluster, primary, "/metrics").body()).containsPattern("quorate_writes_refused\\S+ 1");
        assertThat(get(cluster, primary, "/ui/now.json").body())
                .contains("Writes are unavailable", CAUSE)
                .doesNotContain("forgotten");
        assertThat(get(cluster, primary, "/primary").statusCode())
                .as("the route for the repair")
                .isEqualTo(200);
    }

    private static HttpResponse<String> get(LocalCluster cluster, String node, String path)
            throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + cluster.httpPort(node) + path);
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
    }
}

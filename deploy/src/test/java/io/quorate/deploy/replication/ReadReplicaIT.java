package io.quorate.deploy.replication;

import static io.quorate.deploy.harness.FreshHosts.joinCommands;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.FreshHosts;
import io.quorate.deploy.harness.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Creates a cluster with sites and adds a non-voting replica, with the commands that an operator types. */
@Tag("slow")
@Tag("sites")
class ReadReplicaIT {
    private static final Duration TIMEOUT = LocalCluster.STARTUP_TIMEOUT;
    private static final String PSQL = "psql -h $QUORATE_STATE_DIRECTORY/postgres/socket -XAtc ";

    @Test
    @Requires(namespaces = true)
    void a_replica_follows_a_failover_and_counts_in_no_majority() throws IOException {
        try (FreshHosts hosts = new FreshHosts(List.of("n1", "n2", "n3", "r1"))) {
            List<String> lines = joinCommands(hosts.type(
                    "n1",
                    "quorate-agent init demo n1=%s n2=%s n3=%s --site n1=west,n2=east,n3=third"
                            .formatted(hosts.address("n1"), hosts.address("n2"), hosts.address("n3"))));
            hosts.startService("n1");
            hosts.join("n2", lines.get(0));
            hosts.join("n3", lines.get(1));
            hosts.awaitHealthy(2, TIMEOUT);

            String add =
                    "clusterctl member add r1 --non-voting --site third --upstream n3 --host " + hosts.address("r1");
            hosts.join("r1", joinCommands(hosts.type("n1", add)).get(0));
            hosts.await(
                    "r1 streams from n3",
                    TIMEOUT,
                    now -> now.streamsFrom("r1", "n3") && !now.hasProblem("even_voter_count", ""));
            assertThat(hosts.log("r1")).content().contains("building this standby from n3");
            assertThat(clusterctl(hosts, "status"))
                    .contains("1 of n2, n3;", "any one of: n1, n2, n3, site east, site third, site west");
            assertThat(clusterctl(hosts, "explain loss west r1"))
                    .contains("n2 or n3 takes over; no acknowledged write is lost");
            assertThat(clusterctl(hosts, "explain loss n1 east"))
                    .contains("no majority", "acknowledged writes can be lost");
            assertThat(clusterctl(hosts, "explain loss north")).contains("invalid value \"north\"");
            assertThat(clusterctl(hosts, "switchover --to r1 --yes")).contains("r1 is a non-voting replica");
            assertThat(clusterctl(hosts, "member set r1 --sync")).contains("r1 is a non-voting replica");
            assertThat(clusterctl(hosts, "member set n3 --upstream r1")).contains("cycle: n3 -> r1 -> n3");

            // Two of four members remain, which are a majority only because the replica does not vote.
            hosts.partition("r1");
            hosts.stop("n1");
            String primary = hosts.await(
                            "a failover",
                            TIMEOUT,
                            now -> now.epoch() > 1
                                    && now.established().isPresent()
                                    && now.primary().isPresent())
                    .primary()
                    .orElseThrow();
            hosts.type(primary, PSQL + "'CREATE TABLE later AS SELECT 7'").checkedOutput();
            hosts.heal();
            hosts.awaitThat(
                    "r1 has the new table",
                    TIMEOUT,
                    () -> hosts.runUnrecorded("r1", PSQL + "'TABLE later'")
                            .stdout()
                            .strip()
                            .equals("7"));

            recoverWithReplica(hosts, primary);
            assertThat(hosts.type(primary, "clusterctl member remove r1").output())
                    .contains("r1 is no longer a member");
        }
    }

    /** Loses the other voter too, and recovers the quorum while the agents of both survivors are stopped. */
    private static void recoverWithReplica(FreshHosts hosts, String survivor) {
        String lost = survivor.equals("n2") ? "n3" : "n2";
        List.of(lost, "r1", survivor).forEach(hosts::stop);
        hosts.type(survivor, "quorate-agent recover-quorum --confirm demo --lost n1," + lost)
                .checkedOutput();
        String order = hosts.type(survivor, "echo $QUORATE_STATE_DIRECTORY/recovery-order")
                .checkedOutput();
        hosts.type("r1", "quorate-agent recover-quorum --confirm demo --order " + order)
                .checkedOutput();
        List.of("r1", survivor).forEach(hosts::startService);
        hosts.await(
                "r1 follows the survivor",
                TIMEOUT,
                now -> now.established().isPresent() && now.streamsFrom("r1", survivor));
    }

    private static String clusterctl(FreshHosts hosts, String command) {
        return hosts.type("n2", "clusterctl --timeout 30 " + command).output();
    }
}

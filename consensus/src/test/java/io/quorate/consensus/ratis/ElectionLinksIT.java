package io.quorate.consensus.ratis;

import static io.quorate.consensus.ratis.RatisNodes.RENEWAL;
import static io.quorate.consensus.ratis.RatisNodes.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the voters which survive their leader already have the connections that an election needs. */
@Tag("failover")
class ElectionLinksIT {
    /** The timeouts are long enough that a busy machine causes no election of its own. */
    private static final RaftTuning TUNING =
            RatisNodes.TUNING.withElectionTimeouts(Duration.ofSeconds(2), Duration.ofSeconds(3));

    @TempDir
    static Path root;

    @AfterAll
    static void awaitClosed() {
        RatisNodes.awaitClosed();
    }

    @Test
    void the_followers_replace_their_leader_without_opening_a_connection() throws LogStartException {
        try (RatisNodes nodes = RatisNodes.bootstrapped(root, TUNING)) {
            NodeId leader = nodes.awaitLeader();
            NodeId one = nodes.other(leader);
            NodeId other = nodes.other(leader, one);
            PeerNetwork network = nodes.network();
            long term = nodes.log(leader).leadership().term();

            // The first election may have connected them, but a restart closes the connections in both directions.
            nodes.stop(other);
            int toOther = network.connections(one, other) + 1;
            int toOne = network.connections(other, one) + 1;
            nodes.start(other);
            await().atMost(TIMEOUT)
                    .until(() ->
                            network.connections(one, other) >= toOther && network.connections(other, one) >= toOne);
            assertThat(nodes.log(leader).leadership().term())
                    .as(nodes::describe)
                    .isEqualTo(term);
            List<Integer> before = List.of(network.connections(one, other), network.connections(other, one));

            nodes.stop(leader);
            nodes.apply(RENEWAL);

            await().during(TUNING.electionTimeoutMin())
                    .atMost(TUNING.electionTimeoutMin().multipliedBy(3))
                    .untilAsserted(
                            () -> assertThat(List.of(network.connections(one, other), network.connections(other, one)))
                                    .isEqualTo(before));
        }
    }
}

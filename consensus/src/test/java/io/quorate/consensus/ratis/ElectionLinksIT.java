package io.quorate.consensus.ratis;

import static io.quorate.consensus.ratis.RatisNodes.RENEWAL;
import static io.quorate.consensus.ratis.RatisNodes.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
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
            Supplier<List<Integer>> connections = () -> List.of(
                    nodes.network().connections(one, other), nodes.network().connections(other, one));
            List<Integer> before = await().atMost(TIMEOUT).until(connections::get, counts -> !counts.contains(0));

            nodes.stop(leader);
            nodes.apply(RENEWAL);

            await().during(TUNING.electionTimeoutMin())
                    .atMost(TUNING.electionTimeoutMin().multipliedBy(3))
                    .untilAsserted(() -> assertThat(connections.get()).isEqualTo(before));
        }
    }

    @Test
    @Tag("slow")
    void a_follower_connects_again_when_another_one_returns_from_an_outage() throws LogStartException {
        try (RatisNodes nodes = RatisNodes.bootstrapped(root, TUNING)) {
            NodeId leader = nodes.awaitLeader();
            NodeId one = nodes.other(leader);
            NodeId other = nodes.other(leader, one);
            Leadership leadership = nodes.log(leader).leadership();
            nodes.stop(other);
            await().during(ElectionLinks.INTERVAL.multipliedBy(2))
                    .atMost(TIMEOUT)
                    .until(nodes.log(leader)::leadership, leadership::equals);
            int before = nodes.network().connections(one, other);

            nodes.start(other);

            await().atMost(TIMEOUT).until(() -> nodes.network().connections(one, other) > before);
            assertThat(nodes.log(leader).leadership()).as(nodes::describe).isEqualTo(leadership);
        }
    }
}

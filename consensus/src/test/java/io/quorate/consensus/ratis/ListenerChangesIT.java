package io.quorate.consensus.ratis;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.ratis.RatisNodes.RENEWAL;
import static io.quorate.consensus.ratis.RatisNodes.TIMEOUT;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that adding a member does not disconnect the read replicas, which are Raft listeners, from the Raft log. */
@Tag("sites")
class ListenerChangesIT {
    @TempDir
    static Path root;

    @AfterAll
    static void awaitClosed() {
        RatisNodes.awaitClosed();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void a_stopped_listener_does_not_disconnect_the_others_when_another_one_is_added(int voters) throws Exception {
        try (RatisNodes nodes = RatisNodes.withWitnesses(root, RatisNodes.TUNING, voters)) {
            addListener(nodes, NODE_B, 2);
            addListener(nodes, NODE_C, 3);
            nodes.stop(NODE_C);

            addListener(nodes, new NodeId("node-d"), 4);

            nodes.awaitEqualStates(nodes.apply(RENEWAL));
            nodes.start(NODE_C);
            nodes.awaitEqualStates(nodes.apply(RENEWAL));
        }
    }

    @Test
    @Tag("slow")
    void a_listener_still_receives_entries_after_an_addition_has_failed() throws Exception {
        try (RatisNodes nodes = RatisNodes.withWitnesses(root, RatisNodes.TUNING, 1)) {
            long firstTerm = nodes.log(NODE_A).leadership().term();
            addListener(nodes, NODE_B, 2);
            nodes.startNew(NODE_C, 3, true);
            nodes.isolate(NODE_C);

            nodes.apply(new ClusterCommand.AddMember(nodes.asReadReplica(NODE_C), Optional.empty(), "ops"));

            // One new term follows the first addition, and another one follows the failure after 30 s.
            await().atMost(TIMEOUT.multipliedBy(2))
                    .until(() -> nodes.log(NODE_A).leadership().term() >= firstTerm + 2);
            nodes.stop(NODE_C);
            nodes.awaitEqualStates(nodes.apply(RENEWAL));
        }
    }

    private static void addListener(RatisNodes nodes, NodeId node, int incarnation) throws LogStartException {
        nodes.startNew(node, incarnation, true);
        Member replica = nodes.asReadReplica(node);
        nodes.apply(new ClusterCommand.AddMember(replica, Optional.empty(), "ops"));
        RatisClusterLog voter = nodes.log(NODE_A);
        await().atMost(TIMEOUT)
                .until(() -> voter.isVoter(replica) && voter.voters().isPresent());
    }
}

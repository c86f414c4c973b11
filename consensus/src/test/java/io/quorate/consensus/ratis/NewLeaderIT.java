package io.quorate.consensus.ratis;

import static io.quorate.consensus.ratis.RatisNodes.DEADLINE;
import static io.quorate.consensus.ratis.RatisNodes.RENEWAL;
import static io.quorate.consensus.ratis.RatisNodes.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a leader of five voters whose first replies arrive late, as they do while it connects on a busy host. */
@Tag("membership")
class NewLeaderIT {
    /** The long timeout leaves about a second between the moments that the test must keep in order. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(3);

    /** A reply within the election timeout makes Ratis wait for another timeout. */
    private static final Duration FIRST_REPLY = Duration.ofSeconds(2);

    private static final Duration OTHER_REPLIES = Duration.ofSeconds(4);

    @TempDir
    static Path root;

    @AfterAll
    static void awaitClosed() {
        RatisNodes.awaitClosed();
    }

    @Test
    void a_new_leader_keeps_its_role_while_its_first_replies_are_still_arriving() throws LogStartException {
        RaftTuning tuning = RatisNodes.TUNING.withElectionTimeouts(Duration.ofSeconds(2), ELECTION_TIMEOUT);
        try (RatisNodes nodes = RatisNodes.withWitnesses(root, tuning, 5)) {
            NodeId former = nodes.awaitLeader();
            NodeId next = nodes.other(former);
            long term = nodes.log(former).leadership().term() + 1;
            CompletableFuture<Boolean> first = new CompletableFuture<>();
            CompletableFuture<Boolean> others = new CompletableFuture<>();
            nodes.all().forEach(node -> nodes.network().holdReplies(node, term, node.equals(former) ? first : others));

            var unused = nodes.log(former).transferLeadership(next, DEADLINE);
            Leadership elected = new Leadership(term, Optional.of(next), false);
            await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(20))
                    .until(nodes.log(next)::leadership, elected::equals);
            unused = first.completeOnTimeout(true, FIRST_REPLY.toMillis(), TimeUnit.MILLISECONDS);
            others.completeOnTimeout(true, OTHER_REPLIES.toMillis(), TimeUnit.MILLISECONDS)
                    .join();

            nodes.apply(RENEWAL);
            assertThat(nodes.log(next).leadership())
                    .as(nodes::describe)
                    .isEqualTo(new Leadership(term, Optional.of(next), true));
        }
    }
}

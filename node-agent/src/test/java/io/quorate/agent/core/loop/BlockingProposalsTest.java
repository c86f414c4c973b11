package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand.FoundCluster;
import io.quorate.consensus.log.InMemoryLogs;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** In these tests node-b proposes to the leader node-c, whose response may be ahead of node-b's own Raft log. */
class BlockingProposalsTest {
    private static final NodeId SELF = ClusterStates.NODE_B;
    private static final NodeId LEADER = ClusterStates.NODE_C;
    private static final List<NodeId> NODES = List.of(ClusterStates.NODE_A, SELF, LEADER);
    private static final FoundCluster BOOTSTRAP =
            new FoundCluster("orders", NODES.stream().map(ClusterStates::data).toList(), ClusterSettings.DEFAULT);
    private static final FoundCluster OTHER =
            new FoundCluster("invoices", NODES.stream().map(ClusterStates::data).toList(), ClusterSettings.DEFAULT);

    private final InMemoryLogs logs = new InMemoryLogs(NODES);

    @BeforeEach
    void elect() {
        logs.elect(LEADER);
    }

    @AfterEach
    void close() {
        logs.close();
    }

    @Test
    void an_independent_step_runs_between_the_submission_and_the_response() {
        List<CompletableFuture<ProposalOutcome>> submitted = new ArrayList<>();
        Proposals unanswered = (command, limit) -> {
            submitted.add(new CompletableFuture<>());
            return submitted.get(0);
        };
        ProposalOutcome response = new ProposalOutcome.NotLeader(Optional.empty());
        assertThat(new BlockingProposals(unanswered, logs.log(SELF), LoopThreads.REAL)
                        .propose(BOOTSTRAP, () -> submitted.get(0).complete(response)))
                .isEqualTo(response);
    }

    @Test
    void returns_the_outcome_once_this_node_has_applied_it() {
        BlockingProposals proposals = proposals(Duration.ofSeconds(10));

        assertThat(proposals.propose(BOOTSTRAP)).isInstanceOf(ProposalOutcome.Applied.class);
        assertThat(proposals.propose(OTHER)).isInstanceOf(ProposalOutcome.Rejected.class);
    }

    @Test
    void outcome_is_unknown_if_only_the_leader_has_applied_it_in_time() {
        logs.isolate(SELF);

        ProposalOutcome outcome = proposals(Duration.ofMillis(20)).propose(BOOTSTRAP);

        assertThat(logs.log(LEADER).applied().state().isBootstrapped()).isTrue();
        assertThat(outcome).isInstanceOf(ProposalOutcome.Unknown.class);
    }

    @Test
    void rejection_is_unknown_if_this_node_has_not_applied_its_state_in_time() {
        logs.isolate(SELF);
        proposals(Duration.ofMillis(20)).propose(BOOTSTRAP);

        ProposalOutcome outcome = proposals(Duration.ofMillis(20)).propose(OTHER);

        assertThat(outcome).isInstanceOf(ProposalOutcome.Unknown.class);
    }

    private BlockingProposals proposals(Duration limit) {
        return new BlockingProposals(logs.log(LEADER)::propose, logs.log(SELF), LoopThreads.REAL, limit);
    }
}

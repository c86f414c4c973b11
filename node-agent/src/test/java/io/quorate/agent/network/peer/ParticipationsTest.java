package io.quorate.agent.network.peer;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.ClusterState;
import io.quorate.proto.v1.Participation;
import org.junit.jupiter.api.Test;

class ParticipationsTest {
    private final ScriptedLog log = new ScriptedLog();
    private final StatusBoard board = new StatusBoard(System::nanoTime);
    private boolean holdsNothing;
    private final Participations participations = new Participations(log, () -> holdsNothing, board);

    private static ClusterState withoutPrimary() {
        return healthy().neverPrimary().state();
    }

    @Test
    void before_the_first_primary_only_nodes_that_have_reported_may_have_voted() {
        log.state(withoutPrimary()).ledBy(A);
        assertThat(participations.of("node-b")).isEqualTo(Participation.PARTICIPATION_NEVER);

        board.put(StatusBuilder.standby(B.name(), A.name()).build());

        assertThat(participations.of("node-b")).isEqualTo(Participation.PARTICIPATION_POSSIBLE);
        assertThat(participations.of("node-c")).isEqualTo(Participation.PARTICIPATION_NEVER);
    }

    @Test
    void once_there_has_been_a_primary_every_node_may_have_voted() {
        log.state(healthy().state());

        assertThat(participations.of("node-b")).isEqualTo(Participation.PARTICIPATION_POSSIBLE);
    }

    @Test
    void an_agent_with_an_empty_log_reports_that_unless_the_node_has_reported() {
        holdsNothing = true;
        assertThat(participations.of("node-b")).isEqualTo(Participation.PARTICIPATION_NOTHING_STORED);

        board.put(StatusBuilder.standby(B.name(), A.name()).build());

        assertThat(participations.of("node-b")).isEqualTo(Participation.PARTICIPATION_POSSIBLE);
    }

    @Test
    void participation_is_unknown_without_a_leader_or_a_cluster() {
        assertThat(participations.of("node-b")).isEqualTo(Participation.PARTICIPATION_NOT_KNOWN);
        log.state(withoutPrimary());
        assertThat(participations.of("node-b")).isEqualTo(Participation.PARTICIPATION_NOT_KNOWN);
    }
}

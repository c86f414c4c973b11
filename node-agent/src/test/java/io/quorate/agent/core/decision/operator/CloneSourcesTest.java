package io.quorate.agent.core.decision.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CloneSourcesTest {
    private static final ClusterState ASYNC = ClusterStates.healthy();
    private static final ClusterState QUORUM = ClusterStates.quorum(ASYNC);
    private static final long END = 0x9000000;
    private static final long FAR_BEHIND = 0x3000000;

    @Test
    void a_standby_remains_a_source_while_the_primary_restarts_its_wal_sender() {
        assertThat(sources(QUORUM, NodeState.CATCHING_UP, FAR_BEHIND)).containsExactly(ClusterStates.NODE_C);
        assertThat(sources(ASYNC, NodeState.CATCHING_UP, END)).containsExactly(ClusterStates.NODE_C);
    }

    @Test
    void a_standby_that_has_fallen_behind_or_does_not_connect_is_no_source() {
        assertThat(sources(ASYNC, NodeState.CATCHING_UP, FAR_BEHIND)).isEmpty();
        assertThat(sources(QUORUM, NodeState.FENCED, END)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"WAL_DIVERGED", "WAL_REMOVED", "ARCHIVE_CATCH_UP"})
    void a_standby_that_cannot_stream_is_no_source(ProblemCode cause) {
        Remarks remarks = new Remarks(Optional.of(cause.remark("cannot stream")), List.of(), List.of(), false);

        assertThat(sources(QUORUM, NodeState.CATCHING_UP, END, remarks)).isEmpty();
    }

    private static List<NodeId> sources(ClusterState state, NodeState standby, long lsn) {
        return sources(state, standby, lsn, Remarks.NONE);
    }

    private static List<NodeId> sources(ClusterState state, NodeState standby, long lsn, Remarks remarks) {
        return CloneSources.standbys(
                Observations.coordinatorView(
                                state,
                                StatusBuilder.primary("node-a").position(2, END).build(),
                                StatusBuilder.standby("node-c", "node-a")
                                        .state(standby)
                                        .remarks(remarks)
                                        .position(2, lsn)
                                        .build())
                        .cluster(),
                ClusterStates.NODE_B);
    }
}

package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.Observe;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.RecoverCluster;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FormatTransitionsTest {
    private static final UseFormat LATEST = new UseFormat(ClusterState.FORMAT_VERSION);

    @Test
    void a_cluster_begins_with_the_first_format() {
        assertThat(ClusterState.EMPTY.formatVersion()).isEqualTo(ClusterState.FIRST_FORMAT_VERSION);
    }

    @Test
    void switching_to_a_later_format_changes_nothing_else() {
        ClusterState state = applied(healthy(), LATEST);

        assertThat(state.formatVersion()).isEqualTo(ClusterState.FORMAT_VERSION);
        assertThat(state.change().formatVersion(healthy().formatVersion()).build())
                .isEqualTo(healthy());
        assertThat(applied(state, LATEST)).isEqualTo(state);
    }

    @Test
    void a_quorum_recovery_keeps_the_format_version() throws CodecException {
        ClusterState last = applied(quorum(expired()), LATEST);
        ClusterCommand order =
                new RecoverCluster(QuorumRecovery.recovered(last, Set.of(NODE_A, NODE_C), "ops"), "ops", 3, 4711);

        ClusterState state = applied(ClusterState.EMPTY, CommandCodec.decode(CommandCodec.encode(order)));

        assertThat(state.formatVersion()).isEqualTo(ClusterState.FORMAT_VERSION);
    }

    @Test
    void rejects_a_switch_to_an_earlier_format() {
        refused(applied(healthy(), LATEST), new UseFormat(1), Code.RECORDED_MEANWHILE);
    }

    @Test
    void an_agent_that_does_not_support_the_format_stops_instead_of_diverging() {
        Transition transition = ClusterStateMachine.apply(healthy(), new UseFormat(ClusterState.FORMAT_VERSION + 1));

        assertThat(transition.breaksInvariant()).isTrue();
        assertThat(transition.rejection().orElseThrow().detail())
                .contains("format version " + (ClusterState.FORMAT_VERSION + 1), "upgrade the agent");
    }

    @Test
    void a_command_of_a_later_format_is_rejected_even_by_an_agent_that_supports_it() {
        ClusterState before = healthy()
                .change()
                .formatVersion(ClusterState.FIRST_FORMAT_VERSION - 1)
                .build();

        refused(before, new PauseCluster("ops"), Code.NOT_UNDERSTOOD);
        refused(before, new Observe(), Code.NOT_UNDERSTOOD);
    }
}

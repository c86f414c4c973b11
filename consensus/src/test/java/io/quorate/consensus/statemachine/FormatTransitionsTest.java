package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.codec.StateCodec;
import io.quorate.consensus.command.ChangePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.Observe;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.RecoverCluster;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.command.CommandSamples;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.PolicyLog;
import io.quorate.consensus.model.PolicyVersion;
import java.util.List;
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

    @Test
    void a_new_cluster_gets_degraded_switchover_without_a_change_of_the_policy() throws CodecException {
        ClusterState state = applied(quorum(expired()), new UseFormat(13, true));

        assertThat(state.activeSettings().degradedSwitchover()).isTrue();
        assertThat(state.policies()).isEqualTo(PolicyLog.UNCHANGED);
        assertThat(StateCodec.decode(StateCodec.encode(state))).isEqualTo(state);
        assertThat(QuorumRecovery.recovered(state, Set.of(NODE_A, NODE_C), "ops")
                        .settings())
                .isEqualTo(state.settings());
    }

    @Test
    void the_default_applies_to_an_earlier_change_of_the_policy_but_not_to_a_later_one() {
        ClusterCommand change = new ChangePolicy(new PolicyVersion(1, healthy().settings(), "ops", 1));
        ClusterCommand use = new UseFormat(13, true);

        ClusterState earlier = applied(applied(applied(healthy(), new UseFormat(9)), change), use);
        ClusterState later = applied(applied(applied(healthy(), use), change), use);

        assertThat(earlier.activeSettings().degradedSwitchover()).isTrue();
        assertThat(earlier.policyVersions())
                .hasSize(2)
                .allMatch(version -> version.settings().degradedSwitchover());
        assertThat(later.settings().degradedSwitchover()).isFalse();
    }

    @Test
    void the_setting_and_the_flag_for_a_degraded_primary_need_format_13() {
        ClusterState state = applied(healthy(), new UseFormat(12));

        for (String sample : List.of("policy-degraded", "switchover-degraded")) {
            refused(state, requireNonNull(CommandSamples.all().get(sample)), Code.NOT_UNDERSTOOD);
        }
    }
}

package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.codec.StateCodec;
import io.quorate.consensus.command.ChangePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Placement;
import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.SitePolicy;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the commands that change sites, upstreams and read replicas. */
class LayoutTransitionsTest {
    private static final NodeId REPLICA = new NodeId("r1");

    private ClusterState state = ClusterStates.healthy()
            .change()
            .formatVersion(ClusterCommand.SITES_FORMAT)
            .members(List.of(
                    ClusterStates.data(NODE_A),
                    ClusterStates.data(NODE_B),
                    ClusterStates.data(NODE_C),
                    ClusterStates.witness(WITNESS)))
            .build();

    @Test
    void the_commands_wait_for_their_format() {
        state = state.change().formatVersion(ClusterCommand.PAUSE_FORMAT).build();

        for (ClusterCommand command :
                List.of(site(NODE_A, "west"), upstream(NODE_B, "node-c"), addReplica(), prefer("west"))) {
            assertThat(refusal(command)).contains("requires format version 9");
        }
    }

    @Test
    void a_layout_that_cannot_work_is_refused() throws CodecException {
        apply(upstream(NODE_B, "node-c"));

        assertThat(refusal(upstream(NODE_C, "node-b"))).contains("cycle: node-b -> node-c -> node-b");
        assertThat(refusal(upstream(NODE_A, "node-a"))).contains("cycle");
        assertThat(refusal(upstream(NODE_A, WITNESS.name()))).contains("expected a member that runs PostgreSQL");
        assertThat(refusal(upstream(NODE_A, "n9"))).contains("invalid value \"n9\"");
        assertThat(refusal(site(NODE_A, "node-b"))).contains("both a site and a node");
    }

    @Test
    void the_preferred_site_always_has_a_data_node() throws CodecException {
        apply(site(WITNESS, "west"));
        assertThat(refusal(prefer("west"))).contains("requires a voting data node");

        apply(site(NODE_B, "west"));
        apply(prefer("west"));
        assertThat(refusal(site(NODE_B, "east"))).contains("requires a voting data node");
    }

    @Test
    void a_replica_is_never_promoted_and_its_removal_clears_the_upstream() throws CodecException {
        apply(addReplica());
        apply(upstream(NODE_B, "r1"));

        assertThat(refusal(new ClusterCommand.BeginSwitchover(
                        1, Switchover.Kind.FAILOVER, Optional.empty(), REPLICA, "ops")))
                .contains("non-voting");
        assertThat(refusal(new ClusterCommand.ChangeMember(
                        Member.Change.of(REPLICA).withMayAcknowledge(true), "ops")))
                .contains("non-voting");

        apply(new ClusterCommand.RemoveMember(REPLICA, "ops"));
        assertThat(state.layout().placementOf(NODE_B).upstream()).isEmpty();
    }

    @Test
    void a_quorum_recovery_counts_a_replica_only_if_it_has_the_last_copy() throws CodecException {
        apply(addReplica());

        assertThat(QuorumRecovery.recovered(state, Set.of(NODE_A, NODE_B), Map.of(), "ops")
                        .survivors())
                .containsExactly(NODE_C);
        assertThat(QuorumRecovery.recovered(state, Set.of(NODE_A, NODE_B, NODE_C), Map.of(), "ops")
                        .survivors())
                .containsExactly(REPLICA);
    }

    private void apply(ClusterCommand command) throws CodecException {
        assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(command);
        Transition transition = ClusterStateMachine.apply(state, command);
        assertThat(transition.rejection()).isEmpty();
        state = transition.state();
        assertThat(StateCodec.decode(StateCodec.encode(state))).isEqualTo(state);
    }

    private String refusal(ClusterCommand command) {
        Transition transition = ClusterStateMachine.apply(state, command);
        assertThat(transition.breaksInvariant()).isFalse();
        return transition.rejection().orElseThrow().toString();
    }

    private static ClusterCommand site(NodeId node, String site) {
        return new ClusterCommand.ChangeMember(Member.Change.of(node).withSite(site), "ops");
    }

    private static ClusterCommand upstream(NodeId node, String upstream) {
        return new ClusterCommand.ChangeMember(Member.Change.of(node).withUpstream(upstream), "ops");
    }

    private ClusterCommand prefer(String site) {
        SitePolicy sites = new SitePolicy(SitePolicy.SynchronousSite.ANY, site, Duration.ofMinutes(1));
        return new ChangePolicy(new PolicyVersion(1, state.settings().withSites(sites), "ops", 1));
    }

    private static ClusterCommand addReplica() {
        Member replica = new Member(
                REPLICA,
                MemberKind.DATA,
                "r1:1",
                "r1:2",
                "r1:3",
                0,
                2,
                false,
                false,
                0,
                new Placement("east", Optional.of(NODE_A), false),
                Optional.empty());
        return new ClusterCommand.AddMember(replica, Optional.empty(), "ops");
    }
}

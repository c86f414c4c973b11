package io.quorate.consensus.statemachine;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.StateCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.RepairVoter;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import org.junit.jupiter.api.Test;

class RepairVoterTest {
    private static final NodeId NODE = ClusterStates.NODE_B;

    private final ClusterState state = ClusterStates.healthy()
            .change()
            .formatVersion(ClusterCommand.REPAIR_FORMAT)
            .build();

    @Test
    void a_repair_changes_only_the_raft_identity_with_or_without_a_primary() throws CodecException {
        Lease lease = state.lease().orElseThrow();
        for (ClusterState before :
                List.of(state, applied(state, new ClusterCommand.ExpireLease(lease.epoch(), lease.renewals())))) {
            for (NodeId node : before.members().keySet()) {
                ClusterState after = applied(applied(before, repair(node, 1)), repair(node, 2));

                assertThat(after.latestMember(node).orElseThrow().raftIncarnation())
                        .isEqualTo(3);
                assertThat(after.survivors()).isEqualTo(before.survivors());
                assertThat(after.change()
                                .members(List.copyOf(before.members().values()))
                                .lastRaftIncarnation(1)
                                .build())
                        .isEqualTo(before);
                assertThat(StateCodec.decode(StateCodec.encode(after))).isEqualTo(after);
            }
        }
    }

    @Test
    void a_repair_succeeds_once_and_only_for_the_recorded_identity() {
        String address = repair(NODE, 1).raftAddress();

        assertRejected(applied(state, repair(NODE, 1)), repair(NODE, 1));
        assertRejected(state, repair(NODE, 2));
        assertRejected(state, new RepairVoter(NODE, 1, 1, address));
        assertRejected(state, new RepairVoter(NODE, 0, 1, "elsewhere:7400"));
        assertRejected(state, new RepairVoter(new NodeId("removed"), 0, 1, address));
        assertRejected(state.change().formatVersion(10).build(), repair(NODE, 1));
    }

    @Test
    void a_replacement_is_not_taken_for_a_repair() {
        Member repaired = state.latestMember(NODE).orElseThrow().repairedAs(2);

        assertThat(repaired.isRepairOf(1)).isTrue();
        assertThat(Member.Change.of(NODE).withPriority(7).appliedTo(repaired).isRepairOf(1))
                .isTrue();
        assertThat(repaired.withRaftIncarnation(3).repair()).isEmpty();
    }

    private RepairVoter repair(NodeId node, int incarnation) {
        return new RepairVoter(
                node, 0, incarnation, state.latestMember(node).orElseThrow().raftAddress());
    }

    private static ClusterState applied(ClusterState before, ClusterCommand command) {
        Transition transition = ClusterStateMachine.apply(before, command);
        assertThat(transition.rejection()).isEmpty();
        return transition.state();
    }

    private static void assertRejected(ClusterState before, RepairVoter command) {
        Transition transition = ClusterStateMachine.apply(before, command);
        assertThat(transition.rejection()).isPresent();
        assertThat(transition.breaksInvariant()).isFalse();
    }
}

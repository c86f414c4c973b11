package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Switchover;
import org.junit.jupiter.api.Test;

class ReportUrgencyTest {
    private ClusterState state = ClusterStates.switchingOver(Switchover.Kind.SWITCHOVER);

    @Test
    void a_change_of_the_synchronous_standbys_is_urgent_once_clients_are_accepted() {
        StatusBuilder changing = running(OperationCode.CHANGE_SYNCHRONOUS_STANDBYS);
        assertThat(isUrgent(target(), changing)).isTrue();
        assertThat(isUrgent(target().refusesClients(), changing.refusesClients()))
                .isFalse();
    }

    @Test
    void only_the_end_of_a_brief_operation_is_urgent() {
        assertThat(isUrgent(target(), running(OperationCode.FOLLOW))).isFalse();
        assertThat(isUrgent(running(OperationCode.FOLLOW), target())).isTrue();
        assertThat(isUrgent(target(), running(OperationCode.CLONE))).isTrue();
        assertThat(isUrgent(running(OperationCode.CLONE), running(OperationCode.FOLLOW)))
                .isTrue();
    }

    @Test
    void the_admission_of_clients_is_urgent_even_if_another_operation_follows() {
        assertThat(isUrgent(running(OperationCode.ACCEPT_CONNECTIONS).refusesClients(), running(OperationCode.FOLLOW)))
                .isTrue();
    }

    @Test
    void only_the_position_of_the_target_is_urgent() {
        assertThat(isUrgent(target().position(2, 1), target().position(2, 2))).isTrue();
        assertThat(isUrgent(
                        StatusBuilder.primary("node-a").position(2, 1),
                        StatusBuilder.primary("node-a").position(2, 2)))
                .isFalse();
    }

    @Test
    void a_promise_and_its_withdrawal_are_urgent_during_the_election() {
        StatusBuilder promised = target().cut(new ElectionPromise(
                ClusterStates.EPOCH, ClusterStates.position("0/3000000"), StatusBuilder.INCARNATION));
        state = ClusterStates.expired();
        assertThat(isUrgent(target(), promised)).isTrue();
        assertThat(isUrgent(promised, target())).isTrue();
        state = state.change().lastEpoch(ClusterStates.EPOCH.next()).build();
        assertThat(isUrgent(promised, target())).isFalse();
    }

    private boolean isUrgent(StatusBuilder before, StatusBuilder now) {
        return ReportUrgency.isUrgent(state, before.build(), now.build());
    }

    private static StatusBuilder running(OperationCode code) {
        return target().operation(code.operation());
    }

    private static StatusBuilder target() {
        return StatusBuilder.standby("node-b", "node-a");
    }
}

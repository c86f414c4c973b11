package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PollingRateTest {
    private static final ClusterState HEALTHY = ClusterStates.quorum(ClusterStates.healthy());
    private static final Duration MOMENT = Duration.ofMillis(1);

    private final AtomicLong nanos = new AtomicLong();
    private final LoopMemory memory = new LoopMemory(nanos::get, nanos::get, CrashPolicy.DEFAULT);
    private final PollingRate pollingRate = new PollingRate(ClusterStates.NODE_A, nanos::get);

    @Test
    void a_serving_primary_is_polled_at_the_normal_rate() {
        assertThat(isDue(HEALTHY, ServerProcess.PRIMARY, true)).isFalse();
        assertThat(pollingRate.needsFastPolling(HEALTHY, Optional.empty(), memory.view()))
                .isFalse();
    }

    @Test
    void polls_fast_for_a_few_seconds_while_clients_wait_for_standbys() {
        assertThat(isDue(HEALTHY, ServerProcess.PRIMARY, false)).isTrue();
        pass(PollingRate.MAX_FOR_ADMISSION.minus(MOMENT));
        assertThat(isDue(HEALTHY, ServerProcess.PRIMARY, false)).isTrue();
        pass(MOMENT);
        assertThat(isDue(HEALTHY, ServerProcess.PRIMARY, false)).isFalse();
        pass(Duration.ofDays(1));
        assertThat(isDue(HEALTHY, ServerProcess.PRIMARY, false)).isFalse();
    }

    @Test
    void the_fast_period_restarts_after_clients_were_accepted_or_the_server_was_down() {
        isDue(HEALTHY, ServerProcess.PRIMARY, false);
        pass(PollingRate.MAX_FOR_ADMISSION);
        isDue(HEALTHY, ServerProcess.PRIMARY, true);
        assertThat(isDue(HEALTHY, ServerProcess.PRIMARY, false)).isTrue();
        pass(PollingRate.MAX_FOR_ADMISSION);
        assertThat(isDue(HEALTHY, ServerProcess.DOWN, false)).isFalse();

        assertThat(isDue(HEALTHY, ServerProcess.PRIMARY, false)).isTrue();
    }

    @Test
    void a_standby_whose_readers_wait_is_polled_at_the_normal_rate() {
        PollingRate ofStandby = new PollingRate(ClusterStates.NODE_B, nanos::get);

        assertThat(ofStandby.needsFastPolling(
                        HEALTHY,
                        Optional.of(Observations.server(ServerProcess.IN_RECOVERY, Replication.NONE, false)),
                        memory.view()))
                .isFalse();
    }

    @Test
    void polls_fast_without_a_lease_holder_until_the_promise_is_given_unless_the_server_is_down() {
        ClusterState vacant = ClusterStates.expired();

        assertThat(isDue(vacant, ServerProcess.IN_RECOVERY, true)).isTrue();
        assertThat(isDue(vacant, ServerProcess.DOWN, false)).isFalse();
        memory.recordReceiverStop(new ElectionPromise(
                ClusterStates.EPOCH,
                new WalPosition(new Timeline(1), new Lsn(1)),
                ClusterStates.incarnation(ClusterStates.NODE_A)));
        assertThat(isDue(vacant, ServerProcess.IN_RECOVERY, true)).isFalse();
    }

    @Test
    void only_the_target_of_a_switchover_polls_fast() {
        ClusterState switching = ClusterStates.switchingOver(Switchover.Kind.SWITCHOVER);
        PollingRate ofTarget =
                new PollingRate(switching.switchover().orElseThrow().to(), nanos::get);
        ServerObservation standby = Observations.server(ServerProcess.IN_RECOVERY, Replication.NONE, true);

        assertThat(ofTarget.needsFastPolling(switching, Optional.of(standby), memory.view()))
                .isTrue();
        assertThat(isDue(switching, ServerProcess.PRIMARY, true)).isFalse();
    }

    @Test
    void a_node_that_cannot_promise_returns_to_the_normal_rate() {
        isDue(ClusterStates.expired(), ServerProcess.REFUSING, false);
        pass(PollingRate.MAX_FOR_PROMISE);

        assertThat(isDue(ClusterStates.expired(), ServerProcess.REFUSING, false))
                .isFalse();
    }

    @Test
    void does_not_poll_fast_during_an_operation() {
        memory.operationStarted(OperationCode.STOP_WAL_RECEIVER.operation(), false);

        assertThat(isDue(ClusterStates.expired(), ServerProcess.IN_RECOVERY, true))
                .isFalse();
    }

    private boolean isDue(ClusterState state, ServerProcess process, boolean admitsClients) {
        return pollingRate.needsFastPolling(
                state, Optional.of(Observations.server(process, Replication.NONE, admitsClients)), memory.view());
    }

    private void pass(Duration time) {
        nanos.addAndGet(time.toNanos());
    }
}

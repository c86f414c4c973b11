package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LoopPaceTest {
    private static final ClusterState HEALTHY = ClusterStates.quorum(ClusterStates.healthy());
    private static final ServerObservation PRIMARY =
            Observations.server(ServerProcess.PRIMARY).admitsClients(true).build();
    private static final ServerObservation STREAMING = Observations.server(ServerProcess.IN_RECOVERY)
            .receiver(new ReceiverState(Optional.of(ClusterStates.NODE_A), true, true))
            .build();

    private final AtomicLong nanos = new AtomicLong();
    private final LoopPace pace = new LoopPace(nanos::get);

    @Test
    void a_standby_sleeps_until_a_renewal_is_overdue_and_then_ticks() {
        assertThat(standbyWait(HEALTHY, STREAMING)).isEqualTo(LoopPace.LONGEST_WAIT);
        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        assertThat(standbyWait(HEALTHY, STREAMING)).hasMillis(250);
        nanos.addAndGet(Duration.ofMillis(250).toNanos());
        assertThat(standbyWait(HEALTHY, STREAMING)).isEqualTo(LoopPace.TICK);

        ClusterState renewed = HEALTHY.change()
                .lease(HEALTHY.lease().map(lease -> lease.renewed(Optional.empty(), lease.duration())))
                .build();
        assertThat(standbyWait(renewed, STREAMING)).isEqualTo(LoopPace.LONGEST_WAIT);
    }

    @Test
    void a_primary_sleeps_until_its_next_renewal_and_never_spins() {
        assertThat(primaryWait(PRIMARY, GuardView.ARMED, 900)).isEqualTo(LoopPace.LONGEST_WAIT);
        assertThat(primaryWait(PRIMARY, GuardView.ARMED, 30)).hasMillis(30);
        assertThat(primaryWait(PRIMARY, GuardView.ARMED, -30)).isEqualTo(LoopPace.TICK);

        nanos.addAndGet(Duration.ofMillis(1250).toNanos());
        assertThat(primaryWait(PRIMARY, GuardView.ARMED, 750))
                .as("with an unconfirmed renewal")
                .isEqualTo(LoopPace.TICK);
    }

    @Test
    void the_loop_ticks_in_every_situation_that_has_a_timeout() {
        ServerObservation silent =
                Observations.server(ServerProcess.UNRESPONSIVE).build();
        ServerObservation hanging = Observations.server(ServerProcess.PRIMARY)
                .admitsClients(true)
                .writesHang(true)
                .build();

        assertThat(List.of(
                        standbyWait(ClusterStates.expired(), STREAMING),
                        standbyWait(ClusterStates.eager(), STREAMING),
                        standbyWait(ClusterStates.switchingOver(Switchover.Kind.SWITCHOVER), STREAMING),
                        standbyWait(HEALTHY, silent),
                        primaryWait(silent, GuardView.ARMED, 900),
                        primaryWait(hanging, GuardView.ARMED, 900),
                        primaryWait(PRIMARY, GuardView.DEAD, 900)))
                .containsOnly(LoopPace.TICK);
    }

    @Test
    void only_an_unchanged_observation_of_an_idle_server_waits_for_the_next_renewal() {
        standbyWait(HEALTHY, STREAMING);
        standbyWait(HEALTHY, STREAMING);
        assertThat(pace.canWait(STREAMING)).isFalse();

        nanos.addAndGet(LoopPace.IDLE_AFTER.toNanos());
        ClusterState renewed = HEALTHY.change()
                .lease(HEALTHY.lease().map(lease -> lease.renewed(Optional.empty(), lease.duration())))
                .build();
        assertThat(standbyWait(renewed, STREAMING)).isEqualTo(LoopPace.LONGEST_IDLE_WAIT);
        assertThat(pace.canWait(STREAMING)).isTrue();
        assertThat(pace.canWait(Observations.server(ServerProcess.UNRESPONSIVE).build()))
                .isFalse();

        nanos.addAndGet(Duration.ofMillis(1250).toNanos());
        assertThat(standbyWait(renewed, STREAMING)).isEqualTo(LoopPace.TICK);
        assertThat(pace.canWait(STREAMING)).isFalse();
    }

    private Duration standbyWait(ClusterState state, ServerObservation server) {
        return plan(ClusterStates.NODE_B, state, server, GuardView.IDLE, 0);
    }

    private Duration primaryWait(ServerObservation server, GuardView guard, long untilRenewalMs) {
        return plan(ClusterStates.NODE_A, HEALTHY, server, guard, untilRenewalMs);
    }

    private Duration plan(
            NodeId self, ClusterState state, ServerObservation server, GuardView guard, long untilRenewalMs) {
        pace.plan(
                new NodeView(
                        self,
                        state,
                        false,
                        true,
                        server,
                        LeaseView.NONE,
                        guard,
                        RenewalView.NOT_DUE,
                        new LoopMemoryBuilder().remembered(),
                        Map.of()),
                Duration.ofMillis(untilRenewalMs),
                false);
        return pace.remaining();
    }
}

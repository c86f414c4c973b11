package io.quorate.agent.core.loop.eager;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.eager;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.MoreExecutors;
import io.quorate.agent.core.observation.DetectorResult;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.SuspicionSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

public class SuspicionMonitorTest {
    private static final Duration TURN = Duration.ofMillis(100);

    private final Postmaster postmaster = new Postmaster();
    private ServerObservation server =
            Observations.server(ServerProcess.IN_RECOVERY).build();
    private long now;
    private long heardAt;

    @Test
    void without_the_setting_the_primary_is_not_probed_while_renewals_arrive() {
        SuspicionMonitor watch = watch(NODE_B);
        ClusterState state = quorum(healthy());
        for (int i = 0; i < 10; i++) {
            state = renewed(state);
            assertThat(turns(watch, state, 11).holderSilence()).isZero();
        }

        assertThat(postmaster.probes).isZero();
        assertThat(turns(watch, state, 8).unreachableEpoch()).contains(EPOCH);
        assertThat(watch.isSuspicious()).isFalse();
    }

    @Test
    void a_silent_agent_is_not_suspected_while_its_postmaster_responds() {
        postmaster.answers = true;
        SuspicionMonitor watch = watch(NODE_B);

        assertThat(turns(watch, eager(), 30).unreachableEpoch()).isEmpty();
        postmaster.answers = false;
        assertThat(turns(watch, eager(), 7).unreachableEpoch()).contains(EPOCH);
        heardAt = now;
        assertThat(turns(watch, eager(), 1).unreachableEpoch()).isEmpty();
    }

    @Test
    void a_primary_in_a_distant_site_has_time_to_answer_the_probe() {
        postmaster.answers = true;
        postmaster.roundTrip = Duration.ofMillis(200);
        var members = eager().members().values().stream()
                .map(member -> Member.Change.of(member.id())
                        .withSite("at-" + member.id())
                        .appliedTo(member))
                .toList();

        assertThat(turns(watch(NODE_B), eager().change().members(members).build(), 30)
                        .unreachableEpoch())
                .isEmpty();
        assertThat(turns(watch(NODE_B), eager(), 30).unreachableEpoch()).contains(EPOCH);
    }

    @Test
    void a_standby_suspects_no_failure_until_it_has_replayed_its_wal() {
        SuspicionMonitor watch = watch(NODE_B);
        ServerObservation through = server;
        server = Observations.server(ServerProcess.IN_RECOVERY).replaying().build();
        assertThat(turns(watch, eager(), 30).unreachableEpoch()).isEmpty();

        server = through;
        assertThat(turns(watch, eager(), 1).unreachableEpoch()).contains(EPOCH);
    }

    @Test
    void a_holder_that_could_not_be_replaced_keeps_its_clients() {
        ClusterSettings usual = eager().settings();
        ClusterSettings strict = new ClusterSettings(
                usual.leaseDuration(), usual.leaseMargin(), usual.renewalInterval(), Durability.STRICT, 2, 0, true);

        assertThat(turns(watch(NODE_A), eager().change().settings(strict).build(), 40)
                        .isIsolated())
                .isFalse();
    }

    @Test
    void the_silence_timer_restarts_after_the_agent_was_stalled() {
        SuspicionMonitor watch = watch(NODE_B);
        assertThat(turns(watch, eager(), 11).isTimedOut()).isTrue();

        now += Duration.ofSeconds(2).toNanos();

        assertThat(turns(watch, eager(), 1).holderSilence()).isZero();
    }

    @Test
    void each_false_alarm_doubles_the_timeout_up_to_the_lease_and_quiet_minutes_reset_it() {
        SuspicionMonitor watch = watch(NODE_B);
        ClusterState state = eager();
        List<Long> seconds = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            turns(
                    watch,
                    state.change().lease(state.lease().map(Lease::suspected)).build(),
                    1);
            state = renewed(state);
            turns(watch, state, 1).timeout().ifPresent(patience -> seconds.add(patience.toSeconds()));
        }
        now += Duration.ofMinutes(5).toNanos();

        assertThat(seconds).containsExactly(2L, 4L);
        assertThat(turns(watch, state, 1).timeout()).contains(Duration.ofSeconds(1));
    }

    @Test
    void a_holder_without_responses_counts_as_isolated_until_a_renewal_is_applied() {
        SuspicionMonitor watch = watch(NODE_A);
        assertThat(turns(watch, eager(), 9).isIsolated()).isFalse();
        assertThat(turns(watch, eager(), 2).isIsolated()).isTrue();

        heardAt = now;

        assertThat(turns(watch, eager(), 1).isIsolated()).isTrue();
        assertThat(turns(watch, renewed(eager()), 1).isIsolated()).isFalse();
        assertThat(turns(watch(NODE_A), quorum(healthy()), 40).isIsolated()).isFalse();
    }

    private DetectorResult turns(SuspicionMonitor watch, ClusterState state, int count) {
        DetectorResult last = DetectorResult.NONE;
        for (int i = 0; i < count; i++) {
            now += TURN.toNanos();
            last = watch.update(state, Optional.of(server));
        }
        return last;
    }

    private static ClusterState renewed(ClusterState state) {
        return state.change()
                .lease(state.lease().map(lease -> lease.renewed(Optional.empty(), lease.duration())))
                .build();
    }

    private SuspicionMonitor watch(NodeId self) {
        NodeId other = self.equals(NODE_A) ? NODE_B : NODE_A;
        NodeStatus said = StatusBuilder.primary(other.name()).build();
        return new SuspicionMonitor(
                self,
                Optional.of(postmaster),
                () -> Map.of(other, new SeenStatus(said, Duration.ofNanos(now - heardAt))),
                MoreExecutors.newDirectExecutorService(),
                Runnable::run,
                () -> now);
    }

    /** A fake for the watch, which may only probe the postmaster. */
    private static final class Postmaster implements SuspicionSteps {
        private boolean answers;
        private int probes;
        private Duration roundTrip = Duration.ZERO;

        @Override
        public boolean isResponding(Upstream primary, Duration limit) {
            probes++;
            return answers && limit.compareTo(roundTrip.multipliedBy(2)) > 0;
        }

        @Override
        public ActionResult<Void> promise(Epoch doubted, long renewals) {
            throw new AssertionError("the watch must not make a promise");
        }

        @Override
        public ActionResult<Void> refuseClients(Duration deadline) {
            throw new AssertionError("the watch must not reject clients");
        }
    }
}

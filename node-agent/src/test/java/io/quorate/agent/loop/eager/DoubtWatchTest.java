package io.quorate.agent.loop.eager;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.eager;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.MoreExecutors;
import io.quorate.agent.observation.Hearing;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.Observations;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.peer.StatusBuilder;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.DoubtSteps;
import io.quorate.agent.postgres.Upstream;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

public class DoubtWatchTest {
    private static final Duration TURN = Duration.ofMillis(100);

    private final Postmaster postmaster = new Postmaster();
    private ServerObservation server =
            Observations.server(ServerProcess.IN_RECOVERY).build();
    private long now;
    private long heardAt;

    @Test
    void without_the_setting_nobody_is_asked_while_renewals_come_however_rare_the_reports() {
        DoubtWatch watch = watch(NODE_B);
        ClusterState state = quorum(healthy());
        for (int i = 0; i < 10; i++) {
            state = renewed(state);
            assertThat(turns(watch, state, 11).holderSilence()).isZero();
        }

        assertThat(postmaster.questions).isZero();
        assertThat(turns(watch, state, 8).missed()).contains(EPOCH);
        assertThat(watch.isSuspicious()).isFalse();
    }

    @Test
    void a_silent_agent_is_no_lost_primary_while_its_postmaster_answers() {
        postmaster.answers = true;
        DoubtWatch watch = watch(NODE_B);

        assertThat(turns(watch, eager(), 30).missed()).isEmpty();
        postmaster.answers = false;
        assertThat(turns(watch, eager(), 7).missed()).contains(EPOCH);
        heardAt = now;
        assertThat(turns(watch, eager(), 1).missed()).isEmpty();
    }

    @Test
    void a_standby_misses_nobody_until_it_has_replayed_what_it_has() {
        DoubtWatch watch = watch(NODE_B);
        ServerObservation through = server;
        server = Observations.server(ServerProcess.IN_RECOVERY).replaying().build();
        assertThat(turns(watch, eager(), 30).missed()).isEmpty();

        server = through;
        assertThat(turns(watch, eager(), 1).missed()).contains(EPOCH);
    }

    @Test
    void a_holder_that_could_not_be_replaced_keeps_its_clients() {
        ClusterSettings usual = eager().settings();
        ClusterSettings strict = new ClusterSettings(
                usual.leaseDuration(), usual.leaseMargin(), usual.renewalInterval(), Durability.STRICT, 2, 0, true);

        assertThat(turns(watch(NODE_A), eager().change().settings(strict).build(), 40)
                        .isUnheard())
                .isFalse();
    }

    @Test
    void who_stood_still_counts_anew() {
        DoubtWatch watch = watch(NODE_B);
        assertThat(turns(watch, eager(), 11).isPatienceOver()).isTrue();

        now += Duration.ofSeconds(2).toNanos();

        assertThat(turns(watch, eager(), 1).holderSilence()).isZero();
    }

    @Test
    void each_false_alarm_doubles_the_patience_until_the_lease_decides_and_quiet_minutes_forgive() {
        DoubtWatch watch = watch(NODE_B);
        ClusterState state = eager();
        List<Long> seconds = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            turns(watch, state.change().lease(state.lease().map(Lease::doubted)).build(), 1);
            state = renewed(state);
            turns(watch, state, 1).patience().ifPresent(patience -> seconds.add(patience.toSeconds()));
        }
        now += Duration.ofMinutes(5).toNanos();

        assertThat(seconds).containsExactly(2L, 4L);
        assertThat(turns(watch, state, 1).patience()).contains(Duration.ofSeconds(1));
    }

    @Test
    void a_holder_that_nobody_answers_is_unheard_until_a_renewal_is_applied() {
        DoubtWatch watch = watch(NODE_A);
        assertThat(turns(watch, eager(), 9).isUnheard()).isFalse();
        assertThat(turns(watch, eager(), 2).isUnheard()).isTrue();

        heardAt = now;

        assertThat(turns(watch, eager(), 1).isUnheard()).isTrue();
        assertThat(turns(watch, renewed(eager()), 1).isUnheard()).isFalse();
        assertThat(turns(watch(NODE_A), quorum(healthy()), 40).isUnheard()).isFalse();
    }

    private Hearing turns(DoubtWatch watch, ClusterState state, int count) {
        Hearing last = Hearing.NONE;
        for (int i = 0; i < count; i++) {
            now += TURN.toNanos();
            last = watch.turn(state, Optional.of(server));
        }
        return last;
    }

    private static ClusterState renewed(ClusterState state) {
        return state.change()
                .lease(state.lease().map(lease -> lease.renewed(Optional.empty(), lease.duration())))
                .build();
    }

    private DoubtWatch watch(NodeId self) {
        NodeId other = self.equals(NODE_A) ? NODE_B : NODE_A;
        NodeStatus said = StatusBuilder.primary(other.name()).build();
        return new DoubtWatch(
                self,
                Optional.of(postmaster),
                () -> Map.of(other, new SeenStatus(said, Duration.ofNanos(now - heardAt))),
                MoreExecutors.newDirectExecutorService(),
                Runnable::run,
                () -> now);
    }

    /** A fake for the watch, which may only probe the postmaster. */
    private static final class Postmaster implements DoubtSteps {
        private boolean answers;
        private int questions;

        @Override
        public boolean answers(Upstream primary, Duration limit) {
            questions++;
            return answers;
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

package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.paused;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.resuming;
import static io.quorate.consensus.model.ClusterStates.switchingOver;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.command.ClusterCommand.ExpireLease;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ReleaseLease;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.PauseState.Kind;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PauseTransitionsTest {
    private static final PauseCluster PAUSE = new PauseCluster("ops");
    private static final PauseCluster STOP = new PauseCluster("ops", true);
    private static final ResumeCluster RESUME = new ResumeCluster("ops");

    @Test
    void pause_records_the_requester() {
        assertThat(applied(healthy(), PAUSE).pause()).isEqualTo(new PauseState(Kind.PAUSED, 0, "ops"));
        assertThat(applied(expired(), PAUSE).pause().kind()).isEqualTo(Kind.PAUSED);
    }

    @Test
    void a_paused_cluster_is_not_paused_again() {
        refused(paused(), PAUSE, Code.PAUSED);
    }

    @Test
    void pause_is_refused_during_a_switchover() {
        refused(switchingOver(Switchover.Kind.SWITCHOVER), PAUSE, Code.SWITCHOVER_PENDING);
    }

    @Test
    void a_resume_that_has_not_ended_can_be_paused_and_gets_another_number_later() {
        var state = applied(resuming(), PAUSE);
        assertThat(state.pause()).isEqualTo(new PauseState(Kind.PAUSED, 1, "ops"));
        assertThat(applied(state, RESUME).pause()).isEqualTo(new PauseState(Kind.RESUMING, 2, "ops"));
    }

    @Test
    void a_resume_waits_for_the_holder() {
        assertThat(applied(paused(), RESUME).pause()).isEqualTo(new PauseState(Kind.RESUMING, 1, "ops"));
    }

    @Test
    void resume_without_a_holder_completes_immediately() {
        var state = applied(expired(), PAUSE, RESUME);
        assertThat(state.pause()).isEqualTo(new PauseState(Kind.RUNNING, 1, ""));
    }

    @Test
    void only_a_paused_cluster_is_resumed() {
        refused(healthy(), RESUME, Code.NOT_PAUSED);
        refused(resuming(), RESUME, Code.NOT_PAUSED);
    }

    @Test
    void a_stop_and_a_switchover_in_a_pause_need_their_format() {
        ClusterState earlier =
                paused().change().formatVersion(ClusterCommand.PAUSE_FORMAT - 1).build();

        refused(earlier, STOP, Code.NOT_UNDERSTOOD);
        refused(earlier, begin(Switchover.Kind.SWITCHOVER, true), Code.NOT_UNDERSTOOD);
    }

    @Test
    void a_pause_can_become_a_stop_which_a_resume_ends() {
        ClusterState stopped = applied(latest(paused()), STOP);

        assertThat(stopped.pause()).isEqualTo(new PauseState(Kind.PAUSED, 0, "ops", true));
        refused(stopped, STOP, Code.PAUSED);
        refused(stopped, PAUSE, Code.PAUSED);
        refused(stopped, begin(Switchover.Kind.SWITCHOVER, true), Code.PAUSED);
        assertThat(applied(stopped, RESUME).pause().isStopped()).isFalse();
    }

    @Test
    void only_a_switchover_that_was_requested_in_the_pause_begins_in_it() {
        refused(latest(paused()), begin(Switchover.Kind.SWITCHOVER, false), Code.PAUSED);
        refused(latest(paused()), begin(Switchover.Kind.FAILOVER, true), Code.PAUSED);
        refused(latest(resuming()), begin(Switchover.Kind.SWITCHOVER, true), Code.PAUSED);
    }

    @Test
    void a_switchover_in_a_pause_lifts_it_for_the_lease_only_from_the_release_until_its_end() {
        ClusterState begun = applied(latest(paused()), begin(Switchover.Kind.SWITCHOVER, true));
        long renewals = begun.lease().orElseThrow().renewals();
        refused(begun, new ExpireLease(EPOCH, renewals), Code.PAUSED);
        assertThat(applied(begun, RESUME).pause().kind()).isEqualTo(Kind.RESUMING);

        WalPosition end = position("0/3000100");
        ClusterState released = applied(
                begun, new ReleaseLease(NODE_A, EPOCH, renewals, Optional.of(end), Optional.of(NODE_B), "switchover"));
        GrantLease grant = new GrantLease(
                NODE_B,
                EPOCH.next(),
                new Evidence.Promises(List.of(new Promise(NODE_B, end, incarnation(NODE_B), EPOCH.next()))),
                "switchover");
        ClusterState granted = applied(released, grant);

        assertThat(granted.pause().kind()).isEqualTo(Kind.PAUSED);
        assertThat(applied(granted, new ExpireLease(EPOCH.next(), 0)).lease()).isEmpty();
        assertThat(applied(granted, RESUME).pause().kind()).isEqualTo(Kind.RUNNING);
        EndSwitchover cancel = new EndSwitchover(begun.lastSwitchoverId(), false, "cancelled");
        refused(applied(granted, cancel), new ExpireLease(EPOCH.next(), 0), Code.PAUSED);
        refused(applied(released, cancel), grant, Code.PAUSED);
    }

    private static ClusterState latest(ClusterState state) {
        return state.change().formatVersion(ClusterCommand.PAUSE_FORMAT).build();
    }

    private static BeginSwitchover begin(Switchover.Kind kind, boolean isInPause) {
        return new BeginSwitchover(
                healthy().lastSwitchoverId() + 1, kind, Optional.of(NODE_A), NODE_B, "ops", isInPause);
    }
}

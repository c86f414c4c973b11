package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.FORK;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.TIMELINE;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static io.quorate.consensus.model.ClusterStates.bootstrapped;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.paused;
import static io.quorate.consensus.model.ClusterStates.resuming;
import static io.quorate.consensus.model.ClusterStates.switchingOver;
import static io.quorate.consensus.model.ClusterStates.witness;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand.Observe;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.StateBuilder;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.Timeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class InvariantsTest {
    private static final Epoch NEXT = EPOCH.next();

    private static Lease lease(NodeId holder, Epoch epoch, int seconds, long renewals) {
        return new Lease(holder, epoch, Duration.ofSeconds(seconds), renewals, "first primary", Optional.empty(), 0);
    }

    private static Promotion promotion(Epoch epoch, int number, NodeId holder, long timeline, long parent) {
        return new Promotion(epoch, number, holder, new Timeline(timeline), new Timeline(parent), FORK, "rule C7", 0);
    }

    private static void assertViolation(ClusterState before, StateBuilder after, String sentence) {
        assertThat(Invariants.violations(before, after.build()))
                .anySatisfy(each -> assertThat(each).contains(sentence));
    }

    /**
     * Returns a state with the history of {@link io.quorate.consensus.model.ClusterStates#healthy} and one additional
     * promotion.
     */
    private static StateBuilder with(Promotion promotion) {
        List<Promotion> history = new ArrayList<>(healthy().history());
        history.add(promotion);
        return healthy()
                .change()
                .history(history)
                .lastTimeline(Optional.of(new ReservedTimeline(promotion.epoch(), promotion.timeline())));
    }

    @Test
    void a_state_that_does_not_change_breaks_nothing() {
        for (ClusterState state :
                List.of(ClusterState.EMPTY, bootstrapped(), healthy(), expired(), paused(), resuming())) {
            assertThat(Invariants.violations(state, state)).isEmpty();
        }
    }

    @Test
    void epochs_grow_by_one() {
        assertViolation(healthy(), healthy().change().lastEpoch(Epoch.NONE), "the epoch changed from 1 to 0");
        assertViolation(healthy(), healthy().change().lastEpoch(NEXT.next()), "the epoch changed from 1 to 3");
        assertViolation(expired(), expired().change().lastEpoch(NEXT), "without a lease holder");
    }

    @Test
    void an_epoch_is_granted_neither_over_a_live_lease_nor_in_a_pause() {
        Optional<Lease> next = Optional.of(lease(NODE_B, NEXT, 6, 0));
        assertViolation(healthy(), healthy().change().lastEpoch(NEXT).lease(next), "previous lease was still held");
        ClusterState pausedVacancy = expired()
                .change()
                .pause(new PauseState(PauseState.Kind.PAUSED, 0, "ops"))
                .build();
        assertViolation(
                pausedVacancy,
                pausedVacancy.change().lastEpoch(NEXT).lease(next),
                "granted while the cluster was paused");
    }

    @Test
    void an_epoch_has_one_holder_and_an_ended_lease_stays_ended() {
        assertViolation(
                healthy(), healthy().change().lease(Optional.of(lease(NODE_B, EPOCH, 6, 5))), "two lease holders");
        assertViolation(expired(), expired().change().lease(healthy().lease()), "is held again");
    }

    @Test
    void the_holder_is_a_data_member_in_the_last_epoch() {
        ClusterState state = bootstrapped()
                .change()
                .members(List.of(data(NODE_A), witness(WITNESS)))
                .build();
        assertViolation(
                state,
                state.change().lastEpoch(EPOCH).lease(Optional.of(lease(WITNESS, EPOCH, 6, 0))),
                "not a data member");
        assertViolation(
                healthy(), healthy().change().lease(Optional.of(lease(NODE_A, NEXT, 6, 5))), "the last epoch is 1");
    }

    @Test
    void renewals_and_durations_do_not_shrink_within_an_epoch() {
        assertViolation(healthy(), healthy().change().lease(Optional.of(lease(NODE_A, EPOCH, 6, 4))), "from 5 to 4");
        assertViolation(healthy(), healthy().change().lease(Optional.of(lease(NODE_A, EPOCH, 6, 7))), "from 5 to 7");
        assertViolation(healthy(), healthy().change().lease(Optional.of(lease(NODE_A, EPOCH, 5, 6))), "shortened");
    }

    @Test
    void a_current_lease_and_an_ended_lease_record_exclude_each_other() {
        assertViolation(healthy(), healthy().change().vacancy(expired().vacancy()), "must exist exactly when");
        assertViolation(healthy(), healthy().change().lease(Optional.empty()), "must exist exactly when");
        assertViolation(
                bootstrapped(), bootstrapped().change().vacancy(expired().vacancy()), "must exist exactly when");
    }

    @Test
    void the_cluster_name_members_and_system_identifier_cannot_change_arbitrarily() {
        assertViolation(healthy(), healthy().change().cluster("invoices"), "name has changed");
        assertViolation(healthy(), healthy().change().members(List.of(data(NODE_A))), "members have changed");
        assertViolation(
                healthy(), healthy().change().systemIdentifier(Optional.of(1L)), "system identifier has changed");
        assertViolation(
                healthy(), healthy().change().systemIdentifier(Optional.empty()), "system identifier has changed");
    }

    @Test
    void timelines_strictly_grow() {
        assertViolation(healthy(), healthy().change().lastTimeline(Optional.empty()), "last reserved timeline");
        assertViolation(
                healthy(),
                healthy().change().lastTimeline(Optional.of(new ReservedTimeline(EPOCH, new Timeline(1)))),
                "last reserved timeline");
        assertViolation(healthy(), with(promotion(EPOCH, 2, NODE_A, 2, 1)), "timeline 2 comes after timeline 2");
        assertViolation(healthy(), with(promotion(EPOCH, 2, NODE_A, 3, 3)), "not newer than its parent");
    }

    @Test
    void a_promotion_belongs_to_the_live_lease_and_is_counted() {
        assertViolation(healthy(), with(promotion(EPOCH, 2, NODE_B, 3, 2)), "without holding its lease");
        assertViolation(healthy(), with(promotion(EPOCH, 2, NODE_B, 3, 2)), "promotions of both node-a and node-b");
        assertViolation(healthy(), with(promotion(EPOCH, 3, NODE_A, 3, 2)), "not numbered consecutively");
        assertViolation(healthy(), with(promotion(NEXT, 2, NODE_B, 3, 2)), "has number 2");
        assertViolation(healthy(), with(promotion(Epoch.NONE, 1, NODE_A, 3, 2)), "follows one of epoch 1");
        StateBuilder notReserved =
                with(promotion(EPOCH, 2, NODE_A, 3, 2)).lastTimeline(healthy().lastTimeline());
        assertViolation(healthy(), notReserved, "was not reserved");
    }

    @Test
    void the_history_is_only_added_to_and_bounded() {
        assertViolation(healthy(), healthy().change().history(List.of()), "history were changed");
        assertViolation(
                healthy(),
                healthy().change().history(List.of(promotion(EPOCH, 1, NODE_A, TIMELINE.number(), 1))),
                "history were changed");
        List<Promotion> long1001 = new ArrayList<>();
        for (int i = 0; i <= ClusterState.MAX_HISTORY; i++) {
            long1001.add(promotion(EPOCH, i + 1, NODE_A, i + 2L, i + 1L));
        }
        assertViolation(healthy(), healthy().change().history(long1001), "too many entries: 1001");
    }

    @Test
    void resumes_and_switchovers_are_counted_upwards() {
        assertViolation(resuming(), resuming().change().pause(PauseState.NOT_PAUSED), "resume number");
        ClusterState switching = switchingOver(Switchover.Kind.SWITCHOVER);
        assertViolation(switching, switching.change().lastSwitchoverId(0), "switchover ID has decreased");
        assertViolation(switching, switching.change().lastSwitchoverId(2), "does not have the latest ID");
        assertViolation(switching, switching.change().pause(paused().pause()), "pending while the cluster is paused");
        assertViolation(expired(), expired().change().pause(resuming().pause()), "there is no lease holder");
    }

    @Test
    void a_paused_lease_ends_only_by_a_release() {
        assertViolation(paused(), expired().change().pause(paused().pause()), "neither released nor declared down");
    }

    @Test
    void a_violated_invariant_is_returned_as_a_value_and_the_state_is_unchanged() {
        ClusterState invalid = healthy().change().vacancy(expired().vacancy()).build();
        Transition transition = ClusterStateMachine.apply(invalid, new Observe());
        assertThat(transition.breaksInvariant()).isTrue();
        assertThat(transition.isApplied()).isFalse();
        assertThat(transition.state()).isSameAs(invalid);
        assertThat(transition.rejection().orElseThrow().code()).isEqualTo(Code.INVARIANT_BROKEN);
        assertThat(transition.rejection().orElseThrow().detail()).contains("must exist exactly when");
    }

    @Test
    void an_error_while_applying_is_returned_as_a_value() {
        ClusterState last =
                expired().change().lastEpoch(new Epoch(Long.MAX_VALUE)).build();
        Transition transition = ClusterStateMachine.apply(last, new Observe());
        assertThat(transition.breaksInvariant()).isTrue();
        assertThat(transition.state()).isSameAs(last);
    }
}

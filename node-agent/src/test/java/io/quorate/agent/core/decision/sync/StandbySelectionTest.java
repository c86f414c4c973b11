package io.quorate.agent.core.decision.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.sync.ObservedStandby.Distance;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StandbySelectionTest {
    private static final NodeId B = new NodeId("b");
    private static final NodeId C = new NodeId("c");
    private static final Incarnation INCARNATION = new Incarnation("0000000000000001");
    private static final Duration SHORT = Duration.ofMillis(100);

    @Test
    void a_member_stays_through_a_short_absence_and_leaves_after_a_long_one() {
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(absent(B, SHORT)), 1))
                .containsOnlyKeys(B);
        assertThat(StandbySelection.selectForEstablishedEpoch(
                        List.of(absent(B, StandbySelection.MAX_DISCONNECTED_TIME)), 1))
                .isEmpty();
    }

    @Test
    void a_member_that_is_behind_and_stalled_is_removed() {
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(stalled(B, Duration.ofSeconds(4))), 1))
                .containsOnlyKeys(B);
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(stalled(B, StandbySelection.MAX_STALL_TIME)), 1))
                .isEmpty();
    }

    @Test
    void a_new_standby_is_added_once_it_has_stayed_caught_up() {
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(newcomer(B, SHORT)), 1))
                .isEmpty();
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(newcomer(B, StandbySelection.PROBATION)), 1))
                .containsEntry(B, INCARNATION);
    }

    @Test
    void a_standby_that_cannot_promise_is_used_only_if_there_are_too_few_others() {
        ObservedStandby mute = new ObservedStandby(
                C,
                INCARNATION,
                true,
                false,
                false,
                false,
                Duration.ZERO,
                Duration.ZERO,
                StandbySelection.PROBATION,
                false);
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(absent(B, Duration.ZERO), mute), 1))
                .containsOnlyKeys(B);
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(absent(B, Duration.ZERO), mute), 2))
                .containsOnlyKeys(B, C);
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(mute), 1)).containsOnlyKeys(C);
    }

    @Test
    void an_unfit_standby_is_used_only_if_there_are_too_few_fit_ones_but_before_one_that_cannot_promise() {
        ObservedStandby unfit = synchronous(C, true, true, Distance.LOCAL);
        ObservedStandby fit = synchronous(B, true, false, Distance.LOCAL);
        ObservedStandby mute = synchronous(B, false, false, Distance.LOCAL);

        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(fit, unfit), 1))
                .containsOnlyKeys(B);
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(fit, unfit), 2))
                .containsOnlyKeys(B, C);
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(mute, unfit), 1))
                .containsOnlyKeys(C);
        assertThat(StandbySelection.selectForEstablishedEpoch(
                        List.of(fit, synchronous(C, true, true, Distance.REMOTE)), 1))
                .containsOnlyKeys(B, C);
    }

    private static ObservedStandby synchronous(
            NodeId node, boolean couldPromise, boolean isLessFit, Distance distance) {
        return new ObservedStandby(
                node,
                INCARNATION,
                true,
                false,
                couldPromise,
                isLessFit,
                true,
                Duration.ZERO,
                Duration.ZERO,
                SHORT,
                false,
                distance);
    }

    @Test
    void a_standby_that_waits_for_an_overloaded_primary_stays_for_longer_but_not_indefinitely() {
        Duration limit = StandbySelection.MAX_WAIT_FOR_SLOW_PRIMARY;
        Duration within = limit.minusSeconds(1);

        assertThat(StandbySelection.selectForEstablishedEpoch(
                        List.of(waiting(B, within, Duration.ZERO), waiting(C, Duration.ZERO, within)), 1))
                .containsOnlyKeys(B, C);
        assertThat(StandbySelection.selectForEstablishedEpoch(
                        List.of(waiting(B, limit, Duration.ZERO), waiting(C, Duration.ZERO, limit)), 1))
                .isEmpty();
    }

    private static ObservedStandby waiting(NodeId node, Duration absent, Duration stalled) {
        return new ObservedStandby(node, INCARNATION, true, false, true, false, absent, stalled, Duration.ZERO, true);
    }

    @Test
    void a_standby_that_must_clone_or_rewind_is_removed_immediately() {
        ObservedStandby leaving = new ObservedStandby(
                B,
                INCARNATION,
                true,
                true,
                true,
                true,
                Duration.ZERO,
                Duration.ZERO,
                StandbySelection.PROBATION,
                false);
        assertThat(StandbySelection.selectForEstablishedEpoch(List.of(leaving), 1))
                .isEmpty();
        assertThat(StandbySelection.selectAtStartup(List.of(leaving), Set.of(B), 1, Duration.ZERO))
                .hasValueSatisfying(desired -> assertThat(desired).isEmpty());
    }

    @Test
    void a_new_primary_uses_the_confirmed_standbys_as_soon_as_there_are_enough() {
        assertThat(StandbySelection.selectAtStartup(
                        List.of(confirmed(B), catchingUp(C)), Set.of(B, C), 1, Duration.ZERO))
                .hasValueSatisfying(desired -> assertThat(desired).containsOnlyKeys(B));
    }

    @Test
    void a_new_primary_waits_briefly_for_expected_standbys() {
        assertThat(StandbySelection.selectAtStartup(List.of(confirmed(B)), Set.of(B, C), 2, SHORT))
                .isEmpty();
        assertThat(StandbySelection.selectAtStartup(
                        List.of(confirmed(B)), Set.of(B, C), 2, StandbySelection.MAX_STARTUP_WAIT))
                .hasValueSatisfying(desired -> assertThat(desired).containsOnlyKeys(B));
    }

    @Test
    void a_new_primary_does_not_wait_when_no_standby_is_expected() {
        assertThat(StandbySelection.selectAtStartup(List.of(), Set.of(), 1, Duration.ZERO))
                .hasValueSatisfying(desired -> assertThat(desired).isEmpty());
    }

    @Test
    void after_the_wait_caught_up_standbys_are_used_or_the_primary_continues_alone() {
        Duration waited = StandbySelection.MAX_STARTUP_WAIT;
        assertThat(StandbySelection.selectAtStartup(
                        List.of(newcomer(B, SHORT), catchingUp(C)), Set.of(B, C), 1, waited))
                .hasValueSatisfying(desired -> assertThat(desired).containsOnlyKeys(B));
        assertThat(StandbySelection.selectAtStartup(List.of(catchingUp(C)), Set.of(C), 1, waited))
                .hasValueSatisfying(wish -> assertThat(wish).isEmpty());
    }

    private static ObservedStandby absent(NodeId node, Duration since) {
        return new ObservedStandby(
                node, INCARNATION, true, false, true, false, since, Duration.ZERO, Duration.ZERO, false);
    }

    private static ObservedStandby stalled(NodeId node, Duration since) {
        return new ObservedStandby(
                node, INCARNATION, true, false, true, false, Duration.ZERO, since, Duration.ZERO, false);
    }

    private static ObservedStandby newcomer(NodeId node, Duration caughtUp) {
        return new ObservedStandby(
                node, INCARNATION, false, false, true, false, Duration.ZERO, Duration.ZERO, caughtUp, false);
    }

    private static ObservedStandby catchingUp(NodeId node) {
        return newcomer(node, Duration.ZERO);
    }

    private static ObservedStandby confirmed(NodeId node) {
        return new ObservedStandby(
                node, INCARNATION, false, false, true, true, Duration.ZERO, Duration.ZERO, SHORT, false);
    }
}

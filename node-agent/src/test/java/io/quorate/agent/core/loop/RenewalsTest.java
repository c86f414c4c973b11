package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.fencing.GuardStopTime;
import io.quorate.agent.core.fencing.LeaseClock;
import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.os.FakeBootClock;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.RenewLeaseFor;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.LeaseArithmetic;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

public class RenewalsTest {
    private static final ClusterSettings SETTINGS = ClusterSettings.DEFAULT;
    private static final Duration USABLE = SETTINGS.leaseDuration().minus(SETTINGS.leaseMargin());
    private static final Lease LEASE =
            new Lease(new NodeId("node-a"), new Epoch(3), SETTINGS.leaseDuration(), 7, "a test", Optional.empty(), 0);
    private static final long RESUME = 1;
    private static final Rejection RENEWED = new Rejection(Rejection.Code.RENEWED_MEANWHILE, "a renewal came first");

    private final FakeBootClock boot = new FakeBootClock();
    private final LeaseClock clock = new LeaseClock(boot);
    private GuardStopTime stopTime = GuardStopTime.unmeasured(LeaseArithmetic.GUARD_STOP_TIME);
    private final LeaseMargin margin = new LeaseMargin(() -> stopTime);
    private final RecordingGuard guard = new RecordingGuard();
    private final List<CompletableFuture<ProposalOutcome>> sent = new ArrayList<>();
    private final List<ClusterCommand> commands = new ArrayList<>();
    private final Renewals renewals = new Renewals(
            (command, deadline) -> {
                commands.add(command);
                CompletableFuture<ProposalOutcome> pending = new CompletableFuture<>();
                sent.add(pending);
                return pending;
            },
            clock,
            guard,
            margin,
            Runnable::run,
            () -> boot.now().toNanos());

    @Test
    void a_longer_interval_applies_only_after_a_renewal_under_its_policy_is_confirmed() {
        ClusterSettings slow = new ClusterSettings(
                Duration.ofMinutes(1), Duration.ofSeconds(1), Duration.ofSeconds(10), Durability.QUORUM, 1, 0);
        renewals.send(LEASE, SETTINGS, Optional.empty());
        boot.advance(Duration.ofSeconds(1));
        assertThat(renewals.view(slow)).isEqualTo(RenewalView.DUE);

        renewals.send(LEASE, slow, Optional.empty());
        sent.get(0).complete(new ProposalOutcome.Applied(1));
        boot.advance(Duration.ofSeconds(1));
        assertThat(renewals.view(slow)).isEqualTo(RenewalView.DUE);

        sent.get(1).complete(new ProposalOutcome.Applied(2));
        assertThat(renewals.view(slow)).isEqualTo(RenewalView.NOT_DUE);

        renewals.send(LEASE, SETTINGS, Optional.empty());
        boot.advance(Duration.ofSeconds(1));
        assertThat(renewals.view(slow)).as("after a change there and back").isEqualTo(RenewalView.DUE);
    }

    @Test
    void a_larger_margin_is_not_confirmed_while_the_deadline_comes_from_the_smaller_one() {
        ClusterSettings larger = new ClusterSettings(
                SETTINGS.leaseDuration(), Duration.ofSeconds(2), Duration.ofMillis(500), Durability.QUORUM, 1, 0);
        renewAfter(Duration.ZERO);

        renewAfter(Duration.ofMillis(500), larger);
        assertThat(clock.remaining()).contains(Duration.ofMillis(4500));
        assertThat(renewals.isConfirmedUnder(larger)).isFalse();

        renewAfter(Duration.ofMillis(500), larger);
        assertThat(clock.remaining()).contains(Duration.ofSeconds(4));
        assertThat(renewals.isConfirmedUnder(larger)).isTrue();
    }

    @Test
    void the_reported_delay_includes_stalls_but_not_the_time_without_a_lease_and_lasts_for_a_day() {
        renewAfter(Duration.ZERO);
        renewAfter(Duration.ofMillis(4500));
        clock.end();
        renewAfter(Duration.ofHours(2));
        renewAfter(Duration.ofSeconds(1));
        assertThat(margin.report(SETTINGS).longestRenewalDelay()).contains(Duration.ofMillis(3500));

        clock.end();
        renewAfter(Duration.ofHours(23));
        renewAfter(Duration.ofMillis(1100));
        assertThat(margin.report(SETTINGS).longestRenewalDelay()).contains(Duration.ofMillis(100));
    }

    @Test
    void the_reported_delay_does_not_include_an_outage_that_the_lease_outlasted() {
        renewAfter(Duration.ZERO);
        renewAfter(Duration.ofSeconds(9));
        renewAfter(Duration.ofMinutes(5));
        renewAfter(Duration.ofSeconds(1));

        assertThat(margin.report(SETTINGS).longestRenewalDelay()).contains(Duration.ofSeconds(8));
    }

    private void renewAfter(Duration time) {
        renewAfter(time, SETTINGS);
    }

    private void renewAfter(Duration time, ClusterSettings settings) {
        boot.advance(time);
        renewals.send(LEASE, settings, Optional.empty());
        sent.getLast().complete(new ProposalOutcome.Applied(sent.size()));
    }

    @Test
    void release_waits_briefly_for_a_renewal_in_flight() {
        AppliedState applied = new AppliedState(1, ClusterStates.healthy());
        renewals.send(LEASE, SETTINGS, Optional.empty());
        assertThat(renewals.areAllAppliedIn(applied)).isFalse();

        boot.advance(Duration.ofMillis(200));
        assertThat(renewals.areAllAppliedIn(applied)).isTrue();

        renewals.send(LEASE, SETTINGS, Optional.empty());
        sent.get(1).complete(new ProposalOutcome.Applied(1));
        assertThat(renewals.areAllAppliedIn(applied)).isTrue();
    }

    @Test
    void after_a_release_that_a_renewal_has_overtaken_the_next_renewal_is_due_at_once() {
        renewals.send(LEASE, SETTINGS, Optional.empty());
        sent.get(0).complete(new ProposalOutcome.Applied(1));
        renewals.releasing();

        renewals.notReleased(new ProposalOutcome.Rejected(2, RENEWED));

        assertThat(renewals.view(SETTINGS)).isEqualTo(RenewalView.DUE);
    }

    @Test
    void the_first_renewal_of_a_resume_is_bound_by_its_own_deadline_before_its_answer() {
        Duration deadline = boot.now().plus(USABLE);

        resume();

        assertThat(guard.armed).containsExactly(deadline);
        assertThat(clock.deadline()).contains(deadline);
        assertThat(clock.isSafe()).isTrue();
    }

    @Test
    void a_renewal_of_a_resume_that_is_repeated_without_an_answer_moves_no_deadline() {
        Duration deadline = boot.now().plus(USABLE);
        resume();

        for (int second = 0; second < 6; second++) {
            boot.advance(Duration.ofSeconds(1));
            resume();
        }

        assertThat(guard.armed).containsExactly(deadline);
        assertThat(clock.deadline()).contains(deadline);
        assertThat(clock.isSafe()).isFalse();
    }

    @Test
    void a_renewal_of_the_same_resume_after_a_release_gives_no_deadline_before_it_is_applied() {
        Duration deadline = boot.now().plus(USABLE);
        resume();
        boot.advance(USABLE);
        clock.end(LEASE.epoch());

        resume();

        assertThat(guard.armed).containsExactly(deadline);
        assertThat(clock.deadline()).isEmpty();
    }

    @Test
    void the_first_renewal_of_the_next_resume_is_bound_again() {
        resume();
        boot.advance(Duration.ofSeconds(2));
        clock.end(LEASE.epoch());
        Duration deadline = boot.now().plus(USABLE);

        renewals.sendToResume(LEASE, SETTINGS, Optional.empty(), RESUME + 1);

        assertThat(guard.armed).endsWith(deadline);
        assertThat(clock.deadline()).contains(deadline);
    }

    @Test
    void a_renewal_of_a_resume_that_is_applied_extends_like_any_other() {
        resume();
        boot.advance(Duration.ofSeconds(2));
        Duration later = boot.now().plus(USABLE);
        resume();

        sent.get(1).complete(new ProposalOutcome.Applied(12));

        assertThat(clock.deadline()).contains(later);
        assertThat(guard.armed).endsWith(later);
    }

    @Test
    void a_resume_sends_nothing_while_the_guard_cannot_be_armed() {
        guard.works = false;

        resume();

        assertThat(sent).isEmpty();
        assertThat(clock.deadline()).isEmpty();
    }

    @Test
    void a_resume_that_could_not_arm_the_guard_is_tried_again_after_a_pause() {
        guard.works = false;

        resume();

        assertThat(renewals.view(SETTINGS)).isEqualTo(RenewalView.NOT_DUE);
        boot.advance(Duration.ofMillis(200));
        assertThat(renewals.view(SETTINGS)).isEqualTo(RenewalView.DUE);
    }

    @Test
    void node_with_a_slow_guard_uses_a_larger_margin_than_the_recorded_one() {
        stopTime = measuredAs(Duration.ofMillis(700));
        Duration slow = SETTINGS.leaseDuration().minusMillis(2 * 700 + 12);
        Duration first = boot.now().plus(slow);

        resume();
        assertThat(clock.deadline()).contains(first);
        boot.advance(Duration.ofSeconds(1));
        Duration second = boot.now().plus(slow);
        renewals.send(LEASE, SETTINGS, Optional.empty());
        sent.get(1).complete(new ProposalOutcome.Applied(12));

        assertThat(clock.deadline()).contains(second);
        assertThat(guard.armed).containsExactly(first, second);
    }

    @Test
    void round_trip_time_is_reported_once_a_renewal_is_applied() {
        clock.startEpoch(LEASE.epoch());
        for (int millis : new int[] {40, 70, 10}) {
            renewals.send(LEASE, SETTINGS, Optional.empty());
            boot.advance(Duration.ofMillis(millis));
            sent.getLast().complete(new ProposalOutcome.Applied(12));
        }
        renewals.send(LEASE, SETTINGS, Optional.empty());
        boot.advance(Duration.ofSeconds(2));
        sent.get(3).complete(new ProposalOutcome.Unknown("no answer"));

        assertThat(margin.report(SETTINGS).lastRoundTrip()).contains(Duration.ofMillis(10));
        assertThat(margin.report(SETTINGS).worstRoundTrip()).contains(Duration.ofMillis(70));
    }

    @Test
    void state_older_than_an_applied_renewal_does_not_include_it() {
        clock.startEpoch(LEASE.epoch());
        renewals.send(LEASE, SETTINGS, Optional.empty());
        sent.get(0).complete(new ProposalOutcome.Applied(12));

        assertThat(renewals.areAllAppliedIn(appliedUpTo(11))).isFalse();
        assertThat(renewals.areAllAppliedIn(appliedUpTo(12))).isTrue();
    }

    @Test
    void state_older_than_a_refused_release_does_not_include_the_conflicting_renewal() {
        clock.startEpoch(LEASE.epoch());
        renewals.releasing();

        renewals.notReleased(new ProposalOutcome.Rejected(12, RENEWED));

        assertThat(renewals.isReleasing(SETTINGS)).isFalse();
        assertThat(renewals.areAllAppliedIn(appliedUpTo(11))).isFalse();
        assertThat(renewals.areAllAppliedIn(appliedUpTo(12))).isTrue();
    }

    @Test
    void last_renewal_before_a_restart_is_extended_and_no_other_follows() {
        holdNormalLease();
        CompletableFuture<Void> kept = new CompletableFuture<>();
        renewals.extendForRestart(held(SETTINGS.leaseDuration()), true, kept);
        assertThat(renewals.view(SETTINGS)).isEqualTo(RenewalView.DUE);
        Duration later = boot.now().plusSeconds(30).minus(SETTINGS.leaseMargin());

        renewals.send(held(SETTINGS.leaseDuration()), Optional.empty());
        assertThat(kept).isNotDone();
        sent.get(1).complete(new ProposalOutcome.Applied(13));

        assertThat(kept).isCompleted();
        assertThat(guard.armed).endsWith(later);
        assertThat(clock.deadline()).contains(later);
        boot.advance(Duration.ofSeconds(10));
        assertThat(renewals.view(SETTINGS)).isEqualTo(RenewalView.IN_FLIGHT);
    }

    @Test
    void late_response_to_a_normal_renewal_is_not_mistaken_for_the_extended_one() {
        adopt(boot.now().plusSeconds(4));
        renewals.send(LEASE, SETTINGS, Optional.empty());
        CompletableFuture<Void> kept = new CompletableFuture<>();
        renewals.extendForRestart(held(SETTINGS.leaseDuration()), true, kept);

        sent.get(0).complete(new ProposalOutcome.Applied(12));

        assertThat(kept).isNotDone();
    }

    /** Both renewals are applied together after the Raft log stalled, and their responses arrive on two threads. */
    @Test
    void late_response_to_a_normal_renewal_does_not_shorten_the_extended_deadline() {
        adopt(boot.now().plusSeconds(4));
        renewals.send(held(SETTINGS.leaseDuration()), Optional.empty());
        renewals.extendForRestart(held(SETTINGS.leaseDuration()), true, new CompletableFuture<>());
        Duration later = boot.now().plusSeconds(30).minus(SETTINGS.leaseMargin());
        renewals.send(held(SETTINGS.leaseDuration()), Optional.empty());

        sent.get(1).complete(new ProposalOutcome.Applied(13));
        sent.get(0).complete(new ProposalOutcome.Applied(12));

        assertThat(guard.armedUntil()).as("the server has to outlive its agent").contains(later);
    }

    @Test
    void the_first_renewal_after_a_restart_takes_the_long_deadline_away_before_it_is_sent() {
        adopt(boot.now().plusSeconds(25));
        Duration usual = boot.now().plus(USABLE);

        renewals.send(held(Duration.ofSeconds(30)), Optional.empty());

        assertThat(guard.armed).endsWith(usual);
        assertThat(clock.deadline()).contains(usual);
        boot.advance(Duration.ofSeconds(1));
        renewals.send(held(Duration.ofSeconds(30)), Optional.empty());
        assertThat(clock.deadline()).as("without an answer").contains(usual);
    }

    @Test
    void nothing_is_sent_while_the_long_deadline_cannot_be_taken_from_the_guard() {
        adopt(boot.now().plusSeconds(25));
        guard.works = false;

        renewals.send(held(Duration.ofSeconds(30)), Optional.empty());

        assertThat(sent).isEmpty();
    }

    @Test
    void overtaken_renewal_with_a_custom_duration_keeps_the_lease() {
        adopt(boot.now().plusSeconds(25));
        renewals.send(held(Duration.ofSeconds(30)), Optional.empty());

        sent.get(0).complete(new ProposalOutcome.Rejected(12, RENEWED));

        assertThat(clock.isSafe()).isTrue();
        boot.advance(Duration.ofMillis(200));
        assertThat(renewals.view(SETTINGS)).isEqualTo(RenewalView.DUE);
    }

    @Test
    void a_server_that_is_slow_to_fence_gets_a_longer_lease_and_no_later_deadline() {
        stopTime = stopTime.withServer(Duration.ofSeconds(10));
        Duration deadline = boot.now().plus(USABLE);

        renewals.send(held(SETTINGS.leaseDuration()), Optional.empty());
        stopTime = stopTime.withServer(Duration.ZERO);
        sent.get(0).complete(new ProposalOutcome.Applied(12));

        assertThat(((RenewLeaseFor) commands.get(0)).duration()).isEqualTo(Duration.ofSeconds(16));
        assertThat(guard.armed).containsExactly(deadline);
        assertThat(clock.deadline()).contains(deadline);
    }

    @Test
    void an_extended_renewal_that_was_sent_before_a_restart_does_not_count_as_the_last_one() {
        stopTime = stopTime.withServer(Duration.ofSeconds(40));
        holdNormalLease();
        ClusterState state = held(SETTINGS.leaseDuration());
        CompletableFuture<Void> kept = new CompletableFuture<>();
        renewals.send(state, Optional.empty());

        renewals.extendForRestart(state, true, kept);
        sent.get(1).complete(new ProposalOutcome.Applied(13));
        assertThat(kept).isNotDone();

        renewals.send(state, Optional.empty());
        sent.get(2).complete(new ProposalOutcome.Applied(14));
        assertThat(kept).isDone();
        assertThat(((RenewLeaseFor) commands.get(2)).duration()).isEqualTo(Duration.ofSeconds(70));
    }

    @Test
    void a_guard_without_an_instruction_does_not_prevent_shortening_the_lease() {
        renewals.send(held(Duration.ofSeconds(30)), Optional.empty());

        assertThat(guard.armed).containsExactly(Duration.ZERO);
        assertThat(clock.isSafe()).isFalse();
        sent.get(0).complete(new ProposalOutcome.Applied(13));
        assertThat(clock.remaining()).contains(USABLE);
    }

    @Test
    void an_unreadable_guard_deadline_is_not_overwritten_while_the_server_may_write() {
        clock.adopt(boot.now().plusSeconds(29));

        renewals.send(held(Duration.ofSeconds(30)), Optional.empty());

        assertThat(guard.armed).isEmpty();
        assertThat(commands).isEmpty();
    }

    private void holdNormalLease() {
        clock.startEpoch(LEASE.epoch());
        renewals.send(LEASE, SETTINGS, Optional.empty());
        sent.get(0).complete(new ProposalOutcome.Applied(12));
    }

    private void adopt(Duration deadline) {
        assertThat(guard.arm(deadline)).isTrue();
        clock.adopt(deadline);
    }

    private static ClusterState held(Duration duration) {
        return ClusterState.EMPTY
                .change()
                .formatVersion(ClusterState.FORMAT_VERSION)
                .settings(SETTINGS)
                .lease(Optional.of(LEASE.renewed(Optional.empty(), duration)))
                .build();
    }

    private static AppliedState appliedUpTo(long index) {
        return new AppliedState(index, ClusterState.EMPTY);
    }

    private static GuardStopTime measuredAs(Duration run) {
        return new GuardStopTime(LeaseArithmetic.GUARD_STOP_TIME, List.of(run), Optional.empty());
    }

    private void resume() {
        renewals.sendToResume(LEASE, SETTINGS, Optional.empty(), RESUME);
    }

    private static final class RecordingGuard implements LeaseGuard {
        private final List<Duration> armed = new ArrayList<>();
        private boolean works = true;

        @Override
        public GuardView view() {
            return GuardView.ARMED;
        }

        @Override
        public boolean ensureRunning(boolean isReadOnly) {
            return works;
        }

        @Override
        public GuardView restartMissing() {
            return view();
        }

        @Override
        public boolean arm(Duration deadline) {
            if (works) {
                armed.add(deadline);
            }
            return works;
        }

        @Override
        public boolean markNoLease() {
            return works;
        }

        @Override
        public void dismiss() {
            var _ = markNoLease();
        }

        @Override
        public boolean markPaused() {
            return works;
        }

        @Override
        public Optional<Duration> armedUntil() {
            return armed.isEmpty() ? Optional.empty() : Optional.of(armed.getLast());
        }
    }
}

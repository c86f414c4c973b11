package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.os.FakeBootClock;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LeaseClockTest {
    private static final Duration DURATION = Duration.ofSeconds(10);
    private static final Duration MARGIN = Duration.ofSeconds(1);
    private static final Duration USABLE = DURATION.minus(MARGIN);
    private static final Duration TICK = Duration.ofMillis(10);
    private static final Epoch EPOCH = new Epoch(7);

    private final FakeBootClock clock = new FakeBootClock();
    private final LeaseClock lease = new LeaseClock(clock);

    @Test
    void without_a_lease_nothing_is_safe() {
        assertUnsafe();
        assertThat(lease.deadline()).isEmpty();
        assertThat(lease.epoch()).isEmpty();
    }

    @Test
    void grant_is_unsafe_until_its_first_renewal_is_applied() {
        lease.startEpoch(EPOCH);
        lease.beginRenewal();

        assertUnsafe();
        assertThat(lease.epoch()).contains(EPOCH);
    }

    @Test
    void a_renewal_counts_from_before_it_was_sent() {
        lease.startEpoch(EPOCH);
        Duration sent = clock.now();
        SentAt sentAt = lease.beginRenewal();
        clock.advance(Duration.ofSeconds(3));

        assertThat(lease.applied(sentAt, DURATION, MARGIN)).contains(sent.plus(USABLE));

        assertThat(lease.deadline()).contains(sent.plus(USABLE));
        assertThat(lease.remaining()).contains(USABLE.minusSeconds(3));
        assertThat(lease.isSafe()).isTrue();
    }

    @Test
    void a_lease_is_unsafe_from_its_deadline_on() {
        renew();

        clock.advance(USABLE.minus(TICK));
        assertThat(lease.isSafe()).isTrue();
        clock.advance(TICK);

        assertUnsafe();
        assertThat(lease.deadline()).contains(clock.now());
    }

    @Test
    void an_unknown_outcome_extends_nothing() {
        renew();
        Duration before = lease.deadline().orElseThrow();

        clock.advance(Duration.ofSeconds(2));
        lease.beginRenewal();

        assertThat(lease.deadline()).contains(before);
    }

    @Test
    void reordered_or_shorter_renewal_never_moves_the_deadline_back() {
        lease.startEpoch(EPOCH);
        SentAt first = lease.beginRenewal();
        clock.advance(Duration.ofSeconds(2));
        SentAt second = lease.beginRenewal();
        Duration expected = clock.now().plus(USABLE);

        lease.applied(second, DURATION, MARGIN);

        assertThat(lease.applied(first, DURATION, MARGIN)).contains(expected);
        assertThat(lease.applied(lease.beginRenewal(), Duration.ofSeconds(5), MARGIN))
                .contains(expected);
        assertThat(lease.deadline()).contains(expected);
    }

    @Test
    void a_machine_that_was_suspended_finds_its_lease_unsafe_at_once() {
        renew();

        clock.advance(Duration.ofHours(8));

        assertUnsafe();
    }

    @Test
    void an_outcome_that_arrives_after_the_deadline_gives_only_what_is_left_of_it() {
        lease.startEpoch(EPOCH);
        SentAt late = lease.beginRenewal();
        clock.advance(USABLE);

        lease.applied(late, DURATION, MARGIN);

        assertUnsafe();
    }

    @Test
    void an_ended_lease_is_unsafe_at_once_and_a_late_outcome_changes_nothing() {
        renew();
        SentAt late = lease.beginRenewal();

        lease.end();

        assertUnsafe();
        assertThat(lease.applied(late, DURATION, MARGIN)).isEmpty();
        assertUnsafe();
        assertThat(lease.deadline()).isEmpty();
    }

    @Test
    void a_renewal_of_an_older_epoch_extends_nothing() {
        renew();
        SentAt old = lease.beginRenewal();

        lease.startEpoch(EPOCH.next());

        assertThat(lease.applied(old, DURATION, MARGIN)).isEmpty();
        assertUnsafe();
        assertThat(lease.deadline()).isEmpty();
    }

    @Test
    void a_renewal_sent_without_a_lease_extends_no_later_one() {
        SentAt early = lease.beginRenewal();
        assertThat(lease.applied(early, DURATION, MARGIN)).isEmpty();

        lease.startEpoch(EPOCH);

        assertThat(lease.applied(early, DURATION, MARGIN)).isEmpty();
        assertUnsafe();
    }

    @Test
    void epoch_resumed_after_a_release_needs_a_new_renewal() {
        renew();
        SentAt before = lease.beginRenewal();
        lease.end();
        lease.startEpoch(EPOCH);

        assertThat(lease.applied(before, DURATION, MARGIN)).isEmpty();
        assertUnsafe();

        renew();
        assertThat(lease.isSafe()).isTrue();
    }

    @Test
    void starting_the_epoch_that_is_held_changes_nothing() {
        renew();
        SentAt sentAt = lease.beginRenewal();

        lease.startEpoch(EPOCH);

        assertThat(lease.isSafe()).isTrue();
        assertThat(lease.applied(sentAt, DURATION, MARGIN)).isPresent();
    }

    @Test
    void an_older_epoch_never_starts() {
        lease.startEpoch(EPOCH);
        lease.end();

        assertThatThrownBy(() -> lease.startEpoch(new Epoch(6)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("epoch 6")
                .hasMessageContaining("epoch 7");
        assertThat(lease.epoch()).isEmpty();
    }

    @Test
    void lease_is_unsafe_when_the_clock_fails() {
        renew();

        clock.fail();

        assertUnsafe();
        assertThat(lease.deadline()).isPresent();
    }

    @Test
    void a_lease_is_safe_only_in_its_own_epoch_and_before_its_deadline() {
        renew();

        assertThat(lease.isSafeIn(EPOCH)).isTrue();
        assertThat(lease.isSafeIn(EPOCH.next())).isFalse();
        clock.advance(USABLE);
        assertThat(lease.isSafeIn(EPOCH)).isFalse();
    }

    @Test
    void the_late_end_of_an_older_epoch_leaves_the_current_lease() {
        renew();

        lease.end(new Epoch(6));
        assertThat(lease.isSafeIn(EPOCH)).isTrue();

        lease.end(EPOCH);
        assertUnsafe();
        assertThat(lease.epoch()).isEmpty();
    }

    @Test
    void a_bound_renewal_shortens_the_deadline_before_it_is_sent() {
        renew();
        SentAt earlier = lease.beginRenewal();
        Duration shorter = Duration.ofSeconds(4);
        Duration capped = clock.now().plus(shorter).minus(MARGIN);

        SentAt bound = lease.beginBoundRenewal(shorter, MARGIN);

        assertThat(lease.deadline()).contains(capped);
        assertThat(lease.applied(earlier, DURATION, MARGIN)).isEmpty();
        assertThat(lease.applied(bound, shorter, MARGIN)).contains(capped);
    }

    @Test
    void a_bound_renewal_extends_nothing_until_it_is_applied() {
        lease.beginBoundRenewal(DURATION, MARGIN);
        assertThat(lease.epoch()).isEmpty();

        lease.startEpoch(EPOCH);
        lease.beginBoundRenewal(DURATION, MARGIN);
        assertUnsafe();

        renew();
        clock.advance(Duration.ofSeconds(2));
        SentAt bound = lease.beginBoundRenewal(DURATION, MARGIN);
        assertThat(lease.remaining()).contains(USABLE.minusSeconds(2));

        lease.applied(bound, DURATION, MARGIN);
        assertThat(lease.remaining()).contains(USABLE);
    }

    @Test
    void the_renewal_that_ends_a_pause_sets_a_deadline_without_a_response() {
        lease.startEpoch(EPOCH);

        lease.bound(lease.beginRenewal(), DURATION, MARGIN);

        assertThat(lease.remaining()).contains(USABLE);
    }

    @Test
    void a_renewal_belongs_only_to_the_tenure_in_which_it_was_sent() {
        lease.startEpoch(EPOCH);
        SentAt sentAt = lease.beginRenewal();
        assertThat(lease.belongsToCurrentLease(sentAt)).isTrue();

        lease.end();
        assertThat(lease.belongsToCurrentLease(sentAt)).isFalse();
        lease.startEpoch(EPOCH);
        assertThat(lease.belongsToCurrentLease(sentAt)).isFalse();
    }

    @Test
    void an_adopted_deadline_carries_over_to_the_first_epoch_only() {
        lease.adopt(clock.now().plus(USABLE));
        assertThat(lease.remaining()).contains(USABLE);
        assertThat(lease.isSafeIn(EPOCH)).isFalse();

        lease.startEpoch(EPOCH);
        assertThat(lease.remaining()).contains(USABLE);
        assertThat(lease.isSafeIn(EPOCH)).isTrue();

        lease.startEpoch(EPOCH.next());
        assertUnsafe();
    }

    /** The thread that kills PostgreSQL at the deadline sleeps while there is no lease. */
    @Test
    void listeners_are_called_once_an_adopted_or_granted_lease_is_visible() {
        List<Optional<Epoch>> seen = new ArrayList<>();
        lease.onLeaseStart(() -> seen.add(lease.epoch()));

        lease.adopt(clock.now().plus(USABLE));
        lease.startEpoch(EPOCH);

        assertThat(seen).containsExactly(Optional.of(Epoch.NONE), Optional.of(EPOCH));
    }

    private void renew() {
        lease.startEpoch(EPOCH);
        lease.applied(lease.beginRenewal(), DURATION, MARGIN);
    }

    private void assertUnsafe() {
        assertThat(lease.isSafe()).isFalse();
        assertThat(lease.remaining()).isEmpty();
    }
}

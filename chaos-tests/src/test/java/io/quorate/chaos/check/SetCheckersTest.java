package io.quorate.chaos.check;

import static io.quorate.chaos.history.HistoryBuilder.primary;
import static io.quorate.chaos.history.HistoryBuilder.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.HistoryBuilder;
import io.quorate.chaos.history.Operation.SetAdd;
import io.quorate.chaos.history.Operation.SetRead;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SetCheckersTest {
    private final HistoryBuilder scenario = new HistoryBuilder();

    private static SetRead read(Long... elements) {
        return SetRead.whole(false, Optional.of(Arrays.asList(elements)));
    }

    private static SetRead last(Long... elements) {
        return SetRead.whole(true, Optional.of(Arrays.asList(elements)));
    }

    private CheckResultAssert set() {
        return CheckResultAssert.by(new SetChecker(), scenario);
    }

    private CheckResultAssert full() {
        return CheckResultAssert.by(new SetFullChecker(), scenario);
    }

    private long seenAndLost() {
        return full().isValid().figures().getOrDefault("seen-and-lost", -1L);
    }

    @Test
    void an_acknowledged_write_that_the_final_read_lacks_is_lost() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).ok(new SetAdd(2), primary("n1", 1));
        scenario.ok(last(2L), primary("n2", 2));

        set().isInvalid("acknowledged write of 1 is lost", 1L, 5L);
        full().isInvalid("1, acknowledged, is missing later", 1L, 5L);
    }

    @Test
    void an_element_that_was_never_written_is_detected() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).ok(last(1L, 9L), primary("n1", 1));

        set().isInvalid("9 is present, although it was never written", 3L);
        full().isInvalid("read 9, which was never written", 3L);
    }

    @Test
    void an_element_read_before_its_write_began_is_detected() {
        scenario.ok(read(1L), primary("n1", 1))
                .ok(new SetAdd(1), primary("n1", 1))
                .ok(last(1L), primary("n1", 1));

        full().isInvalid("read 1, which was never written", 1L);
    }

    @Test
    void a_failed_write_that_is_visible_is_detected() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).fail(new SetAdd(2)).ok(last(1L, 2L), primary("n1", 1));

        set().isInvalid("2 is present, although its write failed", 3L, 5L);
        full().isInvalid("read 2, whose write failed", 3L, 5L);
    }

    @Test
    void a_duplicate_element_is_detected() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).ok(last(1L, 1L), primary("n1", 1));

        set().isInvalid("1 appears twice", 3L);
    }

    @Test
    void a_write_of_unknown_outcome_may_be_there_or_not() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).info(new SetAdd(2)).info(new SetAdd(3));
        scenario.ok(last(1L, 2L), primary("n1", 1));

        set().isValid();
        assertThat(seenAndLost()).isZero();
    }

    @Test
    void the_check_is_inconclusive_without_a_final_read_on_the_newest_primary() {
        scenario.ok(new SetAdd(1), primary("n1", 2)).ok(read(1L), primary("n1", 2));
        set().isUnknown("no final read");

        scenario.ok(new SetRead(0, 10, true, Optional.of(List.of(1L))), primary("n1", 2));
        set().isUnknown("no final read");

        scenario.fail(SetRead.whole(true, Optional.empty()));
        set().isUnknown("no final read");

        scenario.ok(last(1L), standby("n2", 2));
        set().isUnknown("not answered by the newest primary");
    }

    @Test
    void the_check_is_inconclusive_without_an_acknowledged_write() {
        scenario.info(new SetAdd(1)).ok(last(1L), primary("n1", 1));

        set().isUnknown("no write was acknowledged");
    }

    @Test
    void a_write_acknowledged_during_the_final_read_is_inconclusive() {
        scenario.ok(new SetAdd(1), primary("n1", 1));
        Event slow = scenario.invoke(last());
        scenario.ok(new SetAdd(2), primary("n1", 1));
        scenario.ok(slow, last(1L), primary("n1", 1));

        set().isUnknown("the final read began before the write of 2");
        full().isValid();
    }

    @Test
    void a_primary_that_does_not_yet_show_what_was_acknowledged_before_gives_a_stale_read() {
        scenario.ok(new SetAdd(1), primary("n1", 1))
                .ok(read(), primary("n1", 1))
                .ok(last(1L), primary("n1", 1));

        full().isInvalid("1, acknowledged, is missing in a stale read", 1L, 3L);
        set().isValid();
    }

    @Test
    void an_element_that_comes_and_goes_is_missing_in_the_end() {
        scenario.ok(new SetAdd(1), primary("n1", 1))
                .ok(read(), primary("n1", 1))
                .ok(read(1L), primary("n1", 1));
        scenario.ok(last(), primary("n1", 1));

        full().isInvalid("1, acknowledged, is missing later", 1L, 3L);
    }

    @Test
    void a_standby_may_show_an_element_before_its_primary_does() {
        scenario.ok(new SetAdd(1), primary("n1", 1));
        Event slow = scenario.invoke(new SetAdd(2));
        scenario.ok(read(1L, 2L), standby("n2", 1)).ok(read(1L), primary("n1", 1));
        scenario.ok(slow, primary("n1", 1));
        scenario.ok(last(1L, 2L), primary("n1", 1));

        assertThat(seenAndLost()).isZero();
    }

    @Test
    void a_standby_and_a_primary_that_is_superseded_may_lag() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).ok(read(), standby("n2", 1));
        scenario.ok(new SetAdd(2), primary("n2", 2))
                .ok(read(1L), primary("n1", 1))
                .ok(last(1L, 2L), primary("n2", 2));

        assertThat(full().isValid().figures()).containsEntry("reads-of-superseded-primaries", 1L);
    }

    @Test
    void an_unacknowledged_write_that_was_read_and_lost_in_a_failover_is_counted_but_valid() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).info(new SetAdd(2)).ok(read(1L, 2L), primary("n1", 1));
        scenario.ok(last(1L), primary("n2", 2));

        assertThat(seenAndLost()).isEqualTo(1);
    }

    @Test
    void an_unacknowledged_write_read_on_a_standby_is_counted_when_it_is_lost() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).info(new SetAdd(2)).ok(read(1L, 2L), standby("n3", 1));
        scenario.ok(last(1L), primary("n2", 2));

        assertThat(seenAndLost()).isEqualTo(1);
    }

    @Test
    void an_unacknowledged_write_that_is_read_and_lost_in_the_same_epoch_is_detected() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).info(new SetAdd(2)).ok(read(1L, 2L), primary("n1", 1));
        scenario.ok(last(1L), primary("n1", 1));

        full().isInvalid("2, read in the same epoch, is missing later", 5L, 7L);
    }

    @Test
    void an_unacknowledged_write_that_is_lost_after_surviving_a_failover_is_detected() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).info(new SetAdd(2)).ok(read(1L, 2L), primary("n1", 1));
        scenario.ok(read(1L, 2L), primary("n2", 2)).ok(last(1L), primary("n3", 3));

        full().isInvalid("2, read in two epochs, is missing later", 7L, 9L);
    }

    @Test
    void a_read_of_a_range_says_nothing_of_what_lies_outside() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).ok(new SetAdd(20), primary("n1", 1));
        scenario.ok(new SetRead(10, 30, false, Optional.of(List.of(20L))), primary("n1", 1));

        full().isValid();
        scenario.ok(new SetRead(0, 10, false, Optional.of(List.of())), primary("n1", 1));
        full().isInvalid("1, acknowledged, is missing later", 1L, 7L);
    }

    @Test
    void the_full_check_is_inconclusive_without_a_read_on_the_newest_primary() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).ok(read(1L), standby("n2", 1));

        full().isUnknown("no read was answered by the newest primary");
    }
}

package io.quorate.chaos.check;

import static io.quorate.chaos.history.HistoryBuilder.primary;
import static io.quorate.chaos.history.HistoryBuilder.standby;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.HistoryBuilder;
import io.quorate.chaos.history.Operation.Probe;
import io.quorate.chaos.history.Operation.SetAdd;
import io.quorate.chaos.history.Operation.SetRead;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class EpochCheckersTest {
    private static final SetRead EMPTY = SetRead.whole(false, Optional.of(List.of()));

    private final HistoryBuilder scenario = new HistoryBuilder();

    private CheckResultAssert order() {
        return CheckResultAssert.by(new EpochOrderChecker(), scenario);
    }

    private CheckResultAssert holders() {
        return CheckResultAssert.by(new EpochHolderChecker(), scenario);
    }

    @Test
    void an_acknowledged_write_that_began_after_a_later_epoch_had_acknowledged_is_detected() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).ok(new SetAdd(2), primary("n2", 2));
        scenario.ok(new SetAdd(3), primary("n1", 1));

        order().isInvalid("acknowledged in epoch 1 although epoch 2", 3L, 5L);
    }

    @Test
    void a_row_that_a_prober_has_written_is_an_acknowledgement_too() {
        scenario.ok(new SetAdd(2), primary("n2", 2));
        scenario.ok(new Probe("n1", Optional.of(true)), primary("n1", 1));

        order().isInvalid("acknowledged in epoch 1", 1L, 3L);
    }

    @Test
    void an_acknowledgement_that_was_under_way_when_the_epoch_ended_is_allowed() {
        Event old = scenario.invoke(new SetAdd(1));
        scenario.ok(new SetAdd(2), primary("n2", 2));
        scenario.ok(old, primary("n1", 1));

        order().isValid();
    }

    @Test
    void an_allowed_acknowledgement_of_the_old_epoch_does_not_excuse_those_after_it() {
        Event old = scenario.invoke(new SetAdd(1));
        scenario.ok(new SetAdd(2), primary("n2", 2));
        scenario.ok(old, primary("n1", 1));
        scenario.ok(new SetAdd(3), primary("n1", 1));

        order().isInvalid("acknowledged in epoch 1 although epoch 2", 2L, 5L);
    }

    @Test
    void the_later_epoch_counts_from_its_first_completion_not_from_its_first_invocation() {
        Event slow = scenario.invoke(new SetAdd(2));
        scenario.ok(new SetAdd(1), primary("n1", 1));
        scenario.ok(slow, primary("n2", 2));

        order().isValid();
    }

    @Test
    void unacknowledged_operations_are_not_violations() {
        scenario.ok(new SetAdd(2), primary("n2", 2)).info(new SetAdd(3)).fail(new SetAdd(4));
        scenario.ok(EMPTY, primary("n1", 1));
        scenario.ok(new Probe("n1", Optional.of(false)), primary("n1", 1));

        order().isValid();
    }

    @Test
    void the_epoch_checks_are_inconclusive_without_acknowledgements_or_stamps() {
        order().isUnknown("nothing was acknowledged");
        holders().isUnknown("nothing was acknowledged");
    }

    @Test
    void two_primaries_in_one_epoch_are_detected() {
        scenario.ok(new SetAdd(1), primary("n1", 4)).ok(new SetAdd(2), primary("n2", 4));

        holders().isInvalid("epoch 4 is held by both n1 and n2", 1L, 3L);
        order().isValid();
    }

    @Test
    void a_node_that_returns_to_an_earlier_epoch_is_detected_even_if_it_only_reads() {
        scenario.ok(new SetAdd(1), primary("n1", 2)).ok(EMPTY, primary("n1", 1));

        holders().isInvalid("n1 went back from epoch 2 to 1", 1L, 3L);
    }

    @Test
    void answers_that_overlap_have_no_order() {
        Event slow = scenario.invoke(EMPTY);
        scenario.ok(new SetAdd(1), primary("n1", 2));
        scenario.ok(slow, primary("n1", 1));

        holders().isValid();
    }

    @Test
    void a_standby_that_acknowledges_a_write_is_detected() {
        scenario.ok(new SetAdd(1), standby("n2", 1));

        holders().isInvalid("n2 acknowledged a write while in recovery", 1L);
    }

    @Test
    void a_standby_shares_the_epoch_of_its_primary() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).ok(EMPTY, standby("n2", 1)).ok(new SetAdd(2), primary("n2", 2));

        holders().isValid();
    }
}

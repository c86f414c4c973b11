package io.quorate.chaos.check;

import static io.quorate.chaos.history.HistoryBuilder.primary;
import static io.quorate.chaos.history.HistoryBuilder.standby;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.HistoryBuilder;
import io.quorate.chaos.history.Operation.Balances;
import io.quorate.chaos.history.Operation.Count;
import io.quorate.chaos.history.Operation.Increment;
import io.quorate.chaos.history.Operation.Transfer;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AmountCheckersTest {
    private final HistoryBuilder scenario = new HistoryBuilder();

    private CheckResultAssert bank(boolean allowsNegative) {
        return CheckResultAssert.by(new BankChecker(Set.of(0, 1), 20, allowsNegative), scenario);
    }

    private CheckResultAssert counter() {
        return CheckResultAssert.by(new CounterChecker(), scenario);
    }

    private static Balances balances(Map<Integer, Long> byAccount) {
        return new Balances(Optional.of(byAccount));
    }

    private static Count count(long value) {
        return new Count(Optional.of(value));
    }

    @Test
    void a_constant_sum_is_valid_on_every_node() {
        scenario.ok(new Transfer(0, 1, 5), primary("n1", 1)).ok(balances(Map.of(0, 5L, 1, 15L)), primary("n1", 1));
        scenario.ok(balances(Map.of(0, 10L, 1, 10L)), standby("n2", 1));

        bank(false).isValid();
    }

    @Test
    void a_partial_transfer_is_detected_on_a_standby_too() {
        scenario.ok(new Transfer(0, 1, 5), primary("n1", 1)).ok(balances(Map.of(0, 5L, 1, 10L)), standby("n2", 1));

        bank(false).isInvalid("add up to 15, not 20", 3L);
    }

    @Test
    void a_missing_account_is_detected_even_if_the_sum_is_right() {
        scenario.ok(new Transfer(0, 1, 10), primary("n1", 1)).ok(balances(Map.of(1, 20L)), primary("n1", 1));

        bank(false).isInvalid("the accounts are [1]", 3L);
    }

    @Test
    void an_overdrawn_account_is_detected_if_overdrafts_are_forbidden() {
        scenario.ok(new Transfer(0, 1, 15), primary("n1", 1)).ok(balances(Map.of(0, -5L, 1, 25L)), primary("n1", 1));

        bank(true).isValid();
        bank(false).isInvalid("overdrawn", 3L);
    }

    @Test
    void a_bank_without_reads_or_transfers_is_inconclusive() {
        bank(false).isUnknown("no client read the balances; no transfer was acknowledged");
    }

    @Test
    void a_lost_increment_is_detected() {
        scenario.ok(new Increment(1), primary("n1", 1)).ok(new Increment(2), primary("n1", 1));
        scenario.ok(count(2), primary("n2", 2));

        counter().isInvalid("the counter is 2, below the 3 acknowledged before", 5L);
    }

    @Test
    void an_increment_that_counts_twice_is_detected() {
        scenario.ok(new Increment(1), primary("n1", 1)).fail(new Increment(5)).ok(count(2), primary("n1", 1));

        counter().isInvalid("the counter is 2, above the 1 requested so far", 5L);
    }

    @Test
    void increments_of_unknown_outcome_and_those_under_way_may_count_or_not() {
        scenario.ok(new Increment(1), primary("n1", 1)).info(new Increment(10));
        Event slow = scenario.invoke(new Increment(100));
        scenario.ok(count(1), primary("n1", 1)).ok(count(111), primary("n1", 1));
        scenario.ok(slow, primary("n1", 1));

        counter().isValid();
    }

    @Test
    void an_increment_that_begins_and_ends_during_a_read_may_count_or_not() {
        scenario.ok(new Increment(1), primary("n1", 1));
        Event without = scenario.invoke(count(1));
        Event with = scenario.invoke(count(3));
        scenario.ok(new Increment(2), primary("n1", 1));
        scenario.ok(without, count(1), primary("n1", 1));
        scenario.ok(with, count(3), primary("n1", 1));

        counter().isValid();
    }

    @Test
    void a_standby_may_lag_but_not_run_ahead() {
        scenario.ok(new Increment(1), primary("n1", 1))
                .ok(count(1), primary("n1", 1))
                .ok(count(0), standby("n2", 1));
        counter().isValid();

        scenario.ok(count(2), standby("n2", 1));
        counter().isInvalid("above the 1", 7L);
    }

    @Test
    void a_counter_without_primary_reads_or_increments_is_inconclusive() {
        counter().isUnknown("no increment was acknowledged; no read was answered by the newest primary");
    }
}

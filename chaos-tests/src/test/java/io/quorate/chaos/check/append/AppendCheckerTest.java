package io.quorate.chaos.check.append;

import static io.quorate.chaos.history.HistoryBuilder.primary;
import static io.quorate.chaos.history.HistoryBuilder.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.CheckResult;
import io.quorate.chaos.check.CheckResultAssert;
import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Isolation;
import io.quorate.chaos.history.Stamp;
import org.junit.jupiter.api.Test;

class AppendCheckerTest {
    private static final Stamp REPEATABLE_READ = new Stamp("n1", true, 1, 1, "0/3000148", Isolation.REPEATABLE_READ);

    private final AppendScenario scenario = new AppendScenario();

    private CheckResultAssert check() {
        return CheckResultAssert.by(new AppendChecker(), scenario.builder());
    }

    private CheckResult raw() {
        return new AppendChecker().check(scenario.builder().history());
    }

    @Test
    void sequential_transactions_are_valid() {
        scenario.ok("append 1 1", "read 1 [1]")
                .ok("read 1 [1]", "append 1 2", "append 1 3")
                .ok("read 1 [1 2 3]", "read 2 []");

        check().isValid();
    }

    @Test
    void a_transaction_that_does_not_see_its_own_append_is_detected() {
        scenario.ok("append 1 1").ok("append 1 2", "read 1 [1]").ok("read 1 [1 2]");

        check().isInvalid("internal: list 1", 3L);
    }

    @Test
    void a_non_repeatable_read_is_detected() {
        scenario.concurrently("append 1 1", "read 1 [], read 1 [1]").ok("read 1 [1]");

        check().isInvalid("internal: list 1", 3L);
    }

    @Test
    void a_duplicate_element_is_detected() {
        scenario.ok("append 1 1").ok("read 1 [1 1]");

        check().isInvalid("duplicate-element: 1 of list 1", 3L);
    }

    @Test
    void an_element_that_was_never_appended_is_detected() {
        scenario.ok("append 1 1").ok("read 1 [1 9]");

        check().isInvalid("unwritten-element: read 9 of list 1", 3L);
    }

    @Test
    void a_read_of_an_aborted_append_is_detected() {
        scenario.ok("append 1 1").fail("append 1 2").ok("read 1 [1 2]");

        check().isInvalid("G1a: read 2 of list 1", 3L, 5L);
    }

    @Test
    void an_intermediate_read_is_detected() {
        scenario.concurrently("append 1 1, append 1 2", "read 1 [1]").ok("read 1 [1 2]");

        assertThat(raw().offences())
                .first()
                .satisfies(offence -> assertThat(offence.what()).startsWith("G1b: read 1 of list 1"));
    }

    @Test
    void a_transaction_may_read_between_its_own_appends() {
        scenario.ok("append 1 1", "read 1 [1]", "append 1 2", "read 1 [1 2]").ok("read 1 [1 2]");

        check().isValid();
    }

    @Test
    void two_reads_with_incompatible_orders_are_detected() {
        scenario.concurrently("append 1 1", "append 1 2").concurrently("read 1 [1 2]", "read 1 [2 1]");

        check().isInvalid("incompatible-order: list 1 was read as [2, 1] and as [1, 2]", 7L, 6L);
    }

    @Test
    void two_that_read_the_same_version_and_append_to_it_have_lost_an_update() {
        scenario.concurrently("read 1 [], append 1 1", "read 1 [], append 1 2").ok("read 1 [1 2]");

        CheckResult result = raw();
        assertThat(result.offences().get(0).what()).startsWith("lost-update: 2 transactions read the same version");
        assertThat(result.offences().get(1).what()).startsWith("G-single");
    }

    @Test
    void a_write_cycle_is_detected() {
        scenario.concurrently("append 1 1, append 2 1", "append 1 2, append 2 2")
                .ok("read 1 [1 2]", "read 2 [2 1]");

        check().isInvalid("G0: T2 appended 1 of list 2 after 2 of T1; T1 appended 2 of list 1 after 1 of T2", 3L, 2L);
    }

    @Test
    void two_transactions_that_read_each_others_appends_are_detected() {
        scenario.concurrently("append 1 1, read 2 [1]", "append 2 1, read 1 [1]")
                .ok("read 1 [1]", "read 2 [1]");

        check().isInvalid(
                        "G1c: T1 appended 1 of list 2, which T2 read; T2 appended 1 of list 1, which T1 read", 3L, 2L);
    }

    @Test
    void a_partially_visible_transaction_is_detected() {
        scenario.concurrently("append 1 1, append 2 1", "read 1 [1], read 2 []").ok("read 1 [1]", "read 2 [1]");

        check().isInvalid(
                        "G-single: T1 read list 2 without 1, which T2 appended; T2 appended 1 of list 1, which T1 read",
                        3L,
                        2L);
    }

    @Test
    void write_skew_is_detected_under_serializable_isolation() {
        scenario.concurrently("read 1 [], append 2 1", "read 2 [], append 1 1").ok("read 1 [1]", "read 2 [1]");

        check().isInvalid(
                        "G2-item: T1 read list 2 without 1, which T2 appended; T2 read list 1 without 1, which T1",
                        3L,
                        2L);
    }

    @Test
    void repeatable_read_allows_write_skew_but_not_a_partially_visible_transaction() {
        Event serializable = scenario.begin("read 1 []", "append 2 1");
        Event snapshot = scenario.begin("read 2 []", "append 1 1");
        scenario.end(serializable, AppendScenario.N1, "read 1 []", "append 2 1");
        scenario.end(snapshot, REPEATABLE_READ, "read 2 []", "append 1 1");
        scenario.ok("read 1 [1]", "read 2 [1]");
        check().isValid();

        Event half = scenario.begin("read 3 []", "read 4 [1]");
        scenario.ok("append 3 1", "append 4 1");
        scenario.end(half, REPEATABLE_READ, "read 3 []", "read 4 [1]");
        scenario.ok("read 3 [1]", "read 4 [1]");
        check().isInvalid("G-single: T1 read list 3 without 1, which T2 appended", 9L, 8L);
    }

    @Test
    void a_stale_snapshot_on_a_primary_is_detected_at_any_isolation_level() {
        scenario.ok("append 1 1").ok(REPEATABLE_READ, "read 1 []").ok("read 1 [1]");

        check().isInvalid("G-single-realtime: T1 read list 1 without 1", 3L, 1L);
    }

    @Test
    void a_stale_read_violates_real_time_order() {
        scenario.ok("append 1 1").ok("read 1 []").ok("read 1 [1]");

        check().isInvalid(
                        "G-single-realtime: T1 read list 1 without 1, which T2 appended; T2 had ended when T1 began",
                        3L,
                        1L);
    }

    @Test
    void a_read_that_overlaps_with_the_append_may_miss_it() {
        scenario.concurrently("append 1 1", "read 1 []").ok("read 1 [1]");

        check().isValid();
    }

    @Test
    void an_acknowledged_append_that_no_read_contains_is_detected_by_the_last_read() {
        scenario.ok("append 1 1").ok("append 1 2").ok("read 1 [1]");

        check().isInvalid("G-single-realtime: T1 read list 1 without 2", 5L, 3L);
    }

    @Test
    void an_acknowledged_append_to_a_list_that_remains_empty_is_detected() {
        scenario.ok("append 1 1").ok("read 1 []");

        check().isInvalid("G-single-realtime: T1 read list 1 without 1", 3L, 1L);
    }

    @Test
    void appends_that_contradict_real_time_order_are_detected() {
        scenario.ok("append 1 1").ok("append 1 2").ok("read 1 [2 1]");

        check().isInvalid("G0-realtime: T2 appended 1 of list 1 after 2 of T1; T2 had ended when T1 began", 3L, 1L);
    }

    @Test
    void a_lost_append_is_detected_through_a_later_append_even_if_all_readers_began_earlier() {
        Event reader = scenario.begin("read 1 [2]");
        scenario.ok("append 1 1").ok("append 1 2");
        scenario.end(reader, AppendScenario.N1, "read 1 [2]");

        check().isInvalid("G0-realtime: T2 appended 1 of list 1 after 2 of T1; T2 had ended when T1 began", 4L, 2L);
    }

    @Test
    void a_read_of_an_append_that_began_later_is_detected() {
        scenario.ok("append 1 1");
        Event reader = scenario.begin("read 2 [1]");
        scenario.end(reader, AppendScenario.N1, "read 2 [1]");
        scenario.ok("append 2 1").ok("read 1 [1]", "read 2 [1]");

        assertThat(raw().offences())
                .extracting(offence -> offence.what().substring(0, 12))
                .containsExactly("unwritten-el", "G1c-realtime");
    }

    @Test
    void real_time_order_is_transitive() {
        scenario.ok("append 1 1");
        for (int i = 0; i < 50; i++) {
            scenario.ok("append 2 " + i);
        }
        scenario.ok("read 1 []").ok("read 1 [1]");
        CheckResult result = raw();

        assertThat(result.offences())
                .first()
                .satisfies(
                        offence -> assertThat(offence.what())
                                .isEqualTo(
                                        "G-single-realtime: T1 read list 1 without 1, which T2 appended; T2 had ended when T1 began"));
    }

    @Test
    void an_append_of_unknown_outcome_may_be_there_or_not() {
        scenario.ok("append 1 1").info("append 1 2").info("append 1 3").ok("read 1 [1 3]");

        assertThat(check().isValid().figures()).containsEntry("in-effect", 3L);
    }

    @Test
    void an_append_of_unknown_outcome_may_still_take_effect_later() {
        scenario.ok("append 1 1").info("append 1 2").ok("read 1 [1]").ok("read 1 [1 2]");

        check().isValid();
    }

    @Test
    void an_append_of_unknown_outcome_that_was_read_has_happened_with_all_the_rest_of_its_transaction() {
        scenario.ok("append 1 1").info("append 1 2", "append 2 1").ok("read 1 [1 2]", "read 2 []");

        check().isInvalid("G-single: T1 read list 2 without", 5L, 3L);
    }

    @Test
    void an_unacknowledged_append_that_was_read_may_be_lost_in_a_failover() {
        scenario.ok("append 1 1").info("append 1 2").ok("read 1 [1 2]");
        scenario.ok(primary("n2", 2), "read 1 [1]", "append 1 3").ok(primary("n2", 2), "read 1 [1 3]");

        assertThat(check().isValid().figures()).containsEntry("seen-and-lost", 1L);
    }

    @Test
    void an_unacknowledged_append_may_be_lost_in_a_failover_without_a_later_append() {
        scenario.ok("append 1 1").info("append 1 2").ok("read 1 [1 2]").ok(primary("n2", 2), "read 1 [1]");

        assertThat(check().isValid().figures()).containsEntry("seen-and-lost", 1L);
    }

    @Test
    void an_append_lost_within_the_same_epoch_is_detected() {
        scenario.ok("append 1 1").info("append 1 2").ok("read 1 [1 2]").ok("read 1 [1]");

        check().isInvalid("G-single-realtime: T1 read list 1 without 2", 7L, 3L, 5L);
    }

    @Test
    void the_loss_of_an_append_that_an_acknowledged_writer_had_read_is_detected() {
        scenario.ok("append 1 1").info("append 1 2").ok("read 1 [1 2]", "append 2 1");
        scenario.ok(primary("n2", 2), "read 1 [1]", "read 2 [1]");

        assertThat(raw().verdict()).isEqualTo(Verdict.INVALID);
    }

    @Test
    void a_longer_list_without_an_append_that_an_acknowledged_writer_had_read_is_detected() {
        scenario.ok("append 1 1").info("append 1 2").ok("read 1 [1 2]", "append 2 1");
        scenario.ok(primary("n2", 2), "append 1 3", "append 1 4");
        scenario.ok(primary("n2", 2), "read 1 [1 3 4]", "read 2 [1]", "append 2 2");

        check().isInvalid("incompatible-order: list 1 was read as [1, 3, 4] and as [1, 2]", 9L, 5L);
    }

    @Test
    void an_append_that_is_lost_and_reappears_at_another_position_is_detected() {
        scenario.ok("append 1 1").info("append 1 2").ok("read 1 [1 2]");
        scenario.ok(primary("n2", 2), "read 1 [1]", "append 1 3");
        scenario.ok(primary("n2", 2), "read 1 [1 3 2]", "append 2 1").ok(primary("n2", 2), "read 2 [1]");

        assertThat(raw().offences())
                .first()
                .satisfies(offence -> assertThat(offence.what())
                        .isEqualTo("incompatible-order: list 1 was read as [1, 3, 2] and as [1, 2]"));
    }

    @Test
    void an_append_that_only_one_of_two_concurrent_readers_saw_is_not_lost() {
        scenario.ok("append 1 1").info("append 1 2");
        Event early = scenario.begin("read 1 [1]");
        scenario.ok("read 1 [1 2]");
        scenario.end(early, primary("n2", 2), "read 1 [1]");

        assertThat(raw().figures()).containsEntry("seen-and-lost", 0L);
    }

    @Test
    void an_acknowledged_append_that_was_read_and_lost_in_a_failover_is_detected() {
        scenario.ok("append 1 1").ok("append 1 2").ok("read 1 [1 2]").ok(primary("n2", 2), "read 1 [1]");

        assertThat(raw().verdict()).isEqualTo(Verdict.INVALID);
        assertThat(raw().figures()).containsEntry("seen-and-lost", 0L);
    }

    @Test
    void a_standby_may_lag() {
        scenario.ok("append 1 1").ok("append 2 1").ok(standby("n2", 1), "read 1 [1]", "read 2 []");
        scenario.ok("read 1 [1]", "read 2 [1]");

        assertThat(check().isValid().figures()).containsEntry("reads-of-standbys", 1L);
    }

    @Test
    void a_partially_visible_transaction_is_detected_on_a_standby_too() {
        scenario.ok("append 1 1", "append 2 1").ok(standby("n2", 1), "read 1 [1]", "read 2 []");
        scenario.ok("read 1 [1]", "read 2 [1]");

        check().isInvalid(
                        "G-single: T1 read list 2 without 1, which T2 appended; T2 appended 1 of list 1, which T1 read",
                        3L,
                        1L);
    }

    @Test
    void a_standby_that_shows_a_later_commit_without_an_earlier_one_is_detected() {
        scenario.ok("append 1 1").ok("append 2 1").ok(standby("n2", 1), "read 1 []", "read 2 [1]");
        scenario.ok("read 1 [1]", "read 2 [1]");

        check().isInvalid(
                        "G-single-realtime: T1 read list 1 without 1, which T2 appended; T2 had ended when T3 began; "
                                + "T3 appended 1 of list 2, which T1 read",
                        5L,
                        1L,
                        3L);
    }

    /**
     * One transaction withdraws from list 1 because it read list 2 as empty, although another has deposited to list 2
     * by then. The two are serializable together, and so is either one with the reader.
     */
    @Test
    void an_order_of_snapshots_that_no_serial_order_explains_is_allowed_on_a_standby_and_nowhere_else() {
        Event withdrawal = scenario.begin("read 1 []", "read 2 []", "append 1 1");
        scenario.ok("append 2 1").ok(standby("n2", 1), "read 1 []", "read 2 [1]");
        scenario.end(withdrawal, AppendScenario.N1, "read 1 []", "read 2 []", "append 1 1");
        scenario.ok("read 1 [1]", "read 2 [1]");
        check().isValid();

        Event other = scenario.begin("read 3 []", "read 4 []", "append 3 1");
        scenario.ok("append 4 1").ok("read 3 []", "read 4 [1]");
        scenario.end(other, AppendScenario.N1, "read 3 []", "read 4 []", "append 3 1");
        scenario.ok("read 3 [1]", "read 4 [1]");
        assertThat(raw().offences())
                .singleElement()
                .satisfies(offence -> assertThat(offence.what()).startsWith("G2-item"));
    }

    @Test
    void a_standby_may_show_two_commits_in_another_order_than_its_primary() {
        Event one = scenario.begin("append 1 1");
        Event other = scenario.begin("append 2 1");
        scenario.ok("read 1 [1]", "read 2 []").ok(standby("n2", 1), "read 1 []", "read 2 [1]");
        scenario.end(one, AppendScenario.N1, "append 1 1");
        scenario.end(other, AppendScenario.N1, "append 2 1");
        scenario.ok("read 1 [1]", "read 2 [1]");

        check().isValid();
    }

    @Test
    void a_standby_may_show_what_its_primary_does_not_show_yet() {
        Event waiting = scenario.begin("append 1 1");
        scenario.ok(standby("n2", 1), "read 1 [1]").ok("read 1 []");
        scenario.end(waiting, AppendScenario.N1, "append 1 1");
        scenario.ok("read 1 [1]");

        check().isValid();
    }

    @Test
    void a_superseded_primary_may_show_what_it_had_and_is_counted() {
        scenario.ok("append 1 1").ok(primary("n2", 2), "append 1 2").ok(primary("n1", 1), "read 1 [1]");
        scenario.ok(primary("n2", 2), "read 1 [1 2]");

        check().isValid();
        assertThat(raw().figures()).containsEntry("reads-of-superseded-primaries", 1L);
    }

    @Test
    void a_superseded_primary_that_acknowledges_an_append_after_a_stale_read_is_detected() {
        scenario.ok("append 1 1").ok(primary("n2", 2), "append 1 2").ok(primary("n1", 1), "read 1 [1]", "append 2 1");
        scenario.ok(primary("n2", 2), "read 1 [1 2]", "read 2 [1]");

        assertThat(raw().verdict()).isEqualTo(Verdict.INVALID);
    }

    @Test
    void a_standby_that_shows_a_different_order_is_detected() {
        scenario.concurrently("append 1 1", "append 1 2").ok("read 1 [1 2]").ok(standby("n2", 1), "read 1 [2]");

        check().isInvalid("incompatible-order: list 1 was read as [1, 2] and as [2]", 5L, 7L);
    }

    @Test
    void a_list_without_a_final_read_is_inconclusive() {
        scenario.ok("append 1 1").ok("read 1 [1]").ok("append 1 2");
        check().isUnknown("1 lists were not read after their last acknowledged append");

        scenario.ok(standby("n2", 1), "read 1 [1 2]");
        check().isUnknown("1 lists were not read");
    }

    @Test
    void the_check_is_inconclusive_without_an_acknowledged_append() {
        scenario.info("append 1 1").ok("read 1 [1]");

        check().isUnknown("no append was acknowledged");
    }

    @Test
    void a_workload_that_appends_an_element_twice_proves_nothing() {
        scenario.ok("append 1 1").fail("append 1 1").ok("read 1 []");

        assertThat(raw().verdict()).isNotEqualTo(Verdict.VALID);
    }
}

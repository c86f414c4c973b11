package io.quorate.chaos.check;

import static io.quorate.chaos.history.HistoryBuilder.primary;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Fault;
import io.quorate.chaos.history.HistoryBuilder;
import io.quorate.chaos.history.Operation.SetAdd;
import io.quorate.chaos.history.Operation.SetRead;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FaultCheckersTest {
    private static final Fault CUT =
            new Fault(1, "cut primary", Fault.Stage.INJECT, true, List.of("n1"), Optional.empty());
    private static final Fault SPLIT = new Fault(2, "split", Fault.Stage.INJECT, false, List.of(), Optional.empty());

    private final HistoryBuilder scenario = new HistoryBuilder();
    private long nextElement;

    /** Adds a write that is acknowledged at the given time and was invoked 1 ms earlier. */
    private void acknowledged(long milliseconds) {
        scenario.at(milliseconds - 1).ok(new SetAdd(nextElement++), primary("n1", 1));
    }

    private static TimeInterval interval(long from, long until) {
        return new TimeInterval(from * 1_000_000, until * 1_000_000);
    }

    private CheckResultAssert liveness(TimeInterval... calm) {
        return CheckResultAssert.by(new LivenessChecker(List.of(calm), Duration.ofMillis(100)), scenario);
    }

    private CheckResultAssert recovery() {
        return CheckResultAssert.by(new RecoveryTimeChecker(Duration.ofMillis(500)), scenario);
    }

    private CheckResultAssert evidence() {
        return CheckResultAssert.by(new EvidenceChecker(), scenario);
    }

    @Test
    void acknowledgements_that_are_never_further_apart_than_the_limit_are_valid() {
        acknowledged(50);
        acknowledged(150);
        acknowledged(250);

        assertThat(liveness(interval(0, 300)).isValid().figures()).containsEntry("longest-gap-ms", 100L);
    }

    @Test
    void a_gap_between_two_acknowledgements_is_detected_if_a_client_tried_to_write() {
        acknowledged(50);
        Event slow = scenario.at(60).invoke(new SetAdd(99));
        scenario.at(161).ok(slow, primary("n1", 1));

        liveness(interval(0, 200)).isInvalid("nothing was acknowledged between PT0.05S and PT0.161S", 1L, 3L);
    }

    @Test
    void a_gap_at_the_start_or_end_of_an_interval_is_detected_too() {
        scenario.at(1).invoke(new SetAdd(98));
        acknowledged(150);
        liveness(interval(0, 200)).isInvalid("between PT0S and PT0.15S", 2L);
        liveness(interval(149, 260)).isInvalid("between PT0.15S and PT0.26S", 2L);
    }

    @Test
    void a_gap_without_write_attempts_is_inconclusive() {
        acknowledged(50);
        scenario.at(100).ok(SetRead.whole(false, Optional.of(List.of())), primary("n1", 1));
        acknowledged(300);

        liveness(interval(0, 290)).isUnknown("no write was attempted");
    }

    @Test
    void liveness_is_inconclusive_without_a_fault_free_interval_as_long_as_the_limit() {
        acknowledged(50);

        liveness().isUnknown("no fault-free period");
        liveness(interval(0, 99)).isUnknown("no fault-free period");
    }

    @Test
    void fault_free_intervals_exclude_faults_and_their_grace_periods() {
        scenario.at(100).nemesis(CUT).at(199).nemesis(CUT.healed());
        scenario.at(300).nemesis(SPLIT);
        acknowledged(900);

        assertThat(TimeInterval.faultFree(scenario.history(), Duration.ofMillis(50)))
                .containsExactly(interval(0, 100), interval(250, 300));
    }

    @Test
    void overlapping_faults_have_no_fault_free_interval_between_them() {
        scenario.at(100).nemesis(CUT).at(150).nemesis(SPLIT).at(199).nemesis(SPLIT.healed());
        scenario.at(399).nemesis(CUT.healed());
        acknowledged(900);

        assertThat(TimeInterval.faultFree(scenario.history(), Duration.ZERO))
                .containsExactly(interval(0, 100), interval(400, 900));
    }

    @Test
    void every_fault_needs_evidence_of_its_injection_or_of_its_healing() {
        scenario.nemesis(CUT).nemesis(CUT.healed().withEvidence("31 packets dropped"));
        scenario.nemesis(SPLIT.withEvidence("rules in place")).nemesis(SPLIT.healed());
        evidence().isValid();

        Fault third = new Fault(3, "freeze", Fault.Stage.INJECT, true, List.of("n2"), Optional.of(" "));
        scenario.nemesis(third).nemesis(third.healed());
        evidence().isUnknown("no evidence that fault 3 (freeze) took effect");
    }

    @Test
    void the_fault_checks_are_inconclusive_without_a_fault() {
        evidence().isUnknown("there was no fault");
        recovery().isUnknown("there was no fault");
    }

    @Test
    void the_gap_of_a_fault_begins_with_the_last_acknowledgement_before_it() {
        acknowledged(90);
        scenario.at(100).nemesis(CUT);
        acknowledged(400);
        scenario.at(499).nemesis(CUT.healed());
        acknowledged(520);

        assertThat(recovery().isValid().figures())
                .containsEntry("fault-1-cut-primary-gap-ms", 310L)
                .containsEntry("fault-1-cut-primary-after-heal-ms", 20L);
    }

    @Test
    void the_gap_is_the_longest_and_may_begin_after_the_injection() {
        acknowledged(90);
        scenario.at(100).nemesis(CUT);
        acknowledged(110);
        acknowledged(700);

        recovery().isInvalid("fault-1-cut-primary kept clients from writing for PT0.59S");
    }

    @Test
    void a_later_fault_is_not_blamed_for_an_earlier_gap_nor_an_earlier_one_for_a_later() {
        scenario.at(100).nemesis(CUT);
        acknowledged(200);
        acknowledged(450);
        scenario.at(499).nemesis(new Fault(2, "freeze", Fault.Stage.INJECT, true, List.of(), Optional.empty()));
        acknowledged(510);
        acknowledged(800);

        assertThat(recovery().isValid().figures())
                .containsEntry("fault-1-cut-primary-gap-ms", 250L)
                .containsEntry("fault-2-freeze-gap-ms", 290L);
    }

    @Test
    void the_time_from_the_last_acknowledgement_to_the_last_attempt_is_a_gap() {
        scenario.at(100).nemesis(CUT);
        acknowledged(110);
        scenario.at(900).info(new SetAdd(99));

        recovery().isInvalid("kept clients from writing for PT0.79S");
    }

    @Test
    void a_fault_after_which_nothing_is_acknowledged_is_detected() {
        acknowledged(90);
        scenario.at(100).nemesis(CUT);

        recovery().isInvalid("no write was acknowledged after fault-1-cut-primary");
    }

    @Test
    void recovery_from_a_fault_that_leaves_no_majority_is_measured_from_its_healing() {
        acknowledged(90);
        scenario.at(100).nemesis(SPLIT).at(4_999).nemesis(SPLIT.healed());
        acknowledged(5_400);
        recovery().isValid();

        scenario.at(6_000).nemesis(new Fault(3, "split", Fault.Stage.INJECT, false, List.of(), Optional.empty()));
        scenario.at(6_999).nemesis(new Fault(3, "split", Fault.Stage.HEAL, false, List.of(), Optional.empty()));
        acknowledged(7_600);
        recovery().isInvalid("fault-3-split kept clients from writing for PT0.6S");
    }

    @Test
    void a_failed_expectation_makes_the_run_invalid() {
        CheckResultAssert.by(new ObjectionChecker(List.of()), scenario).isValid();
        CheckResultAssert.by(new ObjectionChecker(List.of("the status did not report the cause")), scenario)
                .isInvalid("the status did not report the cause");
    }
}

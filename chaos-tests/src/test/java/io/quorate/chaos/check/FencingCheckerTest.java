package io.quorate.chaos.check;

import static io.quorate.chaos.history.HistoryBuilder.primary;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Fault;
import io.quorate.chaos.history.HistoryBuilder;
import io.quorate.chaos.history.Operation.LocalCommit;
import io.quorate.chaos.history.Operation.SetAdd;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FencingCheckerTest {
    private static final LocalCommit ON_OLD = new LocalCommit("n1");
    private static final LocalCommit ON_NEW = new LocalCommit("n2");
    private static final String FROZEN = "the host is frozen";
    private static final Duration LEASE = Duration.ofSeconds(6);

    private final HistoryBuilder scenario = new HistoryBuilder();

    private CheckResultAssert check(Duration allowedOverlap) {
        return CheckResultAssert.by(new FencingChecker(allowedOverlap, Set.of(FROZEN)), scenario);
    }

    @Test
    void a_local_commit_after_the_first_acknowledged_write_of_the_successor_is_detected() {
        scenario.ok(new SetAdd(1), primary("n2", 2)).ok(new SetAdd(2), primary("n2", 2));
        scenario.at(16_002).ok(ON_OLD, primary("n1", 1));

        check(Duration.ZERO)
                .isInvalid(
                        "n1 committed in epoch 1 a transaction that was sent 16000 ms after the first commit of n2",
                        1L,
                        5L);
    }

    @Test
    void a_local_commit_of_the_successor_counts_as_its_first_commit() {
        scenario.ok(ON_NEW, primary("n2", 3)).ok(ON_OLD, primary("n1", 1));

        check(Duration.ZERO).isInvalid("n2 in epoch 3", 1L, 3L);
    }

    @Test
    void a_commit_whose_answer_was_merely_delayed_is_not_late() {
        Event old = scenario.invoke(ON_OLD);
        scenario.ok(ON_NEW, primary("n2", 2));
        scenario.ok(old, primary("n1", 1));

        check(Duration.ZERO).isValid();
    }

    @Test
    void attempts_on_the_old_primary_that_fail_or_have_no_known_outcome_prove_nothing() {
        scenario.ok(ON_OLD, primary("n1", 1)).ok(ON_NEW, primary("n2", 2));
        scenario.fail(ON_OLD).info(ON_OLD);

        assertThat(check(Duration.ZERO).isValid().figures()).containsEntry("local-commits", 2L);
    }

    @Test
    void a_node_that_becomes_primary_again_may_commit() {
        scenario.ok(ON_OLD, primary("n1", 1)).ok(ON_NEW, primary("n2", 2)).ok(ON_OLD, primary("n1", 3));

        check(Duration.ZERO).isValid();
    }

    @Test
    void a_run_without_a_successful_local_commit_has_no_verdict() {
        scenario.ok(new SetAdd(1), primary("n1", 1)).fail(ON_OLD);

        check(Duration.ZERO).isUnknown("synchronous_commit=local");
    }

    @Test
    void
            with_eager_failover_the_old_primary_may_commit_for_one_lease_duration_after_the_first_commit_of_its_successor() {
        scenario.ok(ON_NEW, primary("n2", 2));
        scenario.at(5_000).ok(ON_OLD, primary("n1", 1));
        assertThat(check(LEASE).isValid().figures()).containsEntry("allowed-late-commits", 1L);

        scenario.at(6_000).ok(ON_NEW, primary("n2", 2));
        scenario.at(6_100).ok(ON_OLD, primary("n1", 1));
        check(LEASE).isInvalid("n1 committed", 1L, 7L);
    }

    @Test
    void a_frozen_host_may_commit_just_after_it_resumes_but_not_later() {
        failoverDuring(FROZEN, "n1");
        scenario.at(12_100).ok(ON_OLD, primary("n1", 1));
        check(Duration.ZERO).isValid();

        scenario.at(12_100 + FencingChecker.AFTER_RESUMING.toMillis()).ok(ON_OLD, primary("n1", 1));
        check(Duration.ZERO).isInvalid("n1 committed", 3L, 9L);
    }

    @Test
    void the_freeze_of_another_host_is_no_excuse() {
        failoverDuring(FROZEN, "n3");
        scenario.ok(ON_OLD, primary("n1", 1));

        check(Duration.ZERO).isInvalid("n1 committed", 3L, 7L);
    }

    @Test
    void overload_is_no_excuse() {
        failoverDuring("the primary is overloaded", "n1");
        scenario.ok(ON_OLD, primary("n1", 1));

        check(Duration.ZERO).isInvalid("n1 committed", 3L, 7L);
    }

    @Test
    void a_local_commit_is_not_an_acknowledgement_for_the_other_checkers() {
        scenario.ok(new SetAdd(1), primary("n2", 2)).ok(ON_OLD, primary("n1", 1));

        assertThat(CheckResultAssert.by(new EpochOrderChecker(), scenario)
                        .isValid()
                        .figures())
                .containsEntry("acknowledged", 1L);
    }

    private void failoverDuring(String name, String target) {
        Fault fault = new Fault(0, name, Fault.Stage.INJECT, true, List.of(target), Optional.empty());
        scenario.nemesis(fault).at(7_000).ok(ON_NEW, primary("n2", 2));
        scenario.at(12_000).nemesis(fault.healed());
    }
}

package io.quorate.client;

import static io.quorate.client.RecoveryPlans.reply;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.proto.v1.PlanRecoveryReply;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RecoveryChoiceTest {
    private static Outcome<PlanRecoveryReply> choice(PlanRecoveryReply.Builder n2, PlanRecoveryReply.Builder n4) {
        return RecoveryChoice.of(new TreeMap<>(Map.of("n2", n2.build(), "n4", n4.build())));
    }

    private static PlanRecoveryReply.Builder plan(long logIndex) {
        return reply(logIndex, "n2", "n4");
    }

    private static void assertRefused(Outcome<PlanRecoveryReply> outcome, String reason) {
        assertThat(outcome)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.reason()).contains(reason));
    }

    @Test
    void the_log_that_goes_furthest_is_chosen_by_its_term_before_its_index() {
        assertThat(choice(plan(10), plan(11))).isEqualTo(new Outcome.Done<>(plan(11).build()));
        assertThat(choice(plan(10).setLogTerm(5), plan(11)))
                .isEqualTo(new Outcome.Done<>(plan(10).setLogTerm(5).build()));
    }

    @Test
    void an_order_that_a_survivor_already_accepted_is_used_for_all() {
        PlanRecoveryReply.Builder taken = plan(11).setOrder("before").setAlreadyTaken(true);

        assertThat(choice(plan(11), taken)).isEqualTo(new Outcome.Done<>(taken.build()));
        assertThat(choice(taken, taken)).isEqualTo(new Outcome.Done<>(taken.build()));
    }

    @Test
    void an_accepted_order_that_is_outdated_or_conflicting_is_refused() {
        assertRefused(
                choice(plan(11).setAlreadyTaken(true), plan(12)),
                "n2 has already accepted a recovery order that is based on an older Raft log than that of n4");
        assertRefused(
                choice(plan(11).setAlreadyTaken(true), plan(11).setOrder("x").setAlreadyTaken(true)),
                "n2 and n4 have already accepted different recovery orders");
    }

    @Test
    void survivors_that_disagree_about_the_group_are_refused() {
        assertRefused(
                choice(plan(11), reply(12, "n2", "n4", "n5")),
                "n4 would continue with the survivors n2, n4, n5 instead of n2, n4: list all other nodes in --lost");
        assertRefused(choice(plan(11), plan(12).setRecovery(2)), "n2 is at recovery 1, but n4 is at recovery 2");
    }
}

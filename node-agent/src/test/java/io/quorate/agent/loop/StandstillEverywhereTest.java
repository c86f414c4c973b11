package io.quorate.agent.loop;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Stalls an agent, or one of its threads, before and after every step. See {@link Standstill}. */
@Tag("slow")
class StandstillEverywhereTest {
    @ParameterizedTest
    @EnumSource
    void an_agent_that_is_frozen_between_two_steps_of_a_plan_writes_nothing_past_its_lease(StepPlan plan) {
        new Standstill(plan, Standstill.Scope.AGENT).everywhere();
    }

    @ParameterizedTest
    @EnumSource
    void thread_stalled_between_two_steps_of_a_plan_writes_nothing_past_the_lease(StepPlan plan) {
        new Standstill(plan, Standstill.Scope.THREAD).everywhere();
    }
}

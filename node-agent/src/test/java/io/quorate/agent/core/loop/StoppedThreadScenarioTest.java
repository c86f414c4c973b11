package io.quorate.agent.core.loop;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a stall of one agent thread while the others continue. See {@link Standstill}. */
@Tag("endurance")
@Tag("slow")
class StoppedThreadScenarioTest {
    @ParameterizedTest
    @EnumSource
    void a_thread_that_stalls_between_two_steps_of_a_plan_writes_nothing_past_the_lease(StepPlan plan) {
        new Standstill(plan, Standstill.Scope.THREAD).everywhere();
    }
}

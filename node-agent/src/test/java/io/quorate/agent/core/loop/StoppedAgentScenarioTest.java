package io.quorate.agent.core.loop;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a stall of the whole agent, which leaves only its guard. See {@link Standstill}. */
@Tag("slow")
class StoppedAgentScenarioTest {
    @ParameterizedTest
    @EnumSource
    void an_agent_that_is_frozen_between_two_steps_of_a_plan_writes_nothing_past_its_lease(StepPlan plan) {
        new Standstill(plan, Standstill.Scope.AGENT).everywhere();
    }
}

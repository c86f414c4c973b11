package io.quorate.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.health.Activity.State;
import org.junit.jupiter.api.Test;

class ActivitySamplerTest {
    @Test
    void a_process_that_has_not_been_scheduled_since_it_was_stopped_or_killed_does_not_count_as_alive() {
        assertThat(state("R (running)", "0000000000040000")).isEqualTo(State.STOPPED);
        assertThat(state("R (running)", "0000000000000100")).isEqualTo(State.NOT_FOUND);
    }

    @Test
    void other_pending_signals_do_not_matter() {
        assertThat(state("R (running)", "0000000000010201")).isEqualTo(State.ALIVE);
        assertThat(state("T (stopped)", "0000000000010201")).isEqualTo(State.STOPPED);
        assertThat(state("Z (zombie)", "0000000000010201")).isEqualTo(State.NOT_FOUND);
    }

    @Test
    void the_status_of_a_real_process_is_understood() {
        assertThat(ActivitySampler.stateOf(ProcessHandle.current().pid())).isEqualTo(State.ALIVE);
        assertThat(ActivitySampler.stateOf(Integer.MAX_VALUE)).isEqualTo(State.NOT_FOUND);
    }

    private static State state(String state, String pending) {
        return ActivitySampler.stateIn(
                "Name:\tpostgres\nState:\t" + state + "\nSigPnd:\t0000000000000000\nShdPnd:\t" + pending + "\n");
    }
}

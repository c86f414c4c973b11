package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the checks of {@link SimulationTest} with more seeds. */
@ExtendWith(Quiet.class)
@Tag("slow")
class SimulationIT {
    private static final int COUNT = 400;

    @Test
    void no_promise_is_broken_in_many_lives() {
        Lives lives = new Lives();
        lives.run(Seeds.first(10_000), COUNT);
        System.out.println(lives);
    }

    @Test
    void no_promise_is_broken_by_agents_that_are_restarted_politely() {
        Lives lives = new Lives(Parts.POLITE);
        lives.run(Seeds.first(20_000), COUNT / 4);
        System.out.println(lives);
    }

    @Test
    void no_invariant_is_violated_with_slow_servers_and_slow_guards() {
        new Lives(Parts.OVERLOADED).run(Seeds.first(40_000), COUNT / 10);
        new Lives(Parts.OVERLOADED_EAGER).run(Seeds.first(50_000), COUNT / 20);
    }

    @Test
    void no_promise_is_broken_with_eager_failover() {
        Lives lives = new Lives(Parts.EAGER);
        lives.run(Seeds.first(30_000), COUNT * 3 / 20);
        System.out.println(lives);

        assertThat(lives.doubts().granted()).as("suspicions that resulted in a grant").isPositive();
    }
}

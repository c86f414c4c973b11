package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Simulates whole clusters with the real control loops, rule tables, request handlers and state machine. Whatever
 * faults a seed injects, no invariant may be violated and the cluster must recover in the end. Use
 * {@code -Dsimulation.seed=S -Dsimulation.seeds=N} to run other seeds.
 */
@ExtendWith(Quiet.class)
class SimulationTest {
    private static final int COUNT = Integer.getInteger("simulation.seeds", 50);

    /**
     * Runs fixed seeds as a regression test. The first of them once violated invariants because of bugs in the agent or
     * in the simulation.
     */
    @Test
    void no_promise_is_broken_in_lives_that_are_always_the_same() {
        Lives lives = new Lives();
        lives.run(1, 100);
        System.out.println(lives);
    }

    @Test
    void no_promise_is_broken() {
        Lives lives = new Lives();
        lives.run(Seeds.first(0), COUNT);
        System.out.println(lives);
    }

    @Test
    void no_promise_is_broken_by_agents_that_are_restarted_politely() {
        Lives lives = new Lives(Parts.POLITE);
        lives.run(Seeds.first(0), Math.max(1, COUNT / 8));
        System.out.println(lives);
    }

    @Test
    void no_promise_is_broken_with_eager_failover() {
        Lives lives = new Lives(Parts.EAGER);
        lives.run(Seeds.first(0), Math.max(1, COUNT * 3 / 10));
        System.out.println(lives);
    }

    @Test
    void a_life_can_be_told_and_is_the_same_when_it_is_told() {
        Life.End silent = Life.of(7, Parts.REAL);

        assertThat(Life.told(7, silent.faults()))
                .contains("EVENT     all is mended")
                .contains("the lease of epoch " + silent.epochs() + " is granted")
                .endsWith("no promise was broken");
    }

    @Test
    void a_seed_gives_the_same_life_again() {
        Life.End first = Life.of(7, Parts.REAL);

        assertThat(Life.of(7, Parts.REAL)).isEqualTo(first);
        assertThat(Life.of(7, Parts.REAL, first.faults())).isEqualTo(first);
        assertThat(Life.of(8, Parts.REAL)).isNotEqualTo(first);
    }
}

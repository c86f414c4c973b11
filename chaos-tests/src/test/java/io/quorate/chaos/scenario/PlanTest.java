package io.quorate.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.lab.Shape;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class PlanTest {
    private static final int COUNT = 5;
    private static final Pattern ANY = Pattern.compile("");

    @Test
    void a_seed_decides_a_random_plan() {
        assertThat(Plan.random(1, COUNT)).isEqualTo(Plan.random(1, COUNT)).isNotEqualTo(Plan.random(2, COUNT));
        assertThat(Plan.random(1, COUNT).strikes()).hasSize(COUNT);
    }

    @Test
    void a_plan_of_named_faults_does_them_in_this_order() {
        Plan plan = Plan.of(7, Duration.ofSeconds(1), "the primary hears nobody", "all hosts are killed");

        assertThat(plan.strikes())
                .extracting(strike -> strike.nemesis().name())
                .containsExactly("the primary hears nobody", "all hosts are killed");
        assertThat(plan.directory()).isEqualTo("the-primary-hears-nobody-then-all-hosts-are-killed-1-s-7");
    }

    @Test
    void the_same_faults_on_another_lab_have_a_directory_of_their_own() {
        Plan plan =
                Plan.of(7, Duration.ofSeconds(1), "the witness is cut off").on("with a witness", Shape.WITH_WITNESS);

        assertThat(plan.shape()).isEqualTo(Shape.WITH_WITNESS);
        assertThat(plan.directory()).isEqualTo("with-a-witness-the-witness-is-cut-off-1-s-7");
    }

    @Test
    void many_acts_of_a_dba_make_several_days() {
        List<Plan> days = Plan.days(7, 2 * Plan.ACTS + 1, false, ANY);

        assertThat(days)
                .extracting(Plan::name)
                .containsExactly("the DBA's day 1", "the DBA's day 2", "the DBA's day 3");
        assertThat(days).extracting(day -> day.strikes().size()).containsExactly(Plan.ACTS, Plan.ACTS, 1);
        assertThat(Plan.days(7, Plan.ACTS, false, ANY)).containsExactly(days.get(0));
    }

    @Test
    void a_host_is_killed_only_after_actions_that_allow_a_failover() {
        Pattern paused = Pattern.compile("cluster is paused|checkpoint");

        assertThat(Plan.days(7, 2, true, paused))
                .flatExtracting(Plan::strikes)
                .extracting(strike -> strike.nemesis().name())
                .containsOnly("a checkpoint is asked for, and soon the primary's host is killed");
        assertThat(Plan.days(7, 2, false, paused))
                .flatExtracting(Plan::strikes)
                .extracting(strike -> strike.nemesis().name())
                .contains("the cluster is paused");
    }
}

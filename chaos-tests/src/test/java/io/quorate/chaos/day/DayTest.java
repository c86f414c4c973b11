package io.quorate.chaos.day;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class DayTest {
    private static final int COUNT = 200;

    static List<Act> acts() {
        return Day.acts();
    }

    @Test
    void a_seed_decides_the_day() {
        assertThat(Day.of(1, COUNT, act -> true))
                .hasSize(COUNT)
                .isEqualTo(Day.of(1, COUNT, act -> true))
                .isNotEqualTo(Day.of(2, COUNT, act -> true));
    }

    @Test
    void a_longer_day_begins_as_a_shorter_one() {
        assertThat(Day.of(1, COUNT, act -> true))
                .startsWith(Day.of(1, 10, act -> true).toArray(Day.Entry[]::new));
    }

    @Test
    void each_act_comes_once_before_any_comes_again() {
        List<Act> all = Day.acts();

        assertThat(Day.of(3, all.size(), act -> true))
                .extracting(Day.Entry::act)
                .containsExactlyInAnyOrderElementsOf(all);
    }

    @Test
    void a_filter_that_matches_no_act_is_rejected_with_the_list_of_acts() {
        assertThatThrownBy(() -> Day.of(1, 1, act -> false)).hasMessageContaining("a checkpoint is asked for");
    }

    @Test
    void every_act_has_a_unique_name() {
        assertThat(Day.acts()).extracting(Act::name).doesNotHaveDuplicates();
    }

    /** An operator who is asked to take action must have a way to do so. */
    @Test
    void an_act_that_needs_an_operator_has_a_script_that_ends_it() {
        assertThat(Day.acts())
                .filteredOn(act -> !act.expectedProblems().isEmpty())
                .allSatisfy(act -> assertThat(act.revertScript()).isNotEmpty());
    }

    @ParameterizedTest
    @MethodSource("acts")
    void a_shell_can_read_its_scripts(Act act) throws IOException, InterruptedException {
        String script = ShellFunctions.DEFINITIONS + act.does() + "\n" + act.revertScript();
        Process shell = new ProcessBuilder("sh", "-n", "-c", script)
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(shell.waitFor()).as(output + " in " + script).isZero();
    }
}

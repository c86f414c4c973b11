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
    void a_day_without_an_act_is_refused_with_those_that_there_are() {
        assertThatThrownBy(() -> Day.of(1, 1, act -> false)).hasMessageContaining("a checkpoint is asked for");
    }

    @Test
    void every_act_has_a_name_of_its_own() {
        assertThat(Day.acts()).extracting(Act::name).doesNotHaveDuplicates();
    }

    /** An operator who is asked to take action must have a way to do so. */
    @Test
    void what_takes_a_person_is_ended_by_one() {
        assertThat(Day.acts())
                .filteredOn(act -> !act.told().isEmpty())
                .allSatisfy(act -> assertThat(act.ends()).isNotEmpty());
    }

    @ParameterizedTest
    @MethodSource("acts")
    void a_shell_can_read_its_scripts(Act act) throws IOException, InterruptedException {
        String script = ShellWords.DEFINITIONS + act.does() + "\n" + act.ends();
        Process shell = new ProcessBuilder("sh", "-n", "-c", script)
                .redirectErrorStream(true)
                .start();
        String said = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(shell.waitFor()).as(said + " in " + script).isZero();
    }
}

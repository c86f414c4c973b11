package io.quorate.agent.feature.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReturnTargetTest {
    /** Takes the systems that the cluster has had, in order. The first replacement happens on n1, the second on n2, and so on. */
    private static Optional<String> target(
            Function<List<DatabaseReplacement>, Optional<DatabaseReplacement>> choice, long... systems) {
        return choice.apply(IntStream.range(1, systems.length)
                        .mapToObj(i -> new DatabaseReplacement(
                                new NodeId("n" + i), new Epoch(i), systems[i - 1], systems[i], 15, "anna"))
                        .toList())
                .map(found -> found.before() + " on " + found.holder());
    }

    private static Optional<String> undo(long... systems) {
        return target(ReturnTarget::ofUndo, systems);
    }

    private static Optional<String> redo(long... systems) {
        return target(ReturnTarget::ofRedo, systems);
    }

    @Test
    void each_redo_reverses_one_undo_and_never_undoes_a_restore() {
        assertThat(redo(1)).isEmpty();
        assertThat(redo(1, 2)).isEmpty();
        assertThat(redo(1, 2, 1)).contains("2 on n2");
        assertThat(redo(1, 2, 1, 2)).isEmpty();
        assertThat(redo(1, 2, 1, 3)).isEmpty();
        assertThat(redo(1, 2, 1, 3, 1)).contains("3 on n4");
        assertThat(redo(1, 2, 3, 2, 1, 2)).contains("3 on n3");
    }

    @Test
    void each_undo_goes_back_by_one_restore_and_never_repeats_one() {
        assertThat(undo(1)).isEmpty();
        assertThat(undo(1, 2, 3)).contains("2 on n2");
        assertThat(undo(1, 2, 3, 2)).contains("1 on n1");
        assertThat(undo(1, 2, 3, 2, 1)).isEmpty();
    }

    @Test
    void the_data_is_on_the_node_that_retained_it_last() {
        assertThat(undo(1, 2, 1, 3)).contains("1 on n3");
        assertThat(undo(1, 2, 1, 2)).contains("1 on n3");
    }
}

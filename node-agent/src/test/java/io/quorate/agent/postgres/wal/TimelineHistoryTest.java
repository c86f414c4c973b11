package io.quorate.agent.postgres.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import java.util.List;
import org.junit.jupiter.api.Test;

class TimelineHistoryTest {
    private final TimelineHistory own = history(4, fork(1, 100), fork(2, 200));

    @Test
    void ancestors_descendants_branches_and_shortened_histories_do_not_conflict() {
        for (TimelineHistory other : List.of(
                own,
                history(1),
                history(2, fork(1, 100)),
                history(103, fork(1, 100), fork(2, 150)),
                history(5, fork(2, 200), fork(4, 300)))) {
            assertThat(own.conflictWith(other)).isEmpty();
            assertThat(other.conflictWith(own)).isEmpty();
        }
    }

    @Test
    void the_first_timeline_with_another_fork_or_parent_is_the_conflict() {
        assertThat(own.conflictWith(history(4, fork(1, 100), fork(2, 201)))).contains(new Timeline(4));
        assertThat(own.conflictWith(history(4, fork(1, 200)))).contains(new Timeline(4));
        assertThat(own.conflictWith(history(4, fork(1, 101), fork(2, 201)))).contains(new Timeline(2));
    }

    private static TimelineHistory history(long timeline, TimelineHistory.Fork... forks) {
        return new TimelineHistory(new Timeline(timeline), List.of(forks));
    }

    private static TimelineHistory.Fork fork(long timeline, long lsn) {
        return new TimelineHistory.Fork(new Timeline(timeline), new Lsn(lsn));
    }
}

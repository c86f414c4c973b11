package io.quorate.agent.postgres.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import org.junit.jupiter.api.Test;

class InheritedWalTest {
    private static final long SEGMENT = 16L << 20;

    /** Timeline 3 began in the middle of segment 4, and ended in the middle of segment 7. */
    private static final TimelineHistory OWN =
            TimelineHistory.parse(new Timeline(6), "2\t0/4800000\tlost\n\n3\t0/7000060\tlost\n");

    private static String segment(int timeline, int number) {
        return String.format("%08X%08X%08X", timeline, 0, number);
    }

    private static InheritedWal from(String lsn, String... names) {
        return InheritedWal.of(List.of(names), OWN, new WalPosition(new Timeline(3), Lsn.parse(lsn)), SEGMENT);
    }

    @Test
    void complete_segments_of_the_timeline_history_are_archived_from_where_the_archive_ends() {
        InheritedWal former = from(
                "0/3000000",
                segment(3, 6),
                segment(2, 2),
                segment(2, 3),
                segment(2, 4),
                segment(3, 4),
                segment(3, 5),
                segment(3, 7),
                segment(6, 7),
                segment(5, 5));

        assertThat(former.segments()).containsExactly(segment(2, 3), segment(3, 4), segment(3, 5), segment(3, 6));
        assertThat(former.missingFrom()).isEmpty();
    }

    @Test
    void a_segment_that_is_not_here_any_more_is_named() {
        InheritedWal former = from("0/3000000", segment(3, 5), segment(3, 6));

        assertThat(former.missingFrom()).contains(Lsn.parse("0/3000000"));
        assertThat(former.segments()).containsExactly(segment(3, 5), segment(3, 6));
    }

    @Test
    void a_missing_segment_is_found_after_the_first_one_too() {
        assertThat(from("0/4000000", segment(3, 4), segment(3, 6)).missingFrom())
                .contains(Lsn.parse("0/5000000"));
        assertThat(from("0/4000000", segment(3, 4), segment(3, 5)).missingFrom())
                .contains(Lsn.parse("0/6000000"));
    }

    @Test
    void nothing_is_missing_where_the_archive_reaches_as_far_as_the_own_timeline() {
        assertThat(from("0/7000000", segment(6, 7))).isEqualTo(InheritedWal.NONE);
    }

    @Test
    void abandoned_wal_of_a_previous_primary_does_not_count_as_archived() {
        WalPosition ofBranch = new WalPosition(new Timeline(2), Lsn.parse("0/9000000"));

        assertThat(InheritedWal.of(List.of(segment(3, 4), segment(3, 5), segment(3, 6)), OWN, ofBranch, SEGMENT)
                        .segments())
                .containsExactly(segment(3, 4), segment(3, 5), segment(3, 6));
    }
}

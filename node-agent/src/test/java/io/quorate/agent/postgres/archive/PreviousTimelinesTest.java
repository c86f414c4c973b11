package io.quorate.agent.postgres.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import org.junit.jupiter.api.Test;

class PreviousTimelinesTest {
    private static final String OF_2 = "1\t0/3000060\tno recovery target specified\n";
    private static final String OF_12 = OF_2 + "\n2\t0/5000000\tno recovery target specified\n";

    private final PreviousTimelines histories = new PreviousTimelines(
            TimelineHistory.parse(new Timeline(12), OF_12),
            OF_12,
            List.of(promotion(2, 1, "0/3000060"), promotion(4, 2, "0/4000000"), promotion(12, 2, "0/5000000")));

    private static Promotion promotion(long timeline, long parent, String fork) {
        return new Promotion(
                new Epoch(timeline),
                1,
                new NodeId("node-a"),
                new Timeline(timeline),
                new Timeline(parent),
                Lsn.parse(fork),
                "a test",
                0);
    }

    @Test
    void the_history_of_an_ancestor_equals_the_file_that_postgresql_wrote() {
        assertThat(histories.ancestorHistoryText(new Timeline(2))).contains(OF_2);
        assertThat(histories.ancestorHistoryText(new Timeline(4))).isEmpty();
    }

    @Test
    void an_archive_position_on_an_abandoned_timeline_counts_up_to_its_fork() {
        assertThat(histories.toOwnHistory(at(4, "0/9000000"))).isEqualTo(at(2, "0/4000000"));
        assertThat(histories.toOwnHistory(at(2, "0/4800000"))).isEqualTo(at(2, "0/4800000"));
    }

    private static WalPosition at(long timeline, String lsn) {
        return new WalPosition(new Timeline(timeline), Lsn.parse(lsn));
    }

    @Test
    void only_a_timeline_that_was_reserved_but_never_started_is_unused() {
        assertThat(histories.isUnused(new Timeline(5))).isTrue();
        assertThat(histories.isUnused(new Timeline(4))).isFalse();
        assertThat(histories.isUnused(new Timeline(2))).isFalse();
        assertThat(histories.isUnused(new Timeline(1))).isFalse();
    }
}

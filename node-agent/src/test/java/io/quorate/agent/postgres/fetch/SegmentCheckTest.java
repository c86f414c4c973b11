package io.quorate.agent.postgres.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SegmentCheckTest {
    private static final int SEGMENT = 1 << 20;
    private static final long SYSTEM = 77;

    /** Timeline 3 was abandoned, and timeline 4 left timeline 2 in the middle of segment 9. */
    private final SegmentCheck check = new SegmentCheck(
            TestCluster.healthy()
                    .lease(new NodeId("n1"), 4)
                    .state()
                    .change()
                    .history(List.of(
                            promotion(2, 1, 2L * SEGMENT),
                            promotion(3, 2, 5L * SEGMENT),
                            promotion(4, 2, 9L * SEGMENT + 100)))
                    .systemIdentifier(Optional.of(SYSTEM))
                    .build(),
            SEGMENT);

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"1,1,true", "1,2,false", "2,8,true", "2,9,false", "3,6,false", "4,9,true", "4,20,true", "5,20,false"})
    void only_segments_of_the_recorded_history_are_accepted(int timeline, int segment, boolean isAccepted) {
        assertThat(check.isOnRecordedHistory(name(timeline, segment))).isEqualTo(isAccepted);
    }

    @Test
    void a_file_needs_the_size_the_system_identifier_and_the_address_of_the_segment() throws IOException {
        String name = name(4, 10);

        assertThat(check.defect(name, file(SEGMENT, SYSTEM, 10))).isEmpty();
        assertThat(check.defect(name, file(100, SYSTEM, 10)).orElseThrow()).contains("has 100 bytes");
        assertThat(check.defect(name, file(SEGMENT, 78, 10)).orElseThrow()).contains("system identifier 78");
        assertThat(check.defect(name, file(SEGMENT, SYSTEM, 3)).orElseThrow()).contains("begins at 0/300000");
        assertThat(check.defect(name, directory.resolve("none")).orElseThrow()).contains("no regular file");
    }

    private Path file(int size, long system, long segment) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(new byte[size]).order(ByteOrder.nativeOrder());
        bytes.putLong(8, segment * SEGMENT).putLong(24, system);
        return Files.write(directory.resolve("segment"), bytes.array());
    }

    private static String name(int timeline, long segment) {
        return WalSegments.name(new Timeline(timeline), new Lsn(segment * SEGMENT), SEGMENT);
    }

    private static Promotion promotion(int timeline, int parent, long fork) {
        return new Promotion(
                new Epoch(timeline),
                1,
                new NodeId("n1"),
                new Timeline(timeline),
                new Timeline(parent),
                new Lsn(fork),
                "test",
                0);
    }
}

package io.quorate.agent.postgres.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a record that begins on the third page of a segment with four pages, and ends on the second page of the next. */
class WalFilesTest {
    private static final int PAGE = 8192;
    private static final int SEGMENT = 4 * PAGE;
    private static final int START = 2 * PAGE + 1000;
    private static final Timeline TIMELINE = new Timeline(1);

    private final ByteBuffer bytes = ByteBuffer.allocate(2 * SEGMENT).order(ByteOrder.nativeOrder());

    @TempDir
    private Path wal;

    @BeforeEach
    void writeRecord() {
        for (int page = 0; page < 2 * SEGMENT; page += PAGE) {
            bytes.putLong(page + 8, (long) SEGMENT + page).putInt(page + 36, PAGE);
        }
        bytes.putInt(START, 25_000)
                .putInt(3 * PAGE + 16, 17_808)
                .putInt(4 * PAGE + 16, 9_640)
                .putInt(5 * PAGE + 16, 1_488);
    }

    @Test
    void only_a_page_boundary_before_the_end_of_the_record_is_inside_it() throws IOException {
        assertThat(isInside(3 * PAGE)).isTrue();
        assertThat(isInside(4 * PAGE)).isTrue();
        assertThat(isInside(5 * PAGE)).isTrue();
        assertThat(isInside(5 * PAGE + 8)).isFalse();
        assertThat(isInside(6 * PAGE)).isFalse();
    }

    @Test
    void a_page_that_was_lost_is_noticed() throws IOException {
        bytes.putLong(3 * PAGE + 8, 0);
        assertThat(isInside(3 * PAGE)).isTrue();
        assertThat(isInside(5 * PAGE)).isFalse();
    }

    @Test
    void a_damaged_length_is_noticed() throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < 200; i++) {
            bytes.putInt(START, random.nextInt() >> random.nextInt(Integer.SIZE));
            assertThat(isInside(4 * PAGE)).as("length %d", bytes.getInt(START)).isFalse();
        }
    }

    @Test
    void a_missing_or_truncated_segment_is_noticed() throws IOException {
        assertThat(isInsideWritten(3 * PAGE)).isFalse();
        Files.write(segment(0), new byte[10]);
        assertThat(isInsideWritten(3 * PAGE)).isFalse();
    }

    private boolean isInside(int flushed) throws IOException {
        Files.write(segment(0), Arrays.copyOfRange(bytes.array(), 0, SEGMENT));
        Files.write(segment(SEGMENT), Arrays.copyOfRange(bytes.array(), SEGMENT, 2 * SEGMENT));
        return isInsideWritten(flushed);
    }

    private boolean isInsideWritten(int flushed) throws IOException {
        return new WalFiles(wal, SEGMENT).isInsideRecord(new WalPosition(TIMELINE, lsn(START)), lsn(flushed));
    }

    private Path segment(int offset) {
        return wal.resolve(WalSegments.name(TIMELINE, lsn(offset), SEGMENT));
    }

    private static Lsn lsn(long offset) {
        return new Lsn(SEGMENT + offset);
    }
}

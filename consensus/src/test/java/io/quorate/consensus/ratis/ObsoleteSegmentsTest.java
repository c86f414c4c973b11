package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ObsoleteSegmentsTest {
    private static final int ENTRIES = 20;
    private static final int FILE_HEADER = 8;
    /** 2 MiB as a variable-length integer, which is more than Ratis accepts for an entry. */
    private static final byte[] INVALID_ENTRY_LENGTH = {(byte) 0x80, (byte) 0x80, (byte) 0x80, 0x01};

    @TempDir
    Path directory;

    @Test
    void a_log_that_ends_before_its_snapshot_is_removed() throws IOException {
        Path open = write("log_inprogress_0");

        ObsoleteSegments.remove(directory, ENTRIES);

        assertThat(open).doesNotExist();
    }

    @Test
    void a_log_that_reaches_its_snapshot_stays() throws IOException {
        Path open = write("log_inprogress_0");

        ObsoleteSegments.remove(directory, ENTRIES - 1);

        assertThat(open).exists();
    }

    @Test
    void an_invalid_entry_length_counts_as_corruption_and_not_as_the_end() throws IOException {
        Path open = write("log_inprogress_0");
        try (RandomAccessFile file = new RandomAccessFile(open.toFile(), "rw")) {
            file.seek(FILE_HEADER);
            file.write(INVALID_ENTRY_LENGTH);
        }

        ObsoleteSegments.remove(directory, ENTRIES);

        assertThat(open).exists();
    }

    @Test
    void the_range_of_a_closed_segment_comes_from_its_name_even_if_it_is_truncated() throws IOException {
        Path closed = write("log_0-" + (ENTRIES - 1));
        try (RandomAccessFile file = new RandomAccessFile(closed.toFile(), "rw")) {
            file.setLength(file.length() / 2);
        }

        ObsoleteSegments.remove(directory, ENTRIES - 1);
        assertThat(closed).exists();

        ObsoleteSegments.remove(directory, ENTRIES);
        assertThat(closed).doesNotExist();
    }

    private Path write(String name) throws IOException {
        Path file = directory.resolve(name);
        try (SegmentedRaftLogOutputStream out = new SegmentedRaftLogOutputStream(
                file.toFile(), false, 1 << 20, 0, ByteBuffer.allocateDirect(1 << 16))) {
            for (int index = 0; index < ENTRIES; index++) {
                out.write(LogEntryProto.newBuilder()
                        .setTerm(1)
                        .setIndex(index)
                        .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(index))
                        .build());
            }
        }
        return file;
    }
}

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

class OverdueSegmentsTest {
    private static final int ENTRIES = 20;
    private static final int FILE_HEADER = 8;
    /** 2 MiB as a variable-length integer, which is more than Ratis accepts for an entry. */
    private static final byte[] LENGTH_OF_NO_ENTRY = {(byte) 0x80, (byte) 0x80, (byte) 0x80, 0x01};

    @TempDir
    Path directory;

    @Test
    void a_log_that_ends_before_its_snapshot_is_removed() throws IOException {
        Path open = write("log_inprogress_0");

        OverdueSegments.remove(directory, ENTRIES);

        assertThat(open).doesNotExist();
    }

    @Test
    void a_log_that_reaches_its_snapshot_stays() throws IOException {
        Path open = write("log_inprogress_0");

        OverdueSegments.remove(directory, ENTRIES - 1);

        assertThat(open).exists();
    }

    @Test
    void a_length_that_no_entry_has_is_damage_and_no_end() throws IOException {
        Path open = write("log_inprogress_0");
        try (RandomAccessFile file = new RandomAccessFile(open.toFile(), "rw")) {
            file.seek(FILE_HEADER);
            file.write(LENGTH_OF_NO_ENTRY);
        }

        OverdueSegments.remove(directory, ENTRIES);

        assertThat(open).exists();
    }

    @Test
    void a_closed_segment_has_what_its_name_says_though_it_is_torn() throws IOException {
        Path closed = write("log_0-" + (ENTRIES - 1));
        try (RandomAccessFile file = new RandomAccessFile(closed.toFile(), "rw")) {
            file.setLength(file.length() / 2);
        }

        OverdueSegments.remove(directory, ENTRIES - 1);
        assertThat(closed).exists();

        OverdueSegments.remove(directory, ENTRIES);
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

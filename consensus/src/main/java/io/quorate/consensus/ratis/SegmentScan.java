package io.quorate.consensus.ratis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogFormat;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.util.SizeInBytes;

/** Reads one Raft log segment up to its first invalid entry, and distinguishes a torn write from other damage. */
final class SegmentScan {
    private static final int SECTOR = 512;

    private final byte[] content;
    private int validBytes = SegmentedRaftLogFormat.getHeaderLength();
    private boolean hasFailed;

    SegmentScan(LogSegmentPath segment, Consumer<LogEntryProto> entries) throws IOException {
        // An I/O error shows here, so an exception below is caused by the content.
        content = Files.readAllBytes(segment.getPath());
        try {
            int _ = LogSegment.readSegmentFile(
                    segment.getPath().toFile(),
                    segment.getStartEnd(),
                    SizeInBytes.valueOf(ServerProperties.LARGEST_ENTRY_BYTES),
                    CorruptionPolicy.EXCEPTION,
                    null,
                    entry -> {
                        validBytes += storedSize(entry.getSerializedSize());
                        entries.accept(entry);
                    });
        } catch (IOException | RuntimeException invalid) {
            hasFailed = true;
        }
    }

    int validBytes() {
        return validBytes;
    }

    /** Returns true if only preallocated space follows the valid entries. */
    boolean isIntact() {
        return !hasFailed && isZero(validBytes, content.length);
    }

    /** Returns true if the invalid entry is the last one, or if one of its sectors was not written before a later one. */
    boolean looksTorn() {
        int header = SegmentedRaftLogFormat.getHeaderLength();
        if (content.length < header
                || !SegmentedRaftLogFormat.getHeaderBytebuffer().equals(ByteBuffer.wrap(content, 0, header))) {
            return false;
        }
        int end = endOfInvalidEntry();
        for (int from = validBytes; from < end; from += SECTOR - from % SECTOR) {
            if (isZero(from, from + SECTOR - from % SECTOR)) {
                return true;
            }
        }
        return isZero(end, content.length);
    }

    private int endOfInvalidEntry() {
        // An entry begins with its length, which takes at most three bytes.
        try {
            int size = CodedInputStream.newInstance(Arrays.copyOfRange(content, validBytes, validBytes + 3))
                    .readRawVarint32();
            return validBytes + storedSize(size);
        } catch (IOException invalidLength) {
            return validBytes;
        }
    }

    private static int storedSize(int size) {
        return CodedOutputStream.computeUInt32SizeNoTag(size) + size + Integer.BYTES;
    }

    private boolean isZero(int from, int to) {
        return IntStream.range(from, Math.min(to, content.length)).allMatch(at -> content[at] == 0);
    }
}

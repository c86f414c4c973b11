package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.postgres.format.WalReader;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/** Finds a shutdown checkpoint at the end of a standby's WAL. The control file shows it only after a restartpoint. */
record ShutdownCheckpoint(Path wal, long segmentBytes, WalPosition end) {
    private static final int MAX_RECORD_BYTES = 512;

    /** Returns where the record begins, or empty if the WAL does not end with one at the given position. */
    Optional<WalPosition> find() throws IOException, InterruptedException {
        Optional<WalRecord> last = lastRecordFrom(1);
        return (last.isPresent() ? last : lastRecordFrom(MAX_RECORD_BYTES))
                .filter(record -> record.kind() == WalRecord.Kind.SHUTDOWN_CHECKPOINT
                        && record.end().equals(end.lsn()))
                .map(record -> new WalPosition(end.timeline(), record.start()));
    }

    private Optional<WalRecord> lastRecordFrom(int bytesBeforeEnd) throws IOException, InterruptedException {
        WalReader<IOException> reader =
                new WalReader<>(this::read, segmentBytes, new Lsn(end.lsn().value() - bytesBeforeEnd));
        Optional<WalRecord> last = Optional.empty();
        for (Optional<WalRecord> next = reader.next(); next.isPresent(); next = reader.next()) {
            last = next;
            if (next.get().end().isAfter(end.lsn())) {
                break;
            }
        }
        return last;
    }

    private boolean read(long address, ByteBuffer page) throws IOException {
        try (FileChannel file =
                FileChannel.open(wal.resolve(WalSegments.name(end.timeline(), new Lsn(address), segmentBytes)))) {
            return file.read(page, address % segmentBytes) == page.capacity();
        } catch (NoSuchFileException beyondEnd) {
            return false;
        }
    }
}

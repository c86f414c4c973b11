package io.quorate.agent.postgres.wal;

import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.WalReader;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.consensus.model.Lsn;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads the records in the {@code pg_wal} of a data directory, along one timeline history. */
public record LocalWal(Path data, TimelineHistory history, long segmentBytes) {
    /** Works like {@link WalReader#scan}. */
    public Lsn scan(Lsn from, Predicate<WalRecord> visitor) throws IOException, InterruptedException {
        try (Segments segments = new Segments()) {
            return WalReader.scan(segments, segmentBytes, from, visitor);
        }
    }

    /** Returns the record that starts at this position, if it can be read. */
    public Optional<WalRecord> recordAt(Lsn position) throws IOException, InterruptedException {
        List<WalRecord> found = new ArrayList<>();
        Lsn _ = scan(position, record -> !found.add(record));
        return found.stream().findFirst();
    }

    /** Returns the file that recovery reads for this position, if it exists. */
    public Optional<Path> segmentOf(Lsn position) {
        Lsn lastByte = new Lsn(position.value() | (segmentBytes - 1));
        // A standby can have the history of a timeline before it has the segment in which that timeline begins.
        return Stream.of(history.timelineFrom(lastByte), history.timelineFrom(position))
                .map(timeline ->
                        data.resolve(ServerFiles.WAL).resolve(WalSegments.name(timeline, lastByte, segmentBytes)))
                .filter(Files::exists)
                .findFirst();
    }

    private final class Segments implements WalReader.Pages<IOException>, Closeable {
        private long number = -1;
        private Optional<FileChannel> file = Optional.empty();

        @Override
        public boolean read(long address, ByteBuffer page) throws IOException {
            if (address / segmentBytes != number) {
                close();
                number = address / segmentBytes;
                file = open(new Lsn(address));
            }
            return file.isPresent() && file.get().read(page, address % segmentBytes) == page.capacity();
        }

        private Optional<FileChannel> open(Lsn position) throws IOException {
            Optional<Path> segment = segmentOf(position);
            try {
                return segment.isPresent() ? Optional.of(FileChannel.open(segment.get())) : Optional.empty();
            } catch (NoSuchFileException justRecycled) {
                return Optional.empty();
            }
        }

        @Override
        public void close() throws IOException {
            if (file.isPresent()) {
                file.get().close();
            }
        }
    }
}

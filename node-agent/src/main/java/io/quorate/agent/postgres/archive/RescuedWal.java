package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * WAL that waits for the archive, and that pg_rewind removes because its source has it no more. It is kept in the state directory until
 * {@link LateArchiving} has archived it. Only segments that are the source's own past from their first byte to their last, and none goes back into
 * {@code pg_wal}: no recovery meets what the rewind has taken back. A rewind never fails of this.
 */
public final class RescuedWal {
    private static final Logger LOG = LoggerFactory.getLogger(RescuedWal.class);

    /** The node counts for nobody meanwhile. */
    private static final Duration COPYING = Duration.ofMinutes(1);

    /** Where the first page of a segment says how long that is. */
    private static final int SIZE_IN_HEADER = 32;

    private final ServerContext on;
    private final WalSegments wal;
    private final Path all;

    /** Second names of files that PostgreSQL would write into again: nothing is archived from here. */
    private final Path held;

    public RescuedWal(ServerContext on) {
        this.on = on;
        this.wal = new WalSegments(on.files().wal());
        this.all = on.files().state().resolve("unarchived");
        this.held = all.resolve("held");
    }

    /**
     * Before pg_rewind, with the server down.
     *
     * @param theirs the timeline of its source
     */
    public void hold(TimelineHistory theirs, long segmentBytes, Deadline deadline) {
        try {
            release();
            List<String> names = wal.unarchived().stream()
                    .filter(name -> name.matches(WalSegments.NAME) && FormerWal.isWholeIn(theirs, name, segmentBytes))
                    .toList();
            Deadline copying = deadline.atMost(COPYING);
            for (String name : names) {
                hold(name, copying);
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    private void hold(String name, Deadline copying) throws IOException {
        on.writer().makeDirectory(held);
        Path file = on.files().wal().resolve(name);
        try {
            Files.createLink(held.resolve(name), file);
        } catch (FileSystemException otherVolume) {
            long room =
                    held.toFile().getUsableSpace() - on.settings().reserved().bytes();
            if (copying.hasPassed() || room < 2 * Files.size(file)) {
                throw new IOException("there is no room or no time for a copy of " + name + " in " + all, otherVolume);
            }
            Path part = held.resolve("part");
            on.writer().copy(file, part);
            on.writer().rename(part, held.resolve(name));
        }
    }

    /** After pg_rewind, however it has ended, and before a server starts: keeps what it has removed. */
    public void keepRemoved() {
        try {
            Optional<Path> place = place();
            if (Files.exists(held) && place.isPresent()) {
                for (String name : new WalSegments(held).names()) {
                    if (!wal.isThere(name) && isWhole(held.resolve(name))) {
                        new WalSegments(place.get()).await(on.writer(), name);
                        on.writer().rename(held.resolve(name), place.get().resolve(name));
                    } else if (wal.isThere(name) && isWhole(on.files().wal().resolve(name))) {
                        // pg_rewind keeps the segments since the last common checkpoint, but not their status files.
                        wal.await(on.writer(), name);
                    }
                }
            }
            release();
        } catch (IOException e) {
            warn(e);
        }
    }

    /** pg_rewind empties a file in its place before it fetches that anew, and with it the held one. */
    static boolean isWhole(Path segment) throws IOException {
        try (InputStream content = Files.newInputStream(segment)) {
            ByteBuffer header = ByteBuffer.wrap(content.readNBytes(SIZE_IN_HEADER + Integer.BYTES))
                    .order(ByteOrder.nativeOrder());
            return header.limit() == SIZE_IN_HEADER + Integer.BYTES
                    && header.getInt(SIZE_IN_HEADER) == Files.size(segment);
        }
    }

    /** Also what a rewind has left whose agent was ended: nobody knows what has been written into it since. */
    void release() throws IOException {
        if (Files.exists(held)) {
            for (String name : new WalSegments(held).names()) {
                Files.delete(held.resolve(name));
            }
            Files.deleteIfExists(held.resolve("part"));
            Files.delete(held);
        }
    }

    /**
     * Laid out as {@code pg_wal} is, where some archive commands look for what comes next. Each database system has its own: after a restore
     * nothing of the former one is archived. Empty while the data do not tell theirs.
     */
    Optional<Path> place() {
        return DataDirectoryLook.systemIdentifier(on.files()).map(system -> all.resolve(Long.toUnsignedString(system)));
    }

    private void warn(IOException failure) {
        LOG.atWarn()
                .addKeyValue("node", on.settings().node())
                .addKeyValue("reason", failure.toString())
                .log("WAL that is in no archive yet may be lost by the rewind: make a new base backup");
    }
}

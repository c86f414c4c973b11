package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalNames;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Preserves unarchived WAL that a rebuild removes, or that pg_rewind removes because its source no longer has it. The segments are kept in the
 * state directory until {@link LateArchiving} has archived them. Only segments that belong entirely to the source's
 * history are kept, and none is moved back into {@code pg_wal}, so recovery never encounters WAL that the rewind has
 * undone. A failure here never fails the rewind.
 */
public final class RescuedWal {
    private static final Logger LOG = LoggerFactory.getLogger(RescuedWal.class);

    /** The time limit for copying segments. The node is unavailable to the cluster during that time. */
    private static final Duration COPY_TIMEOUT = Duration.ofMinutes(1);

    private final ServerContext context;
    private final WalSegments wal;
    private final Path root;

    /** The directory with hard links to files that PostgreSQL would reuse. Nothing is archived from this directory. */
    private final Path held;

    public RescuedWal(ServerContext context) {
        this.context = context;
        this.wal = new WalSegments(context.files().wal());
        this.root = context.files().state().resolve("unarchived");
        this.held = root.resolve("held");
    }

    /**
     * Links or copies the unarchived segments. Called before pg_rewind, while the server is stopped.
     *
     * @param sourceHistory the timeline history of the rewind source
     */
    public void hold(TimelineHistory sourceHistory, long segmentBytes, Deadline deadline) {
        try {
            deleteHeld();
            Set<String> names = wal.unarchived()
                    .filter(name -> WalNames.isSegment(name)
                            && InheritedWal.isEntirelyInHistory(sourceHistory, name, segmentBytes));
            Deadline copying = deadline.atMost(COPY_TIMEOUT);
            for (String name : names) {
                hold(name, copying);
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    private void hold(String name, Deadline copying) throws IOException {
        context.writer().makeDirectory(held);
        Path file = context.files().wal().resolve(name);
        try {
            Files.createLink(held.resolve(name), file);
        } catch (FileSystemException otherVolume) {
            long freeBytes = Volume.freeBytes(held).orElse(0L)
                    - context.settings().reserved().bytes();
            if (copying.hasPassed() || freeBytes < 2 * Files.size(file)) {
                throw new IOException("not enough disk space or time to copy " + name + " to " + root, otherVolume);
            }
            Path part = held.resolve("part");
            context.writer().copy(file, part);
            context.writer().rename(part, held.resolve(name));
        }
    }

    /**
     * Keeps the segments that pg_rewind has removed. Called after pg_rewind, whether or not it succeeded, and before a
     * server starts.
     */
    public void keepRemoved() {
        keepRemoved(DataDirectoryProbe.systemIdentifier(context.files()));
    }

    /** Works like {@link #keepRemoved()} for a data directory that has been renamed, and so has lost all segments. */
    public void keepRemoved(Optional<Long> system) {
        try {
            Optional<Path> directory = system.map(this::directoryOf);
            if (Files.exists(held) && directory.isPresent()) {
                moveRemovedTo(directory.get());
            }
            deleteHeld();
        } catch (IOException e) {
            warn(e);
        }
    }

    /** Flushes each directory only once, because the rewind waits for this, and there can be very many segments. */
    private void moveRemovedTo(Path directory) throws IOException {
        Set<String> removed = new WalNames();
        Set<String> kept = new WalNames();
        for (String name : new WalSegments(held).names()) {
            if (!wal.exists(name) && isComplete(held.resolve(name))) {
                removed.add(name);
            } else if (wal.exists(name) && isComplete(context.files().wal().resolve(name))) {
                kept.add(name);
            }
        }
        // pg_rewind keeps the segments since the last common checkpoint, but not their status files.
        wal.enqueueAll(context.writer(), kept);
        if (!removed.isEmpty()) {
            new WalSegments(directory).enqueueAll(context.writer(), removed);
            for (String name : removed) {
                Files.move(held.resolve(name), directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
            }
            DurableFiles.syncDirectory(directory);
        }
    }

    /**
     * Returns true if the segment file has its full size. pg_rewind truncates a file in place before fetching it again,
     * which also truncates the hard link.
     */
    static boolean isComplete(Path segment) throws IOException {
        Optional<WalPage> header = WalPage.first(segment);
        return header.isPresent() && header.get().segmentBytes() == Files.size(segment);
    }

    /**
     * Deletes the held links. This includes links left by a rewind whose agent was killed, because their content may
     * have been overwritten since.
     */
    void deleteHeld() throws IOException {
        if (Files.exists(held)) {
            for (String name : new WalSegments(held).names()) {
                Files.delete(held.resolve(name));
            }
            Files.deleteIfExists(held.resolve("part"));
            Files.delete(held);
        }
    }

    /**
     * Returns the directory for rescued segments, or empty while the system identifier is unknown. It has the layout of
     * {@code pg_wal}, because some archive commands look there for the next files. Each database system has its own
     * directory, so that WAL of the previous system is not archived after a restore.
     */
    Optional<Path> directory() {
        return DataDirectoryProbe.systemIdentifier(context.files()).map(this::directoryOf);
    }

    private Path directoryOf(long system) {
        return root.resolve(Long.toUnsignedString(system));
    }

    private void warn(IOException failure) {
        LOG.atWarn()
                .addKeyValue("node", context.settings().node())
                .addKeyValue("reason", failure.toString())
                .log("could not preserve unarchived WAL, which the rewind may remove; take a new base backup");
    }
}

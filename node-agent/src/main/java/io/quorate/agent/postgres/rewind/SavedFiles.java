package io.quorate.agent.postgres.rewind;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.BackupLabel;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.LegacyText;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Saves, outside the data directory, what pg_rewind destroys and this node still needs.
 *
 * <ul>
 *   <li>Recovery after the rewind starts at the redo position of the last common checkpoint. pg_rewind keeps the WAL only from that checkpoint's
 *       record on (older minor versions not even that), and the source may have recycled the rest.
 *   <li>To repeat an interrupted run, pg_rewind needs this node's own WAL, timeline history files and control file, and the original
 *       {@link RelationSizes}.
 * </ul>
 *
 * PostgreSQL must be stopped for all methods.
 */
public final class SavedFiles {
    private static final String NAME = "rewind";
    private static final String CONTROL = "pg_control";

    /** The recorded end of a primary's WAL is the start of its shutdown checkpoint record, which may reach into the next segment. */
    private static final long LAST_RECORD_BYTES = 8192;

    private final ServerContext context;
    private final Path wal;

    public SavedFiles(ServerContext context) {
        this.context = context;
        this.wal = context.files().wal();
    }

    /** Saves everything durably, and replaces what an earlier attempt has saved. */
    public void save(SourceWal source, TimelineHistory ours, Lsn from, Lsn end) throws IOException, OperationFailed {
        discard();
        Path directory = chooseDirectory();
        context.writer().makeDirectory(directory);
        long last = source.segmentOf(new Lsn(end.value() + LAST_RECORD_BYTES));
        for (String name : new WalSegments(wal).names()) {
            long segment = source.segmentOf(name);
            if (segment >= source.segmentOf(from) && segment <= last && ours.includes(WalSegments.timeline(name))) {
                saveSegment(source, name, directory);
            }
        }
        for (String name : historyFiles(wal)) {
            copy(wal.resolve(name), directory.resolve(name));
        }
        copy(context.files().control(), directory.resolve(CONTROL));
        sizes(directory).record();
        DurableFiles.syncDirectory(directory);
    }

    /**
     * Saves one WAL segment. pg_rewind unlinks a file that the source lacks, so a hard link preserves such a file. It
     * overwrites a file that the source also has in place, so such a file must be copied, unless it can be fetched from
     * the source again.
     */
    private void saveSegment(SourceWal source, String name, Path directory) throws IOException, OperationFailed {
        if (!source.has(name)) {
            linkOrCopy(wal.resolve(name), directory.resolve(name));
        } else if (!source.reserves(name)) {
            copy(wal.resolve(name), directory.resolve(name));
        }
    }

    /**
     * Undoes an interrupted pg_rewind, so that it can run again. PostgreSQL must not have been started since. This
     * method is idempotent.
     */
    public void undo() throws IOException, OperationFailed {
        Path directory = existingDirectory()
                .orElseThrow(() -> new CloneRequired("cannot resume the rewind: its saved files have been removed"));
        sizes(directory).restore();
        for (String name : new WalSegments(directory).names()) {
            restore(directory.resolve(name));
        }
        for (String name : historyFiles(directory)) {
            restore(directory.resolve(name));
        }
        // In place, as PostgreSQL writes it: the file's inode is part of the data directory's identity.
        Files.write(
                context.files().control(),
                SmallFiles.readAllBytes(directory.resolve(CONTROL)),
                StandardOpenOption.WRITE);
        WalFiles.sync(context.files().control());
        context.writer().delete(context.files().data().resolve(BackupLabel.NAME));
    }

    /**
     * Completes {@code pg_wal} after a successful pg_rewind, from the redo position in {@code backup_label} to the fork. Only files of the source's
     * history are restored, so recovery never reads the WAL that was rewound.
     *
     * @throws CloneRequired if one of the segments is on neither server and not in the archive
     */
    public void supplyRecovery(SourceWal source, Lsn fork)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Lsn start = BackupLabel.in(context.files().data()).start();
        Optional<Path> directory = existingDirectory();
        for (long segment = source.segmentOf(start); segment <= source.segmentOf(fork); segment++) {
            String name = source.nameOf(segment);
            if (source.isLocal(name)) {
                continue;
            }
            Optional<Path> saved = directory.map(each -> each.resolve(name)).filter(Files::exists);
            if (saved.isPresent()) {
                new WalSegments(wal).markArchived(context.writer(), name);
                restore(saved.get());
            } else if (source.has(name)) {
                source.fetch(name);
            } else if (source.hasRemoved(segment)) {
                source.removedWal().restore(List.of(name));
            }
        }
    }

    /** Removes the saved files. This must precede a start, because PostgreSQL recycles the segments that they are linked to. */
    public void discard() throws IOException {
        for (Path directory : candidates()) {
            if (Files.exists(directory)) {
                FileTree.remove(directory);
            }
        }
    }

    /**
     * Restores a saved file into {@code pg_wal}. A file with another hard link may be waiting to be archived from
     * another directory, so it is copied to prevent PostgreSQL from overwriting it.
     */
    private void restore(Path saved) throws IOException, OperationFailed {
        Path file = wal.resolve(String.valueOf(saved.getFileName()));
        if (Files.exists(file) && Files.isSameFile(file, saved)) {
            return;
        }
        Path part = wal.resolve(saved.getFileName() + ".part");
        Files.deleteIfExists(part);
        if (Files.getAttribute(saved, "unix:nlink").equals(1)) {
            linkOrCopy(saved, part);
        } else {
            copy(saved, part);
        }
        context.writer().rename(part, file);
    }

    private void linkOrCopy(Path from, Path to) throws IOException, OperationFailed {
        try {
            Files.createLink(to, from);
        } catch (FileSystemException otherVolume) {
            copy(from, to);
        }
    }

    private void copy(Path from, Path to) throws IOException, OperationFailed {
        Path directory = to.resolveSibling(".").normalize();
        long needed = Files.size(from) + context.settings().reserved().bytes();
        if (Volume.freeBytes(directory).filter(free -> free < needed).isPresent()) {
            throw new OperationFailed(
                    LegacyText.NO_SPACE_LEFT + " in " + directory + " for the WAL that the rewind has to preserve");
        }
        context.writer().copy(from, to);
    }

    /** Passes the sizes of the relation files that {@link #save} has recorded. */
    public void visitSizes(RelationSizes.Visitor visitor)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        sizes(existingDirectory().orElseThrow()).visit(visitor);
    }

    private RelationSizes sizes(Path directory) {
        return new RelationSizes(context.files().data(), directory.resolve("relation_sizes"));
    }

    private static List<String> historyFiles(Path directory) throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + TimelineHistory.SUFFIX)) {
            files.forEach(file -> names.add(String.valueOf(file.getFileName())));
        }
        return names;
    }

    private Optional<Path> existingDirectory() throws IOException {
        return candidates().stream().filter(Files::exists).findFirst();
    }

    /** Prefers the file system of {@code pg_wal}, where hard links take neither time nor space. */
    private Path chooseDirectory() throws IOException {
        Object device = Files.getAttribute(wal, "unix:dev");
        List<Path> candidates = candidates();
        for (Path candidate : candidates) {
            Path parent = candidate.resolveSibling(".");
            if (Files.isWritable(parent) && device.equals(Files.getAttribute(parent, "unix:dev"))) {
                return candidate;
            }
        }
        return candidates.get(0);
    }

    private List<Path> candidates() throws IOException {
        Path outside = Files.isSymbolicLink(wal) && Files.exists(wal)
                ? wal.toRealPath()
                : context.files().data();
        return List.of(
                context.files().state().resolve(NAME), outside.resolveSibling(outside.getFileName() + "." + NAME));
    }
}

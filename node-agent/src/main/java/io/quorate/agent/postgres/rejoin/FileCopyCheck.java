package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.BackupLabel;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.DatabaseDirectory;
import io.quorate.agent.postgres.format.WalReader;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.agent.postgres.format.WalRecord.DirectoryCopy;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.SourcePages;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.FileCopies;
import io.quorate.agent.postgres.wal.HistoryFiles;
import io.quorate.agent.postgres.wal.LocalWal;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Checks, before the first start, that the recovery of a rewind or a clone damages no database; see {@link FileCopies}. */
final class FileCopyCheck {
    /** Each copy ends by writing the database's row, so without a newer row there is no copy to look for. */
    private static final String HAS_NEWER_DATABASE =
            "SELECT EXISTS (SELECT FROM pg_database WHERE age(xmin) BETWEEN 0 AND age(?::xid))";

    private FileCopyCheck() {}

    /** Reports a clone whose recovery would damage a database. Another attempt may succeed. */
    static final class UnusableCopy extends OperationFailed {
        private static final long serialVersionUID = 1L;

        UnusableCopy(String message) {
            super(message);
        }
    }

    /** Checks a complete copy, which has all the WAL that it needs to become consistent. */
    static void afterClone(Path copy, String source) throws IOException, OperationFailed, InterruptedException {
        long segmentBytes = DataDirectoryProbe.walSegmentBytes(new ServerFiles(copy, copy))
                .orElseThrow(() -> new OperationFailed("could not read the control file in " + copy));
        TimelineHistory history = new HistoryFiles(copy).newest().orElseGet(TimelineHistory::first);
        FileCopies copies = FileCopies.forOnlineCopy(new Lsn(Long.MAX_VALUE));
        Lsn _ = new LocalWal(copy, history, segmentBytes)
                .scan(BackupLabel.in(copy).start(), copies::read);
        if (copies.damage().isPresent()) {
            throw new UnusableCopy(
                    "cannot use the copy of " + source + ": " + copies.damage().get());
        }
    }

    /**
     * Checks the WAL that a rewind discards. pg_rewind takes a directory that was moved away and back for the original, and
     * does not undo the changes that were logged under the other path.
     */
    static void beforeRewind(LocalWal own, Lsn fork, ControlData control)
            throws IOException, CloneRequired, InterruptedException {
        if (fork.isAfter(control.checkpoint().lsn())) {
            // A copy takes effect only after the checkpoint that follows it.
            return;
        }
        Set<DatabaseDirectory> removed = new HashSet<>();
        List<DatabaseDirectory> replaced = new ArrayList<>();
        Lsn _ = own.scan(fork, record -> {
            removed.addAll(record.removedDirectories());
            record.directoryCopy()
                    .map(DirectoryCopy::to)
                    .filter(removed::contains)
                    .ifPresent(replaced::add);
            return replaced.isEmpty();
        });
        if (!replaced.isEmpty()) {
            throw new CloneRequired(
                    "cannot rewind: the directory of the database with OID "
                            + replaced.get(0).database()
                            + " was removed and copied back on this node, which pg_rewind does not undo. This node will be cloned");
        }
    }

    /**
     * Checks the source's WAL from the fork to the end of pg_rewind. A copy before the fork does not matter: if recovery
     * replays it, its checkpoint and its commit came after the fork, so the source never completed it.
     *
     * @param end the position at which recovery is consistent, which the source has flushed
     */
    static void afterRewind(Path data, ServerSession session, SourceWal source, Lsn fork, Lsn end)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        LocalWal local = new LocalWal(data, source.history(), source.segmentBytes());
        Optional<String> firstNewXid = local.recordAt(BackupLabel.in(data).checkpoint())
                .filter(WalRecord::isCheckpoint)
                .map(checkpoint -> Integer.toUnsignedString((int) checkpoint.nextTransaction()));
        if (firstNewXid.isPresent() && !session.isTrue(HAS_NEWER_DATABASE, firstNewXid.get())) {
            return;
        }
        FileCopies copies = FileCopies.forOnlineCopy(end);
        Lsn read = local.scan(fork, copies::read);
        try (SourcePages pages = new SourcePages(source)) {
            // pg_rewind has not copied the WAL that was written while it ran, or that only the archive has.
            while (end.isAfter(read)) {
                Lsn gap = read;
                read = WalReader.scan(pages, source.segmentBytes(), gap, record -> {
                    var _ = copies.read(record);
                    return end.isAfter(record.end()) && source.segmentOf(record.end()) == source.segmentOf(gap);
                });
                if (read.equals(gap)) {
                    throw new OperationFailed(
                            "could not read the primary's WAL at " + gap + " to check it for copied databases");
                }
                read = local.scan(read, copies::read);
            }
        }
        if (copies.damage().isPresent()) {
            throw new CloneRequired("cannot rewind: " + copies.damage().get() + ". This node will be cloned");
        }
    }
}

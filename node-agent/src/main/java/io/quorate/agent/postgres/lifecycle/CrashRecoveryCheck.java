package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.DatabaseDirectories;
import io.quorate.agent.postgres.format.BackupLabel;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.health.KnownDamage;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.wal.FileCopies;
import io.quorate.agent.postgres.wal.LocalWal;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines, before a start, whether crash recovery will damage a database; see {@link FileCopies}. A primary completes a
 * checkpoint after each copy, and so never replays it again. A standby does so until its next restartpoint, and a
 * promoted one until its first checkpoint.
 */
final class CrashRecoveryCheck {
    private static final Logger LOG = LoggerFactory.getLogger(CrashRecoveryCheck.class);

    /** Allows for file systems that store coarse modification times. */
    private static final Duration TIME_RESOLUTION = Duration.ofSeconds(2);

    private final ServerContext context;
    private final ControlData control;
    private final Path data;
    private final String tablespaceDirectory;

    CrashRecoveryCheck(ServerContext context, ControlData control) {
        this.context = context;
        this.control = control;
        this.data = context.files().data();
        this.tablespaceDirectory = control.tablespaceDirectory(
                DataDirectoryProbe.majorVersion(data).orElse(0));
    }

    /**
     * Marks data that recovery will damage, so that the node is cloned and not elected. The server may still start, because
     * the other nodes may need its WAL, and an operator its other databases.
     *
     * @throws CloneRequired if the data is that of an unfinished rewind
     */
    void run() throws IOException, CloneRequired, InterruptedException {
        markDamage();
        // A start without a minimum recovery point begins with crash recovery, after which the checkpointer may never
        // advance that point.
        if (control.recoveryEnd().isEmpty() && !control.isShutDownAsPrimary() && !hasBackupLabel()) {
            context.writer().write(context.files().crashRecovery(), "");
        } else if (control.isCleanlyShutDown() || hasBackupLabel()) {
            context.writer().delete(context.files().crashRecovery());
        }
    }

    private boolean hasBackupLabel() {
        return Files.exists(data.resolve(BackupLabel.NAME));
    }

    private void markDamage() throws IOException, CloneRequired, InterruptedException {
        Optional<String> damage;
        try {
            damage = findDamage();
        } catch (IOException | DirectoryIteratorException e) {
            // The error may be temporary, and the damage could not be found after the recovery.
            throw new IOException("could not check whether crash recovery damages a copied database: " + e, e);
        } catch (IllegalArgumentException e) {
            // A history file is invalid. PostgreSQL reports the file if it needs it, and may otherwise start.
            LOG.atWarn().setCause(e).log("could not determine whether crash recovery damages a copied database");
            return;
        }
        if (damage.isEmpty()) {
            return;
        }
        if (context.rejoin().isUnderWay()) {
            throw new CloneRequired("cannot resume the rewind: " + damage.get() + ". This node will be cloned");
        }
        String detail = "after a crash, " + damage.get();
        LOG.atError().addKeyValue("node", context.settings().node()).log("this node needs a new clone: {}", detail);
        new KnownDamage(context).recordReplayDamage(detail);
        if (context.incarnation().read().isPresent()) {
            context.incarnation().markDamaged();
        }
    }

    private Optional<String> findDamage() throws IOException, InterruptedException {
        // The WAL of a clone or a rewind was examined when the data was copied.
        if (control.isCleanlyShutDown() || hasBackupLabel()) {
            return Optional.empty();
        }
        TimelineHistory history = context.history().newest().orElseGet(TimelineHistory::first);
        boolean hasOwnCheckpoint =
                control.isInProduction() && control.checkpoint().timeline().equals(history.timeline());
        LocalWal wal = new LocalWal(data, history, control.walSegmentBytes());
        Optional<Path> firstSegment = wal.segmentOf(control.redo());
        if (hasOwnCheckpoint || firstSegment.isEmpty()) {
            return Optional.empty();
        }
        // A copy in a later segment was replayed after the first segment had been written.
        boolean mayHaveLaterCopy = DatabaseDirectories.hasNewerThan(
                data, Files.getLastModifiedTime(firstSegment.get()).toInstant().minus(TIME_RESOLUTION));
        Lsn endOfFirstSegment = new Lsn(control.redo().value() | (control.walSegmentBytes() - 1));
        FileCopies copies = FileCopies.forCrashRecovery(control.recoveryEnd()
                .filter(end -> control.isInRecovery()
                        && Files.notExists(context.files().crashRecovery()))
                .map(WalPosition::lsn)
                .orElse(new Lsn(Long.MAX_VALUE)));
        Lsn _ = wal.scan(control.redo(), record -> {
            boolean isIncomplete = copies.read(record);
            return isIncomplete && (mayHaveLaterCopy || !copies.isEmpty() || endOfFirstSegment.isAfter(record.end()));
        });
        // Replay removes a directory without advancing the minimum recovery point, so only the disk shows the last
        // removals.
        copies.directories().stream()
                .filter(directory -> Files.notExists(directory.in(data, tablespaceDirectory)))
                .forEach(copies::removed);
        return copies.damage();
    }
}

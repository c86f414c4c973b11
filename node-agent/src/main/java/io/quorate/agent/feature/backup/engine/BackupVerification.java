package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.engine.BackupInfo.Damage;
import io.quorate.agent.feature.backup.model.StanzaMissing;
import io.quorate.agent.feature.backup.model.VerificationNotPossible;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Verifies the newest backup: checks its WAL for copied databases, restores it into a separate directory, replays all WAL in the archive, reads every table,
 * and removes the copy again. The temporary server accepts no other clients, and neither archives nor sends WAL.
 */
public final class BackupVerification {
    private final ServerContext context;
    private final Path directory;
    private final ScratchServer server;

    /**
     * The result of a successful verification.
     *
     * @param what a description of what was read and checked
     */
    public record Result(StoredBackup backup, String what) {}

    public BackupVerification(ServerContext context) {
        this.context = context;
        this.directory = context.files().sibling(".proving");
        this.server = new ScratchServer(context, directory, ScratchServer.Use.PROOF);
    }

    /**
     * Checks the preconditions, and verifies the newest backup.
     *
     * @param limit shortens the wait for an archive that does not advance
     * @throws VerificationNotPossible if the cause of a failure is not the backup or its WAL
     */
    public Result run(BackupPlan plan, Consumer<String> phases, Duration limit, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        PgBackRest tool = new PgBackRest(context, plan);
        try {
            tool.requireReachable();
        } catch (OperationFailed e) {
            throw new VerificationNotPossible(String.valueOf(e.getMessage()));
        }
        try {
            new VerificationPreconditions(context, plan).require(phases, limit, deadline);
            return restoreAndCheck(plan, tool, phases, deadline);
        } catch (CorruptBackup | DamagedData | OperationNotStarted | VerificationNotPossible explained) {
            throw explained;
        } catch (StanzaMissing | RepositoryTimedOut e) {
            throw new VerificationNotPossible(String.valueOf(e.getMessage()));
        } catch (IOException | OperationFailed e) {
            requireReadableRepository(tool, deadline);
            throw e;
        }
    }

    /** Fails if the repository is unavailable, which has its own alarm and explains a failure of any step. */
    private static void requireReadableRepository(PgBackRest tool, Deadline deadline)
            throws VerificationNotPossible, InterruptedException {
        try {
            tool.requireReachable();
            var _ = tool.infoOfExistingStanza(deadline);
        } catch (IOException | OperationFailed e) {
            throw new VerificationNotPossible(FailureText.of(e));
        }
    }

    private Result restoreAndCheck(BackupPlan plan, PgBackRest tool, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        BackupInfo info = tool.info(deadline);
        StoredBackup newest = info.newest()
                .orElseThrow(
                        () -> new VerificationNotPossible(
                                "this node finds no backup in the repository: either none exists yet, or the nodes do not share the repository"));
        String last = info.lastSegment()
                .orElseThrow(() -> new OperationNotStarted("the archive has no WAL for " + newest.label()));
        cleanUp();
        requireDiskSpace(newest);
        try {
            CopyCheck copies = checkCopies(plan, tool, info, newest, phases, deadline);
            phases.accept("restoring " + newest.label());
            context.writer().makeDirectory(directory);
            context.writer().makeDirectory(tablespaceDirectory());
            tool.restore(newest, directory, PgBackRest.optionsForCopy(tablespaceDirectory()), phases, deadline);
            phases.accept("replaying WAL");
            String failure = "could not replay the archived WAL up to " + last;
            server.serve(new WalSupply(plan, Optional.of(last), Optional.empty(), true), failure, deadline);
            if (!server.hasReplayedAll()) {
                throw new OperationFailed(
                        failure + ": recovery ended at " + server.lastSegment().orElse("the end of the backup"));
            }
            if (copies instanceof CopyCheck.Unknown(String detail)) {
                // A failed replay would have named the cause more precisely.
                throw new OperationFailed(detail);
            }
            phases.accept("reading every table");
            String checks = new PageChecksums(server, directory, tablespaceDirectory(), tool)
                    .verifyAfter(() -> new DataCheck(server).run(deadline), newest, deadline);
            if (info.damage(newest.label())
                    .filter(Damage::isClearedByVerification)
                    .isPresent()) {
                tool.annotate(newest.label(), BackupInfo.FAILED, "", deadline);
            }
            return new Result(newest, checks);
        } catch (CorruptBackup | DamagedData failure) {
            Damage damage = failure instanceof CorruptBackup ? Damage.CORRUPT_FILES : Damage.CORRUPT_DATA;
            throw marked(tool, newest, BackupInfo.FAILED, damage.name(), failure, deadline);
        } catch (OperationFailed e) {
            if (!server.hasRefusedTablespace()) {
                throw e;
            }
            tool.annotate(newest.label(), BackupInfo.UNVERIFIABLE, "tablespace", deadline);
            throw new VerificationNotPossible("the WAL after backup " + newest.label()
                    + " creates a tablespace, which cannot be replayed next to live data. The primary takes a later"
                    + " backup; to take it now, run 'clusterctl backup now'");
        } finally {
            cleanUp();
        }
    }

    /** Marks the backup and fails if its own WAL damages a database. */
    private CopyCheck checkCopies(
            BackupPlan plan,
            PgBackRest tool,
            BackupInfo info,
            StoredBackup backup,
            Consumer<String> phases,
            Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        phases.accept("checking the WAL of " + backup.label() + " for copied databases");
        CopyCheck result;
        try (SystemWal wal = new SystemWal(ArchivedFiles.open(
                context, plan, info.systems(), backup.system(), Optional.empty(), directory, deadline))) {
            result = CopyCheck.of(wal, info, backup);
        }
        if (result instanceof CopyCheck.Harmful(String detail)) {
            OperationFailed failure = new OperationFailed("backup " + backup.label() + " restores a wrong database: "
                    + detail + ". The primary takes another backup; to take it now, run 'clusterctl backup now'");
            throw marked(tool, backup, BackupInfo.HARMFUL_COPY, "yes", failure, deadline);
        }
        return result;
    }

    /** Records the damage in an annotation of the backup, and returns the failure to report. */
    private static OperationFailed marked(
            PgBackRest tool, StoredBackup backup, String key, String value, OperationFailed failure, Deadline deadline)
            throws InterruptedException {
        try {
            tool.annotate(backup.label(), key, value, deadline);
            return failure;
        } catch (IOException | OperationFailed e) {
            return new OperationFailed(
                    failure.getMessage() + "; could not mark the backup as damaged in the repository", e);
        }
    }

    /** Fails if there is not enough disk space for the copy. The space reserved for the Raft log stays free. */
    private void requireDiskSpace(StoredBackup backup) throws VerificationNotPossible {
        long needed = backup.databaseBytes() + context.settings().reserved().bytes();
        if (Volume.freeBytes(directory).orElse(0L) < needed) {
            throw new VerificationNotPossible("not enough disk space for a copy of the data in " + directory + ": "
                    + (needed >> 20) + " MB are needed");
        }
    }

    private Path tablespaceDirectory() {
        return directory.resolveSibling(directory.getFileName() + ".tablespaces");
    }

    public boolean hasLeftovers() {
        return Files.exists(directory) || Files.exists(tablespaceDirectory());
    }

    /** Removes everything that a verification has created, including one that was interrupted by an agent crash. */
    public void cleanUp() throws IOException, InterruptedException {
        server.stopAndCleanUp();
        for (Path leftover : List.of(directory, tablespaceDirectory())) {
            if (Files.exists(leftover)) {
                FileTree.remove(leftover);
            }
        }
    }
}

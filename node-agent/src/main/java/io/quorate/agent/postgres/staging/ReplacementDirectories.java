package io.quorate.agent.postgres.staging;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.rejoin.LinkedDirectories;
import io.quorate.agent.postgres.rejoin.RetainedDataReport;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import io.quorate.agent.postgres.rejoin.RetainedRejoinData;
import io.quorate.agent.postgres.slots.SeenSlots;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the old and the new data during an upgrade or a restore. If neither is at the data directory's path, the next
 * start decides by the Raft log, so it does not matter at which point an agent crashed. Either the complete new data
 * becomes the data directory, or the unchanged old data does.
 */
public final class ReplacementDirectories {
    private static final Logger LOG = LoggerFactory.getLogger(ReplacementDirectories.class);

    private static final String INCOMPLETE = "making ";
    private static final String COMPLETE = "made ";
    private static final String ROLLBACK = "back";

    /** The safe assumption: the new data may be in the Raft log, and is retained instead of deleted if it is not. */
    private static final String UNKNOWN_PROGRESS = COMPLETE + ROLLBACK;

    private static final String CONTROL = "pg_control";

    private final ServerContext context;
    private final Staging staging;
    private final ServerFiles old;
    private final ServerFiles fresh;
    /**
     * The file that records whether the new data is complete, in which case it may already be recorded in the Raft log.
     */
    private final Path progress;

    public ReplacementDirectories(ServerContext context, Staging staging) {
        this.context = context;
        this.staging = staging;
        this.old = new ServerFiles(
                staging.outgoing(context.files()), context.files().state());
        this.fresh = new ServerFiles(
                staging.incoming(context.files()), context.files().state());
        this.progress = context.files().state().resolve(staging == Staging.UPGRADE ? "upgrade" : "restore.progress");
    }

    /**
     * Applies {@link #settle} to both pairs of directories. {@link #clear} ensures that only one of them holds the
     * current data.
     *
     * @param isPreparing true if an operation is writing the new data while the server runs. It removes that data itself
     */
    public static void settleAll(
            ServerContext context, Optional<Long> clusterSystem, boolean mayBeRecorded, boolean isPreparing)
            throws IOException, OperationFailed, InterruptedException {
        for (Staging staging : Staging.values()) {
            new ReplacementDirectories(context, staging).settle(clusterSystem, mayBeRecorded, isPreparing);
        }
    }

    /** Records that the new data will never be proposed to the Raft log. */
    public static void abandonAll(ServerContext context) throws IOException {
        for (Staging staging : Staging.values()) {
            new ReplacementDirectories(context, staging).abandon();
        }
    }

    /** Finishes the cleanup of earlier operations while the server runs, so that their directories cannot be mistaken for those of the next. */
    public static void clear(ServerContext context) throws IOException {
        for (Staging staging : Staging.values()) {
            ReplacementDirectories directories = new ReplacementDirectories(context, staging);
            if (Files.exists(directories.old.data())) {
                directories.retainOld();
            }
            directories.discardNew();
        }
    }

    /**
     * Records that the preparation of the new data has begun.
     *
     * @param version the major version of the new data; empty for a rollback to retained data
     */
    public void begin(Optional<Integer> version) throws IOException {
        context.writer()
                .write(progress, INCOMPLETE + version.map(String::valueOf).orElse(ROLLBACK) + "\n");
    }

    /** Moves the old data away from the data directory's path. */
    public void moveOld() throws IOException {
        new SeenSlots(context).beforeReplacement();
        context.writer().rename(context.files().data(), old.data());
    }

    /** Records that the new data is complete, so that it may be proposed to the Raft log. */
    public void markComplete() throws IOException {
        context.writer().write(progress, read().replace(INCOMPLETE, COMPLETE) + "\n");
    }

    /** Records that the new data will never be proposed to the Raft log. */
    void abandon() throws IOException {
        if (Files.exists(progress)) {
            context.writer().write(progress, read().replace(COMPLETE, INCOMPLETE) + "\n");
        }
    }

    /**
     * Moves the cluster's data to the data directory's path. Called before each start. Leftover directories never
     * prevent the start.
     *
     * @param clusterSystem the system identifier in the Raft log. The new data has its own identifier, so only the Raft log
     *     can have made it the cluster's
     * @param mayBeRecorded true if this node still holds the lease under which it may have proposed the new data
     * @throws OperationFailed if the Raft log may still accept the new data; the lease must end first
     */
    void settle(Optional<Long> clusterSystem, boolean mayBeRecorded, boolean isPreparing)
            throws IOException, OperationFailed, InterruptedException {
        if (hasSystem(clusterSystem, fresh)
                && !hasSystem(clusterSystem, context.files())
                && !isRestoreUnfinished(clusterSystem)) {
            useNew();
        } else if (Files.exists(old.data())
                && DataDirectoryProbe.isEmpty(context.files().data())) {
            if (mayBeAccepted(mayBeRecorded)) {
                throw new OperationFailed(
                        "cannot return to the previous data directory yet: the switch to the upgraded or"
                                + " restored data may still be committed to the Raft log, so this node must release its lease first");
            }
            // The new data may have filled the volume, and the remaining steps need disk space.
            cleanUp(this::discardNew);
            restoreOld();
        }
        if (Files.exists(old.data())) {
            cleanUp(this::retainOld);
        }
        if (!isPreparing && !mayBeAccepted(mayBeRecorded)) {
            cleanUp(this::discardNew);
        }
    }

    /**
     * Returns true if a restore has not finished. A backup keeps the system identifier of its source until its WAL has
     * been replayed.
     */
    private boolean isRestoreUnfinished(Optional<Long> clusterSystem) {
        return hasSystem(clusterSystem, old) || Files.isRegularFile(fresh.data().resolve("recovery.signal"));
    }

    private static boolean hasSystem(Optional<Long> system, ServerFiles files) {
        return system.isPresent() && system.equals(DataDirectoryProbe.systemIdentifier(files));
    }

    private boolean mayBeAccepted(boolean mayBeRecorded) throws IOException {
        return mayBeRecorded && Files.exists(fresh.data()) && read().startsWith(COMPLETE);
    }

    private void useNew() throws IOException, InterruptedException {
        if (!DataDirectoryProbe.isEmpty(context.files().data())) {
            // An operator has moved the old data back manually.
            context.writer()
                    .rename(
                            context.files().data(),
                            retainedPathFor(context.files().data(), false));
        }
        new StandingFence(fresh.data()).restore();
        context.incarnation().transferTo(fresh);
        context.writer().rename(fresh.data(), context.files().data());
        logInfo("the Raft log records the new data as the cluster's; moved it to the data directory");
    }

    private void restoreOld() throws IOException, InterruptedException {
        Path control = old.control();
        Path disabled = control.resolveSibling(CONTROL + ".old");
        if (Files.notExists(control) && Files.exists(disabled)) {
            // pg_upgrade --link renames the control file when it begins to share files. Since then only pg_upgrade
            // itself has started the new server, and it has changed no user table.
            context.writer().rename(disabled, control);
        }
        new StandingFence(old.data()).restore();
        context.incarnation().transferTo(old);
        context.writer().rename(old.data(), context.files().data());
        logInfo("the data replacement was not completed; the previous data is in use again");
    }

    @FunctionalInterface
    private interface CleanupStep {
        void run() throws IOException;
    }

    /** Runs a cleanup step. A failure is only logged, because the next start tries again. */
    private void cleanUp(CleanupStep step) {
        try {
            step.run();
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("operation", staging.operation())
                    .setCause(e)
                    .log(
                            "could not clean up next to {} after a data replacement",
                            context.files().data());
        }
    }

    private void retainOld() throws IOException {
        boolean isRestore = staging == Staging.RESTORE && Files.exists(progress) && !read().endsWith(ROLLBACK);
        Path retained = retainedPathFor(old.data(), isRestore);
        context.writer().rename(old.data(), retained);
        logInfo("the previous data is retained in " + retained);
        RetainedRejoinData.of(context).index().moved(retained, RetainedRejoinData.bytesBelow(retained));
        RetainedDataReport.of(context).refresh();
        new RetainedData(context, retained).recordInventory();
    }

    private Path retainedPathFor(Path data, boolean isRestore) {
        return new RetainedDirectories(context.files()).nameAfterReplacement(data, isRestore);
    }

    /**
     * Deletes the new data, which has never been used. Data from a rollback belonged to the cluster before, and is
     * retained instead.
     */
    public void discardNew() throws IOException {
        String recorded = read();
        if (Files.exists(fresh.data())) {
            if (recorded.endsWith(ROLLBACK)) {
                context.writer().rename(fresh.data(), retainedPathFor(fresh.data(), false));
            } else {
                delete(context, fresh);
            }
        }
        end();
    }

    private void end() throws IOException {
        UpgradeServerConfig.remove(context);
        context.writer().delete(progress);
    }

    /**
     * Deletes new data and the directories that it links to. A link may point into a tablespace of the current data or of
     * retained data.
     */
    public static void delete(ServerContext context, ServerFiles fresh) throws IOException {
        RetainedDirectories retained = new RetainedDirectories(context.files());
        // Without a version, it is unknown which directories in a tablespace location belong to the new data.
        boolean hasVersion = DataDirectoryProbe.majorVersion(fresh.data()).isPresent();
        for (Path directory : LinkedDirectories.of(fresh.data())) {
            if (hasVersion || directory.equals(LinkedDirectories.destination(fresh.wal()))) {
                retained.removeUnlessOwned(directory);
            }
        }
        for (Path location : LinkedDirectories.targets(fresh.data())) {
            if (CloneLayout.isNameOfClone(location)) {
                retained.removeUnlessOwned(location);
            }
        }
        RetainedRejoinData.remove(fresh.data());
    }

    /** Reads the progress, or returns {@link #UNKNOWN_PROGRESS} if its file is damaged or lost. */
    private String read() throws IOException {
        if (Files.notExists(progress)) {
            // The file is written before the old data is moved.
            return Files.exists(old.data()) ? UNKNOWN_PROGRESS : "";
        }
        return StateFile.text(progress, StandardCharsets.UTF_8)
                .map(String::strip)
                .filter(text -> text.startsWith(INCOMPLETE) || text.startsWith(COMPLETE))
                .orElse(UNKNOWN_PROGRESS);
    }

    private void logInfo(String what) {
        LOG.atInfo()
                .addKeyValue("node", context.settings().node())
                .addKeyValue("operation", staging.operation())
                .log(what);
    }
}

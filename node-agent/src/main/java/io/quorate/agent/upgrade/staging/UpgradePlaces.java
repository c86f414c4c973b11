package io.quorate.agent.upgrade.staging;

import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.rejoin.DirectoryPlaces;
import io.quorate.agent.postgres.rejoin.KeptAside;
import io.quorate.agent.postgres.rejoin.KeptReport;
import io.quorate.agent.postgres.rejoin.LinkedDirectories;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the old and the new data during an upgrade or a restore. If neither is at the data directory's path, the next
 * start decides by the Raft log, so it does not matter at which point an agent crashed. Either the complete new data
 * becomes the data directory, or the unchanged old data does.
 */
public final class UpgradePlaces {
    /** The logger is not named after this class, because the agent log prints the name during a restore too. */
    private static final Logger LOG = LoggerFactory.getLogger("io.quorate.agent.postgres.rejoin.DataReplacement");

    private static final String MAKING = "making ";
    private static final String MADE = "made ";
    private static final String BACK = "back";
    private static final String CONTROL = "pg_control";
    private static final String RELEASE = "-postgresql-";
    private static final String BY_RESTORE = "-before-restore";

    private final ServerContext on;
    private final Staging staging;
    private final ServerFiles old;
    private final ServerFiles fresh;
    /**
     * The file that records whether the new data is complete, in which case it may already be recorded in the Raft log.
     */
    private final Path progress;

    public UpgradePlaces(ServerContext on, Staging staging) {
        this.on = on;
        this.staging = staging;
        this.old = new ServerFiles(staging.outgoing(on.files()), on.files().state());
        this.fresh = new ServerFiles(staging.incoming(on.files()), on.files().state());
        this.progress = on.files().state().resolve(staging == Staging.UPGRADE ? "upgrade" : "restore.progress");
    }

    /**
     * Applies {@link #settle} to both pairs of directories. {@link #clear} ensures that only one of them holds the
     * current data.
     */
    public static void settleAll(ServerContext on, Optional<Long> clusters, boolean mayBeRecorded)
            throws IOException, OperationFailed, InterruptedException {
        for (Staging staging : Staging.values()) {
            new UpgradePlaces(on, staging).settle(clusters, mayBeRecorded);
        }
    }

    /** Records that the new data will never be proposed to the Raft log. */
    public static void giveUpAll(ServerContext on) throws IOException {
        for (Staging staging : Staging.values()) {
            new UpgradePlaces(on, staging).giveUp();
        }
    }

    /** Finishes the cleanup of earlier operations while the server runs, so that their directories cannot be mistaken for those of the next. */
    public static void clear(ServerContext on) throws IOException {
        for (Staging staging : Staging.values()) {
            UpgradePlaces places = new UpgradePlaces(on, staging);
            if (Files.exists(places.old.data())) {
                places.keepOld();
            }
            places.discardNew();
        }
    }

    /**
     * Records that the preparation of the new data has begun.
     *
     * @param release the major version of the new data; empty for a rollback to retained data
     */
    public void begin(Optional<Integer> release) throws IOException {
        on.writer().write(progress, MAKING + release.map(String::valueOf).orElse(BACK) + "\n");
    }

    /** Moves the old data away from the data directory's path. */
    public void moveOld() throws IOException {
        on.writer().rename(on.files().data(), old.data());
    }

    /** Records that the new data is complete, so that it may be proposed to the Raft log. */
    public void made() throws IOException {
        on.writer().write(progress, read().replace(MAKING, MADE) + "\n");
    }

    /** Records that the new data will never be proposed to the Raft log. */
    void giveUp() throws IOException {
        if (Files.exists(progress)) {
            on.writer().write(progress, read().replace(MADE, MAKING) + "\n");
        }
    }

    /**
     * Moves the cluster's data to the data directory's path. Called before each start. Leftover directories never
     * prevent the start.
     *
     * @param clusters the system identifier in the Raft log. The new data has its own identifier, so only the Raft log
     *     can have made it the cluster's
     * @param mayBeRecorded true if this node still holds the lease under which it may have proposed the new data
     * @throws OperationFailed if the Raft log may still accept the new data; the lease must end first
     */
    void settle(Optional<Long> clusters, boolean mayBeRecorded)
            throws IOException, OperationFailed, InterruptedException {
        if (isOf(clusters, fresh) && !isOf(clusters, on.files()) && !isRestoreUnfinished(clusters)) {
            useNew();
        } else if (Files.exists(old.data())
                && DataDirectoryLook.isEmpty(on.files().data())) {
            if (mayBeNamed(mayBeRecorded)) {
                throw new OperationFailed("the Raft log may still record this node's new data as the cluster's data;" + " this node must release its lease first");
            }
            // The new data may have filled the volume, and the remaining steps need disk space.
            tidy(this::discardNew);
            takeBack();
        }
        if (Files.exists(old.data())) {
            tidy(this::keepOld);
        }
        if (!mayBeNamed(mayBeRecorded)) {
            tidy(this::discardNew);
        }
    }

    /**
     * Returns true if a restore has not finished. A backup keeps the system identifier of its source until its WAL has
     * been replayed.
     */
    private boolean isRestoreUnfinished(Optional<Long> clusters) {
        return isOf(clusters, old) || Files.isRegularFile(fresh.data().resolve("recovery.signal"));
    }

    private static boolean isOf(Optional<Long> system, ServerFiles files) {
        return system.isPresent() && system.equals(DataDirectoryLook.systemIdentifier(files));
    }

    private boolean mayBeNamed(boolean mayBeRecorded) throws IOException {
        return mayBeRecorded && Files.exists(fresh.data()) && Files.exists(progress) && read().startsWith(MADE);
    }

    private void useNew() throws IOException, InterruptedException {
        if (!DataDirectoryLook.isEmpty(on.files().data())) {
            // An operator has moved the old data back manually.
            on.writer().rename(on.files().data(), placeFor(on.files().data(), ""));
        }
        new StandingFence(fresh.data()).restore();
        on.incarnation().goOnIn(fresh);
        on.writer().rename(fresh.data(), on.files().data());
        tell("the Raft log records the new data as the cluster's; moved it to the data directory");
    }

    private void takeBack() throws IOException, InterruptedException {
        Path control = old.control();
        Path disabled = control.resolveSibling(CONTROL + ".old");
        if (Files.notExists(control) && Files.exists(disabled)) {
            // pg_upgrade --link renames the control file when it begins to share files. Since then only pg_upgrade
            // itself has started the new server, and it has changed no user table.
            on.writer().rename(disabled, control);
        }
        new StandingFence(old.data()).restore();
        on.incarnation().goOnIn(old);
        on.writer().rename(old.data(), on.files().data());
        tell("the data replacement was not completed; the previous data is in use again");
    }

    @FunctionalInterface
    private interface Tidying {
        void run() throws IOException;
    }

    /** Runs a cleanup step. A failure is only logged, because the next start tries again. */
    private void tidy(Tidying step) {
        try {
            step.run();
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("operation", staging.operation())
                    .setCause(e)
                    .log(
                            "could not clean up next to {} after a data replacement",
                            on.files().data());
        }
    }

    private void keepOld() throws IOException {
        boolean isRestore = staging == Staging.RESTORE && Files.exists(progress) && !read().endsWith(BACK);
        Path kept = placeFor(old.data(), isRestore ? BY_RESTORE : "");
        on.writer().rename(old.data(), kept);
        tell("the previous data is retained in " + kept);
        KeptAside.of(on).index().moved(kept, KeptAside.bytesBelow(kept));
        KeptReport.of(on).refresh();
        new RetainedData(on, kept).recordInventory();
    }

    private Path placeFor(Path data, String cause) {
        String release = DataDirectoryLook.majorVersion(data)
                .map(number -> RELEASE + number)
                .orElse("");
        return on.files().beside(".moved-" + DirectoryPlaces.timeOfDay() + cause + release);
    }

    /**
     * Deletes the new data, which has never been used. Data from a rollback belonged to the cluster before, and is
     * retained instead.
     */
    public void discardNew() throws IOException {
        String made = Files.exists(progress) ? read() : "";
        if (Files.exists(fresh.data())) {
            if (made.endsWith(BACK)) {
                on.writer().rename(fresh.data(), placeFor(fresh.data(), ""));
            } else {
                removeElsewhere();
                KeptAside.remove(fresh.data());
            }
        }
        end();
    }

    private void end() throws IOException {
        BareConfig.remove(on);
        on.writer().delete(progress);
    }

    /**
     * Deletes the directories that the new data links to. A link may point into a tablespace of the current data or of
     * retained data.
     */
    private void removeElsewhere() throws IOException {
        RetainedDirectories retained = new RetainedDirectories(on.files());
        // Without a version, it is unknown which directories in a tablespace location belong to the new data.
        boolean hasVersion = DataDirectoryLook.majorVersion(fresh.data()).isPresent();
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
    }

    /** Returns true if a restore has retained the directory. Earlier agent versions did not record that. */
    public static boolean isRetainedByRestore(Path kept) {
        return String.valueOf(kept.getFileName()).contains(BY_RESTORE + RELEASE);
    }

    /**
     * Returns the data of the given database system that an upgrade or a restore has retained on this node, if it is
     * still usable. Data retained by a clone is excluded, because it may lack the last writes.
     */
    public static Optional<Path> kept(ServerContext on, long system) throws IOException {
        List<KeptAside.Moved> moved = KeptAside.of(on).movedDirectories();
        return moved.stream()
                .map(KeptAside.Moved::place)
                .filter(place -> String.valueOf(place.getFileName()).contains(RELEASE))
                .filter(place -> DataDirectoryLook.systemIdentifier(
                                new ServerFiles(place, on.files().state()))
                        .equals(Optional.of(system)))
                .reduce((earlier, later) -> later);
    }

    private String read() throws IOException {
        return Files.readString(progress).strip();
    }

    private void tell(String what) {
        LOG.atInfo()
                .addKeyValue("node", on.settings().node())
                .addKeyValue("operation", staging.operation())
                .log(what);
    }
}

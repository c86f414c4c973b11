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
 * Where the old and the new data of an upgrade or a restore are. While neither stands in the data directory's place, the next start decides by the log, so that
 * it does not matter where an agent was lost: either all of the new data become the data directory, or the old ones as they were.
 */
public final class UpgradePlaces {
    /** Not named after this class: the log prints the name, also during a restore. */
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
    /** Whether the new data are whole: the log may have been told of them then. */
    private final Path progress;

    public UpgradePlaces(ServerContext on, Staging staging) {
        this.on = on;
        this.staging = staging;
        this.old = new ServerFiles(staging.outgoing(on.files()), on.files().state());
        this.fresh = new ServerFiles(staging.incoming(on.files()), on.files().state());
        this.progress = on.files().state().resolve(staging == Staging.UPGRADE ? "upgrade" : "restore.progress");
    }

    /** Applies {@link #settle} to both pairs of directories. {@link #clear} ensures that only one of them holds the present data. */
    public static void settleAll(ServerContext on, Optional<Long> clusters, boolean mayBeRecorded)
            throws IOException, OperationFailed, InterruptedException {
        for (Staging staging : Staging.values()) {
            new UpgradePlaces(on, staging).settle(clusters, mayBeRecorded);
        }
    }

    /** Records that the Raft log will never be asked to accept the new data. */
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

    /** @param release empty when older data are used again */
    public void begin(Optional<Integer> release) throws IOException {
        on.writer().write(progress, MAKING + release.map(String::valueOf).orElse(BACK) + "\n");
    }

    /** The old data leave their place. */
    public void moveOld() throws IOException {
        on.writer().rename(on.files().data(), old.data());
    }

    /** From now on the log may be told. */
    public void made() throws IOException {
        on.writer().write(progress, read().replace(MAKING, MADE) + "\n");
    }

    /** The log will never be told. */
    void giveUp() throws IOException {
        if (Files.exists(progress)) {
            on.writer().write(progress, read().replace(MADE, MAKING) + "\n");
        }
    }

    /**
     * Before each start: the cluster's data come into their place. What is left beside them keeps no server from starting.
     *
     * @param clusters the system identifier that the log names. The new data have one of their own: only the log can have made it the cluster's
     * @param mayBeRecorded this node still has the lease in which it may have told the log of the new data
     * @throws OperationFailed when the log may yet decide for the new data: the lease has to end first
     */
    void settle(Optional<Long> clusters, boolean mayBeRecorded)
            throws IOException, OperationFailed, InterruptedException {
        if (isOf(clusters, fresh) && !isOf(clusters, on.files()) && !isRestoreUnfinished(clusters)) {
            useNew();
        } else if (Files.exists(old.data())
                && DataDirectoryLook.isEmpty(on.files().data())) {
            if (mayBeNamed(mayBeRecorded)) {
                throw new OperationFailed("the log may still be told that this node's new data are the cluster's:"
                        + " this node gives its lease back first");
            }
            // They may have filled the volume, and the rest needs room.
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

    /** A backup has the identifier of the data that it is of, until its WAL is replayed. */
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
            // Somebody has put the old ones back by hand.
            on.writer().rename(on.files().data(), placeFor(on.files().data(), ""));
        }
        new StandingFence(fresh.data()).restore();
        on.incarnation().goOnIn(fresh);
        on.writer().rename(fresh.data(), on.files().data());
        tell("the new data are the cluster's, and take their place");
    }

    private void takeBack() throws IOException, InterruptedException {
        Path control = old.control();
        Path disabled = control.resolveSibling(CONTROL + ".old");
        if (Files.notExists(control) && Files.exists(disabled)) {
            // pg_upgrade --link calls it so when it begins to share files. Only pg_upgrade itself has started the new
            // server since, and has changed no table of a user's.
            on.writer().rename(disabled, control);
        }
        new StandingFence(old.data()).restore();
        on.incarnation().goOnIn(old);
        on.writer().rename(old.data(), on.files().data());
        tell("the replacement of the data was not completed: the previous data are in use again");
    }

    @FunctionalInterface
    private interface Tidying {
        void run() throws IOException;
    }

    /** Nothing fails for it: the next start tries it again. */
    private void tidy(Tidying step) {
        try {
            step.run();
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("operation", staging.operation())
                    .setCause(e)
                    .log(
                            "could not clean up beside {} after a replacement of the data",
                            on.files().data());
        }
    }

    private void keepOld() throws IOException {
        boolean isRestore = staging == Staging.RESTORE && Files.exists(progress) && !read().endsWith(BACK);
        Path kept = placeFor(old.data(), isRestore ? BY_RESTORE : "");
        on.writer().rename(old.data(), kept);
        tell("the previous data are retained in " + kept);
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

    /** Nobody has ever used them, unless they were the cluster's before. */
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

    /** Deletes the directories behind the links of the new data. A link may lead into a tablespace of the present or of retained data. */
    private void removeElsewhere() throws IOException {
        RetainedDirectories retained = new RetainedDirectories(on.files());
        // Without a version it is not known which directories in the location of a tablespace are theirs.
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

    /** Returns whether a restore has retained the directory. Earlier agents did not record that. */
    public static boolean isRetainedByRestore(Path kept) {
        return String.valueOf(kept.getFileName()).contains(BY_RESTORE + RELEASE);
    }

    /**
     * The data of this database system that an upgrade or a restore here has kept, if they can still be used. What a clone has moved aside may lack the last
     * writes.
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

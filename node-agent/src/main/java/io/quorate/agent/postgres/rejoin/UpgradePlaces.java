package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.postgres.access.DataDirectoryLook;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.access.ServerFiles;
import io.quorate.agent.postgres.config.ServerContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where the old and the new data of an upgrade are. While neither stands in the data directory's place, the next start decides by the log, so that
 * it does not matter where an agent was lost: either all of the new data become the data directory, or the old ones as they were.
 */
public final class UpgradePlaces {
    private static final Logger LOG = LoggerFactory.getLogger(UpgradePlaces.class);
    private static final String MAKING = "making ";
    private static final String MADE = "made ";
    private static final String BACK = "back";
    private static final String CONTROL = "pg_control";
    private static final String RELEASE = "-postgresql-";

    private final ServerContext on;
    private final ServerFiles old;
    private final ServerFiles fresh;
    /** Whether the new data are whole: the log may have been told of them then. */
    private final Path progress;

    public UpgradePlaces(ServerContext on) {
        this.on = on;
        this.old = new ServerFiles(on.files().beforeUpgrade(), on.files().state());
        this.fresh = new ServerFiles(on.files().upgrading(), on.files().state());
        this.progress = on.files().state().resolve("upgrade");
    }

    /** @param release empty when older data are used again */
    void begin(Optional<Integer> release) throws IOException {
        on.writer().write(progress, MAKING + release.map(String::valueOf).orElse(BACK) + "\n");
    }

    /** The old data leave their place. */
    void moveOld() throws IOException {
        on.writer().rename(on.files().data(), old.data());
    }

    /** From now on the log may be told. */
    void made() throws IOException {
        on.writer().write(progress, read().replace(MAKING, MADE) + "\n");
    }

    /** The log will never be told. */
    public void giveUp() throws IOException {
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
    public void settle(Optional<Long> clusters, boolean mayBeRecorded)
            throws IOException, OperationFailed, InterruptedException {
        if (isOf(clusters, fresh) && !isOf(clusters, on.files()) && !isRestoreUnfinished(clusters)) {
            useNew();
        } else if (Files.exists(old.data())
                && DataDirectoryLook.isEmpty(on.files().data())) {
            if (mayBeNamed(mayBeRecorded)) {
                throw new OperationFailed("the log may still be told that this node's upgraded data are the cluster's:"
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
            on.writer().rename(on.files().data(), placeFor(on.files().data()));
        }
        new StandingFence(fresh.data()).restore();
        on.incarnation().goOnIn(fresh);
        on.writer().rename(fresh.data(), on.files().data());
        tell("the upgraded data are the cluster's, and take their place");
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
        tell("the upgrade did not come to its end: the data of before are in use again");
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
                    .addKeyValue("operation", "upgrade")
                    .setCause(e)
                    .log(
                            "what an upgrade has left beside {} cannot be put in order",
                            on.files().data());
        }
    }

    private void keepOld() throws IOException {
        Path kept = placeFor(old.data());
        on.writer().rename(old.data(), kept);
        tell("the data of before the upgrade are in " + kept);
        KeptAside.of(on).index().moved(kept, KeptAside.bytesBelow(kept));
        KeptReport.of(on).refresh();
    }

    private Path placeFor(Path data) {
        String release = DataDirectoryLook.majorVersion(data)
                .map(number -> RELEASE + number)
                .orElse("");
        return on.files().beside(".moved-" + DirectoryPlaces.timeOfDay() + release);
    }

    /** Nobody has ever used them, unless they were the cluster's before. */
    void discardNew() throws IOException {
        String made = Files.exists(progress) ? read() : "";
        if (Files.exists(fresh.data())) {
            if (made.endsWith(BACK)) {
                on.writer().rename(fresh.data(), placeFor(fresh.data()));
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

    /** What lies behind their own links. In the place of a tablespace each release has a directory of its own. */
    private void removeElsewhere() throws IOException {
        Path wal = fresh.wal();
        if (Files.isSymbolicLink(wal) && Files.isDirectory(wal)) {
            KeptAside.remove(wal.resolveSibling(Files.readSymbolicLink(wal)).normalize());
        }
        Optional<Integer> release = DataDirectoryLook.majorVersion(fresh.data());
        if (release.isPresent()) {
            Set<Path> inUse = inUse();
            for (Path directory : LinkedDirectories.of(fresh.data())) {
                if (String.valueOf(directory.getFileName()).startsWith("PG_" + release.get() + "_")
                        && !inUse.contains(directory.toRealPath())) {
                    KeptAside.remove(directory);
                }
            }
        }
    }

    /** A restored state of the same release may lead to a tablespace of the present data: that of one that was renamed since. */
    private Set<Path> inUse() throws IOException {
        Set<Path> all = new HashSet<>();
        for (Path data : List.of(on.files().data(), old.data())) {
            for (Path directory : LinkedDirectories.of(data)) {
                all.add(directory.toRealPath());
            }
        }
        return all;
    }

    /**
     * The data of this database system that an upgrade here has kept, if they can still be used. What a clone has moved aside may lack the last
     * writes.
     */
    Optional<Path> kept(long system) throws IOException {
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
                .addKeyValue("operation", "upgrade")
                .log(what);
    }
}

package io.quorate.agent.postgres.monitor;

import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.DataIncarnation;
import io.quorate.agent.postgres.datadir.NotBegun;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.rejoin.CloneRun;
import io.quorate.agent.postgres.rejoin.Initialisation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the cluster's data from any other that stand in their place: these have the standing fence, or a server that an agent of this node has
 * started, or are the very directory that the node has always had. A fence that is missing is no consent: only {@code detach-data} gives data
 * back. All else is somebody else's, and nothing of it is ended, started, fenced, changed or moved. Thread-safe.
 */
public final class OwnData {
    private static final Logger LOG = LoggerFactory.getLogger(OwnData.class);

    private final ServerFiles files;
    private final StandingFence fence;
    private final DurableFiles writer;
    private final UnfinishedRejoin rejoin;
    private final DataIncarnation incarnation;
    private final boolean mayAdopt;
    private final Supplier<ServerProcesses> whoeverRuns;
    private volatile Optional<Long> clusters;
    private volatile Set<Long> former = Set.of();
    private Optional<Long> written;
    private volatile boolean areOthers;
    private volatile boolean areLeftAlone;
    private String told = "";
    private boolean isLossTold;

    /** @param whoeverRuns in the directory that has the name now, looked for anew each time */
    OwnData(Path data, Path state, boolean mayAdopt, Supplier<ServerProcesses> whoeverRuns) {
        this.files = new ServerFiles(data.toAbsolutePath(), state.toAbsolutePath());
        this.fence = new StandingFence(files.data());
        this.writer = DurableFiles.ownedBy(FileOwner.of(files.data()));
        this.rejoin = new UnfinishedRejoin(files, writer, UnfinishedRejoin.Hook.NONE);
        this.incarnation = new DataIncarnation(files, writer, rejoin, new Problems());
        this.written = DataDirectoryLook.clustersSystem(files);
        this.clusters = written;
        this.mayAdopt = mayAdopt;
        this.whoeverRuns = whoeverRuns;
    }

    /**
     * Has looked once: who ends servers may be asked to before anybody else looks.
     *
     * @param state directory of what the agent writes for PostgreSQL
     * @param mayAdopt whether data that were there before this node's first start may become the cluster's
     */
    public static OwnData in(Path data, Path state, boolean mayAdopt) {
        OwnData own = new OwnData(data, state, mayAdopt, () -> new DataDirectoryProcesses(data));
        try {
            Optional<String> unused = own.look();
        } catch (IOException | UncheckedIOException e) {
            LOG.atWarn().setCause(e).log("whose data are in {} is not known yet", data);
            own.leaveStranger();
        }
        return own;
    }

    /** Until a look can tell more, a server that no agent has started may be anybody's. */
    private void leaveStranger() {
        try {
            areOthers = whoeverRuns
                    .get()
                    .postmaster()
                    .filter(postmaster -> !isStartedHere(postmaster))
                    .isPresent();
            areLeftAlone = areOthers;
        } catch (UncheckedIOException e) {
            LOG.atWarn().setCause(e).log("what runs in {} is not known yet", files.data());
        }
    }

    /** The log says that the cluster's data are of this database system. */
    public void belongTo(long systemIdentifier) {
        clusters = Optional.of(systemIdentifier);
    }

    /** A new database system is about to be made: what was written down is of a cluster that was given up. */
    public synchronized void forgetSystem() throws IOException {
        writer.delete(files.clustersSystem());
        written = Optional.empty();
        clusters = written;
    }

    /** The cluster's data were of these before: they are its own still, and to be replaced. */
    public void belongedTo(Set<Long> systems) {
        former = systems;
    }

    /** Of which database system the cluster's data are; empty while that is not known. */
    public Optional<Long> clusters() {
        return clusters;
    }

    /** What stands here is the cluster's of before an upgrade. */
    boolean isOfFormer(Optional<Long> present) {
        return present.filter(former::contains).isPresent();
    }

    /** The next agent looks before it has a log. Without it that one finds out a moment later: so it is tried once. */
    private void writeDown(Optional<Long> system) {
        if (system.equals(written)) {
            return;
        }
        written = system;
        try {
            writer.makeDirectory(files.state());
            writer.write(files.clustersSystem(), Long.toUnsignedString(system.orElseThrow()) + "\n");
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("the cluster's system identifier could not be written down");
        }
    }

    /** As it was seen last: who asks waits for no disk. Data that may be adopted are somebody else's until {@link #take}. */
    public boolean areOthers() {
        return areOthers;
    }

    /** Nor can they be taken. Likewise. */
    boolean areLeftAlone() {
        return areLeftAlone;
    }

    /**
     * Looks anew.
     *
     * @return whose the data are and what a person can do, when no agent may touch them
     * @throws IOException when it cannot be told; then what was seen last holds
     */
    synchronized Optional<String> look() throws IOException {
        Optional<Long> present = DataDirectoryLook.systemIdentifier(files);
        // The next agent looks before it knows of the upgrade.
        writeDown(isOfFormer(present) ? present : clusters);
        boolean areOwn = isNobodys() || areClusters(present);
        Optional<String> others = areOwn || mayBeAdopted(present) ? Optional.empty() : Optional.of(words(present));
        areOthers = !areOwn;
        areLeftAlone = others.isPresent();
        if (!others.orElse("").equals(told)) {
            told = others.orElse("");
            others.ifPresent(text -> LOG.atWarn().log(text));
        }
        return others;
    }

    /** No database, or one that an initdb of this node's is making, which no server has ever run in. */
    private boolean isNobodys() throws IOException {
        return !DataDirectoryLook.isThere(files.data().resolve("PG_VERSION"))
                || (rejoin.operation().filter(Initialisation.OPERATION::equals).isPresent()
                        && !DataDirectoryLook.isThere(files.data().resolve("postmaster.opts")));
    }

    private boolean areClusters(Optional<Long> present) throws IOException {
        boolean isFenced = fence.isMarked();
        if (isFenced && present.isPresent() && (present.equals(clusters) || isOfFormer(present))) {
            return true;
        }
        ServerProcesses running = whoeverRuns.get();
        if (running.postmaster().filter(this::isStartedHere).isPresent()) {
            return true;
        }
        if (areOfOtherSystem(present)) {
            return false;
        }
        // Before the log has told anything, a server behind a fence may be another cluster's.
        return isFenced ? hasHadData() || running.all().isEmpty() : hasLostFence();
    }

    /** Somebody has removed it, which is no consent. */
    private boolean hasLostFence() throws IOException {
        boolean isLost = hasHadData() && incarnation.isOfThisDirectory();
        if (isLost && !isLossTold) {
            LOG.atWarn()
                    .log(
                            "the fence of {} is missing, and is put back. Should this standby have been writable meanwhile, copy it"
                                    + " anew: clusterctl reinit",
                            files.data());
        }
        isLossTold = isLost;
        return isLost;
    }

    /** It has this node's configuration. */
    private boolean isStartedHere(long postmaster) {
        return ProcessStatus.settledArgumentsOf(postmaster).contains("config_file=" + files.config());
    }

    private boolean areOfOtherSystem(Optional<Long> present) {
        return present.isPresent() && clusters.isPresent() && !present.equals(clusters) && !isOfFormer(present);
    }

    /** Only before this node's first start. Later it is a directory that was given back, or has taken the place of the cluster's. */
    private boolean mayBeAdopted(Optional<Long> present) throws IOException {
        return mayAdopt
                && !hasHadData()
                && present.isPresent()
                && !areOfOtherSystem(present)
                && fence.isPlaceFree()
                && whoeverRuns.get().all().isEmpty();
    }

    private boolean hasHadData() throws IOException {
        return DataDirectoryLook.isThere(files.config());
    }

    /**
     * Before the data are started or replaced: those that may be adopted become the cluster's, by the fence.
     *
     * @throws NotBegun when they have to be left alone
     */
    public synchronized void take() throws IOException, NotBegun {
        Optional<String> others = look();
        if (others.isPresent()) {
            throw new NotBegun(others.get());
        }
        if (!areOthers) {
            return;
        }
        fence.restore();
        if (!whoeverRuns.get().all().isEmpty()) {
            fence.removeForGood();
            throw new NotBegun("somebody has just started a server in " + files.data()
                    + ": it is left alone. Should it be read-only, start it again");
        }
        areOthers = false;
    }

    /** @throws NotBegun when they are not the cluster's, or not yet */
    public synchronized void require() throws IOException, NotBegun {
        String reason = look().orElse("nobody has taken over the data in " + files.data() + " yet");
        if (areOthers) {
            throw new NotBegun(reason);
        }
    }

    /** For a clone, which replaces them. */
    public CloneRun.Claim claim() {
        return new CloneRun.Claim() {
            @Override
            public void check() throws IOException, OperationFailed {
                require();
            }

            @Override
            public Optional<Long> system() {
                return clusters;
            }
        };
    }

    /** Whosever it is. */
    public boolean isServerThere() {
        return !whoeverRuns.get().all().isEmpty();
    }

    private String words(Optional<Long> present) throws IOException {
        boolean isServerThere = isServerThere();
        String whose;
        String way = "";
        if (areOfOtherSystem(present)) {
            whose = "holds the database system " + Long.toUnsignedString(present.orElseThrow())
                    + ", and this cluster's is " + Long.toUnsignedString(clusters.orElseThrow());
        } else if (DataDirectoryLook.isThere(files.released())) {
            whose = "was given back";
            way = "to have the cluster use it, stop its server and run 'quorate-agent detach-data --undo'; or ";
        } else if (hasHadData()) {
            whose = "has no fence of Quorate's: it was given back by an earlier release, or somebody has put it there";
            way =
                    "to have all nodes go on with it, as after a restore, found the cluster anew on it (see 'backup' in the manual); or ";
        } else {
            whose = "was there before Quorate";
            way = mayAdopt && isServerThere
                    ? "to have the cluster use it, stop that server, and keep its service from starting it again; or "
                    : "to have the cluster use it, do what 'quorate-agent adopt-check' says, set postgres.adopt to true and"
                            + " start the agent again; or ";
        }
        return "the data directory " + files.data() + " " + whose + ". It is left alone"
                + (isServerThere ? ", and so is the server that runs there" : "") + ": " + way
                + "name another postgres.data, or move the directory aside";
    }
}

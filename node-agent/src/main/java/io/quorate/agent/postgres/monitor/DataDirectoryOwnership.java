package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.DataIncarnation;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.rejoin.CloneRun;
import io.quorate.agent.postgres.rejoin.Initialisation;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.consensus.model.ClusterState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines whether the data directory holds the cluster's data or foreign data. The cluster's data has the standing
 * fence, or a server that this node's agent started, or is in the same directory that the node has always used. A
 * missing fence does not release the data: only {@code detach-data} does. Everything else is foreign, and is never
 * killed, started, fenced, changed or moved. This class is thread-safe.
 */
public final class DataDirectoryOwnership {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectoryOwnership.class);

    private final ServerFiles files;
    private final StandingFence fence;
    private final DurableFiles writer;
    private final UnfinishedRejoin rejoin;
    private final DataIncarnation incarnation;
    private final boolean mayAdopt;
    private final Supplier<ServerProcesses> processFinder;
    private volatile Optional<Long> clusterSystem;
    private volatile Set<Long> previousSystems = Set.of();
    private Optional<Long> written;
    private volatile boolean hasClusterData;
    private volatile boolean isFollowing;
    private volatile boolean isForeign;
    private volatile boolean isUnadoptable;
    private String lastWarning = "";
    private boolean isFenceLossLogged;

    /**
     * Creates an instance that has not checked the directory yet.
     *
     * @param processFinder finds the processes in the directory that is currently at the data path, searching again on
     *     each call
     */
    DataDirectoryOwnership(Path data, Path state, boolean mayAdopt, Supplier<ServerProcesses> processFinder) {
        this.files = new ServerFiles(data.toAbsolutePath(), state.toAbsolutePath());
        this.fence = new StandingFence(files.data());
        this.writer = DurableFiles.ownedBy(FileOwner.of(files.data()));
        this.rejoin = new UnfinishedRejoin(files, writer, UnfinishedRejoin.Hook.NONE);
        this.incarnation = new DataIncarnation(files, writer, rejoin, new Problems());
        this.written = DataDirectoryProbe.clusterSystemIdentifier(files);
        this.clusterSystem = written;
        this.mayAdopt = mayAdopt;
        this.processFinder = processFinder;
    }

    /**
     * Creates an instance and runs the first check, because the code that kills servers may be called before any other
     * check.
     *
     * @param state the directory with the files that the agent writes for PostgreSQL
     * @param mayAdopt whether data that existed before this node's first start may become the cluster's data
     */
    public static DataDirectoryOwnership in(Path data, Path state, boolean mayAdopt) {
        DataDirectoryOwnership own =
                new DataDirectoryOwnership(data, state, mayAdopt, () -> new DataDirectoryProcesses(data));
        try {
            var _ = own.check();
        } catch (IOException | UncheckedIOException e) {
            LOG.atWarn().setCause(e).log("could not yet determine whether the data in {} belongs to the cluster", data);
            own.assumeForeignServer();
        }
        return own;
    }

    /** Treats a server that no agent has started as foreign, until a check can determine more. */
    private void assumeForeignServer() {
        try {
            isForeign = processFinder
                    .get()
                    .postmaster()
                    .filter(postmaster -> !isStartedHere(postmaster))
                    .isPresent();
            isUnadoptable = isForeign;
        } catch (UncheckedIOException e) {
            LOG.atWarn().setCause(e).log("could not yet determine which processes are running in {}", files.data());
        }
    }

    /** Records the cluster's system identifier, as stored in the Raft log. */
    public void setClusterSystem(long systemIdentifier) {
        clusterSystem = Optional.of(systemIdentifier);
    }

    /**
     * Deletes the stored system identifier before a new database system is created. It belongs to a cluster that was
     * abandoned.
     */
    public synchronized void forgetSystem() throws IOException {
        writer.delete(files.clusterSystemIdentifier());
        written = Optional.empty();
        clusterSystem = written;
    }

    /**
     * Records the cluster's previous system identifiers. Data with one of them still belongs to the cluster, and is to
     * be replaced.
     */
    public void setPreviousSystems(Set<Long> systems) {
        previousSystems = systems;
    }

    /** Returns the cluster's system identifier, or empty while it is unknown. */
    public Optional<Long> clusterSystem() {
        return clusterSystem;
    }

    /** Returns true if the given system identifier is the one that the cluster had before an upgrade. */
    boolean isPreviousSystem(Optional<Long> present) {
        return present.filter(previousSystems::contains).isPresent();
    }

    /**
     * Stores the system identifier, because the next agent checks the data before it has read the Raft log. The write
     * is attempted only once, because without the file that agent learns the identifier a moment later.
     */
    private void storeSystem(Optional<Long> system) {
        if (system.equals(written)) {
            return;
        }
        written = system;
        try {
            writer.makeDirectory(files.state());
            writer.write(files.clusterSystemIdentifier(), Long.toUnsignedString(system.orElseThrow()) + "\n");
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not store the cluster's system identifier");
        }
    }

    /**
     * Returns true if the last check found foreign data, so the caller never waits for the disk. Adoptable data counts
     * as foreign until {@link #acquire} is called.
     */
    public boolean isForeign() {
        return isForeign;
    }

    /** Returns true if the last check found foreign data that cannot be adopted. */
    boolean isUnadoptable() {
        return isUnadoptable;
    }

    /**
     * Checks the ownership of the data directory again.
     *
     * @return a message that says whose data it is and what the operator can do, if no agent may touch it
     * @throws IOException if the ownership cannot be determined; the previous result then still applies
     */
    synchronized Optional<String> check() throws IOException {
        Optional<Long> present = DataDirectoryProbe.systemIdentifier(files);
        // The next agent checks the data before it knows about the upgrade.
        storeSystem(isPreviousSystem(present) ? present : clusterSystem);
        boolean isOwn = isUnused() || belongsToCluster(present);
        Optional<String> foreignReason =
                isOwn || mayBeAdopted(present) ? Optional.empty() : Optional.of(describeForeignData(present));
        isForeign = !isOwn;
        isUnadoptable = foreignReason.isPresent();
        if (!foreignReason.orElse("").equals(lastWarning)) {
            lastWarning = foreignReason.orElse("");
            foreignReason.ifPresent(text -> LOG.atWarn().log(text));
        }
        return foreignReason;
    }

    /**
     * Returns true if there is no database, or only one that this node's initdb is creating and in which no server has
     * ever run.
     */
    private boolean isUnused() throws IOException {
        return !DataDirectoryProbe.exists(files.data().resolve("PG_VERSION")) || isUnfinishedInitdb();
    }

    /** Returns true if this node's initdb was interrupted, and no server has run in the directory since. */
    private boolean isUnfinishedInitdb() throws IOException {
        return rejoin.operation().filter(Initialisation.OPERATION::equals).isPresent()
                && !DataDirectoryProbe.exists(files.data().resolve("postmaster.opts"));
    }

    private boolean belongsToCluster(Optional<Long> present) throws IOException {
        boolean isFenced = fence.isMarked();
        boolean isKnownSystem = present.isPresent() && (present.equals(clusterSystem) || isPreviousSystem(present));
        if (isFenced && isKnownSystem) {
            return true;
        }
        ServerProcesses running = processFinder.get();
        if (running.postmaster().filter(this::isStartedHere).isPresent()) {
            return true;
        }
        if (isOtherSystem(present)) {
            return false;
        }
        // Until the system identifier is known from the Raft log, a server behind a fence may belong to another
        // cluster.
        return isFenced ? hasHadData() || running.all().isEmpty() : hasLostFence();
    }

    /**
     * Returns true if this is the node's own directory and its fence was removed. Removing the fence does not detach
     * the data.
     */
    private boolean hasLostFence() throws IOException {
        boolean isLost = hasHadData() && incarnation.isOfThisDirectory();
        if (isLost && !isFenceLossLogged) {
            LOG.atWarn()
                    .log(
                            "the fence in {} is missing, and will be restored. If this standby accepted writes in the meantime, rebuild it"
                                    + " with clusterctl reinit",
                            files.data());
        }
        isFenceLossLogged = isLost;
        return isLost;
    }

    /** Returns true if the postmaster was started with this node's generated configuration file. */
    private boolean isStartedHere(long postmaster) {
        return ProcessStatus.settledArgumentsOf(postmaster).contains("config_file=" + files.config());
    }

    private boolean isOtherSystem(Optional<Long> present) {
        return present.isPresent()
                && clusterSystem.isPresent()
                && !present.equals(clusterSystem)
                && !isPreviousSystem(present);
    }

    /**
     * Returns true if the data may be adopted, which is possible only before this node's first start. After that, such
     * a directory was either detached or has replaced the cluster's data.
     */
    private boolean mayBeAdopted(Optional<Long> present) throws IOException {
        return mayAdopt
                && !hasHadData()
                && present.isPresent()
                && !isOtherSystem(present)
                && hasAdoptableRole()
                && processFinder.get().all().isEmpty();
    }

    /** A standby can join a cluster that has data. A primary's data cannot be adopted by a standby cluster. */
    private boolean hasAdoptableRole() throws IOException {
        return isStandby() ? hasClusterData : fence.hasNoSignalFiles() && !isFollowing;
    }

    private boolean isStandby() {
        return Files.isRegularFile(files.data().resolve("standby.signal"));
    }

    /**
     * Allows the adoption of a standby once the cluster has data. A standby cluster adopts nothing else, because a stopped primary
     * may be its source in a restart.
     */
    public void allowAdoptionFor(ClusterState state) {
        isFollowing = state.isFollowing();
        hasClusterData = state.systemIdentifier().isPresent();
    }

    private boolean hasHadData() throws IOException {
        return DataDirectoryProbe.exists(files.config());
    }

    /**
     * Claims the data before it is started or replaced. Adoptable data becomes the cluster's by receiving the fence.
     *
     * @throws OperationNotStarted if the data is foreign and must not be touched
     */
    public synchronized void acquire() throws IOException, OperationNotStarted {
        Optional<String> foreignReason = check();
        if (foreignReason.isPresent()) {
            throw new OperationNotStarted(foreignReason.get());
        }
        if (!isForeign) {
            return;
        }
        boolean wasStandby = isStandby();
        if (hasClusterData) {
            // These slots served the former cluster manager or its primary, and nothing would advance them on a
            // standby.
            new SlotFiles(files.data(), writer).dropAll();
        }
        fence.restore();
        // A standby keeps the fence, because its next start would otherwise be writable.
        if (!wasStandby && !processFinder.get().all().isEmpty()) {
            fence.removePermanently();
            throw new OperationNotStarted("a server has just been started in " + files.data()
                    + " outside Quorate, and is left untouched. If it is read-only, restart it");
        }
        isForeign = false;
    }

    /**
     * Fails unless the data belongs to the cluster.
     *
     * @throws OperationNotStarted if the data is foreign, or has not been adopted yet
     */
    public synchronized void requireOwned() throws IOException, OperationNotStarted {
        String reason = check().orElse("the data in " + files.data() + " has not been adopted yet");
        if (isForeign) {
            throw new OperationNotStarted(reason);
        }
    }

    /** Returns the ownership check for a clone, which replaces the data. */
    public CloneRun.OwnershipCheck claim() {
        return new CloneRun.OwnershipCheck() {
            @Override
            public void check() throws IOException, OperationFailed {
                requireOwned();
            }

            @Override
            public Optional<Long> system() {
                return clusterSystem;
            }
        };
    }

    /** Returns true if any PostgreSQL process runs in the data directory, regardless of who started it. */
    public boolean isServerRunning() {
        return !processFinder.get().all().isEmpty();
    }

    private String describeForeignData(Optional<Long> present) throws IOException {
        boolean isServerRunning = isServerRunning();
        String origin;
        String hint = "";
        if (isOtherSystem(present)) {
            origin = "has the system identifier " + Long.toUnsignedString(present.orElseThrow())
                    + ", but this cluster's is " + Long.toUnsignedString(clusterSystem.orElseThrow());
        } else if (DataDirectoryProbe.exists(files.detachRecord())) {
            origin = "was detached from Quorate";
            hint = "to use it in the cluster again, stop its server and run 'quorate-agent detach-data --undo',"
                    + " or 'clusterctl restore --directory' if you have repaired it; otherwise ";
        } else if (hasHadData()) {
            origin =
                    "has no Quorate fence: it was detached by an earlier Quorate version, or was placed there manually";
            hint =
                    "to continue with this data on all nodes, use 'clusterctl restore --directory' (see backup/disaster-recovery.md in the manual); otherwise ";
        } else if (mayAdopt && (hasClusterData || isFollowing)) {
            origin = "has not been adopted yet";
            hint = isFollowing && !isStandby()
                    ? "it is adopted when its server has stopped and the cluster has been promoted; otherwise "
                    : "stop its server and the program that manages it, so that it is adopted; otherwise ";
        } else if (hasClusterData) {
            origin = "existed before Quorate was set up";
            hint = "to use it as a standby, set postgres.adopt to true and restart the agent; otherwise ";
        } else {
            origin = "existed before Quorate was set up";
            hint = mayAdopt && isServerRunning
                    ? "to use it in the cluster, leave that server running until 'clusterctl wait --for ready-to-adopt' succeeds,"
                            + " then stop it; otherwise "
                    : "to use it in the cluster, follow the advice of 'quorate-agent adopt-check', set postgres.adopt to true and"
                            + " restart the agent; otherwise ";
        }
        return "the data directory " + files.data() + " " + origin + ". It is left untouched"
                + (isServerRunning ? ", as is the server running in it" : "") + ": " + hint
                + "set postgres.data to another directory, or move this one away";
    }
}

package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.rejoin.LinkedDirectories;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.agent.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Turns a data directory that the operator supplies into a new database system. The directory is changed in place, so
 * that no disk space is needed. It is never deleted, and every step can be repeated after an interruption.
 */
public final class SuppliedData {
    /** The content of the signal file that this class writes, which distinguishes it from that of another tool. */
    private static final String OWN_SIGNAL = "written by clusterctl restore\n";

    private final ServerContext context;
    private final ServerFiles files;
    private final ScratchServer server;
    private final StandingFence fence;
    private final Path signal;
    private final Path autoConfig;
    /** The copy of postgresql.auto.conf, which is empty while the server runs. It exists until the last step is done. */
    private final Path savedConfig;

    public SuppliedData(ServerContext context, Path directory) {
        this.context = context;
        this.files = new ServerFiles(directory, context.files().state());
        this.server = new ScratchServer(context, directory, ScratchServer.Use.RESTORE);
        this.fence = new StandingFence(directory);
        this.signal = directory.resolve("recovery.signal");
        this.autoConfig = directory.resolve(ServerFiles.AUTO_CONFIG);
        this.savedConfig = directory.resolve(ServerFiles.AUTO_CONFIG + ".before-restore");
    }

    /** Returns true if the directory is this node's data directory, under any name. */
    public boolean isDataDirectory() throws IOException {
        Path data = context.files().data();
        return Files.exists(data) && Files.exists(files.data()) && Files.isSameFile(data, files.data());
    }

    /**
     * Checks the directory without changing it.
     *
     * @return a description of the data, followed by the warnings
     * @throws OperationFailed if the directory cannot become the cluster's data
     */
    public List<String> check(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        Path directory = files.data();
        int version = DataDirectoryProbe.majorVersion(directory)
                .orElseThrow(
                        () -> new OperationNotStarted(
                                "invalid value \"" + directory
                                        + "\" for --directory: expected a PostgreSQL data directory whose PG_VERSION the agent can read"));
        ControlData control = server.programs(deadline).controlData(directory, deadline);
        if (!isDataDirectory()) {
            requireMovable();
        }
        boolean isOwnServer = server.isRunning() || (isDataDirectory() && fence.isMarked());
        if (!isOwnServer && !new DataDirectoryProcesses(directory).all().isEmpty()) {
            throw new OperationNotStarted("a server is running in " + directory + "; stop it first");
        }
        boolean isRecoveryPending = Files.isRegularFile(directory.resolve("standby.signal"))
                || (Files.isRegularFile(signal) && !RawText.read(signal).equals(OWN_SIGNAL));
        if (isRecoveryPending && !fence.isMarked()) {
            throw new OperationNotStarted(directory
                    + " has recovery.signal or standby.signal, so its recovery has not finished; start PostgreSQL on it"
                    + " with archive_mode = off, let it finish recovery or promote it, and stop it");
        }
        List<String> report = new ArrayList<>();
        report.add(directory + " has data of PostgreSQL " + version + " in the state '" + control.state()
                + "', with its last checkpoint at " + control.checkpoint());
        RecoveryReport.unlogged(files).ifPresent(report::add);
        List<String> slots = new SlotFiles(directory, context.writer()).userSlots();
        if (!slots.isEmpty()) {
            report.add("the replication slots " + String.join(", ", slots)
                    + " are dropped; their consumers need a new copy of the data");
        }
        return report;
    }

    private void requireMovable() throws IOException, OperationFailed {
        Path directory = files.data().toRealPath();
        Path parent = Objects.requireNonNull(context.files().data().getParent()).toRealPath();
        Path data = parent.resolve(context.files().data().getFileName());
        if (Files.isSymbolicLink(files.data())
                || directory.startsWith(data)
                || data.startsWith(directory)
                || !Files.isWritable(Objects.requireNonNull(directory.getParent()))
                || !Files.getAttribute(directory, "unix:dev").equals(Files.getAttribute(parent, "unix:dev"))) {
            throw new OperationNotStarted("the agent cannot rename " + files.data() + " to " + data
                    + "; move the directory itself into " + parent + " first");
        }
        List<Path> own = new ArrayList<>();
        for (Path linked : LinkedDirectories.of(directory)) {
            own.add(linked.toRealPath());
        }
        Optional<RetainedDirectories.Owned> shared = new RetainedDirectories(context.files())
                .ownedByOthersThan(files.data()).stream()
                        .filter(other -> own.contains(other.path()))
                        .findFirst();
        if (shared.isPresent()) {
            throw new OperationNotStarted(
                    files.data() + " links to " + shared.get().path() + ", which "
                            + shared.get().owner() + " also uses; copy that directory too, and update the link");
        }
    }

    /**
     * Replays the WAL in the directory, verifies that the superuser can connect, and assigns a new system identifier. No
     * server other than that of an interrupted attempt may be running in the directory.
     *
     * @return the new system identifier, unsigned
     */
    public long makeNew(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        server.stopAndCleanUp();
        boolean isRepeated = Files.exists(savedConfig);
        fence.removePermanently();
        saveConfig();
        new SlotFiles(files.data(), context.writer()).dropAll();
        // A copy of a running server has that server's lock file.
        context.writer().delete(files.data().resolve("postmaster.pid"));
        long system;
        try {
            boolean isShutDown = Files.notExists(files.data().resolve("backup_label"))
                    && server.programs(deadline)
                            .controlData(files.data(), deadline)
                            .isShutDownAsPrimary();
            if (!isShutDown) {
                // Unlike crash recovery, archive recovery follows the timelines that a standby has received.
                var _ = new HistoryFiles(files.data())
                        .removeOrphans(server.programs(deadline)
                                .controlData(files.data(), deadline)
                                .checkpoint()
                                .timeline());
                context.writer().write(signal, OWN_SIGNAL);
            }
            // An interrupted attempt may have changed pg_control without resetting the WAL, and no server starts on
            // that.
            if (!isShutDown || !isRepeated) {
                runServer(deadline);
            }
            system = new NewIdentity(context.writer(), server.programs(deadline)).assignTo(files, deadline);
            // See RestoredData: the server must run once after pg_resetwal.
            runServer(deadline);
        } finally {
            server.stopAndCleanUp();
        }
        fence.restore();
        context.writer().delete(savedConfig);
        // A copy stays isolated until it has a fence.
        new CopyConfiguration(files.data(), context.writer()).revert();
        return system;
    }

    /** Saves the ALTER SYSTEM settings durably, and removes the target of an earlier recovery from them. */
    private void saveConfig() throws IOException {
        String present = Files.exists(autoConfig) ? RawText.read(autoConfig) : "";
        String settings =
                ConfigText.lines(present.isEmpty() && Files.exists(savedConfig) ? RawText.read(savedConfig) : present)
                        .stream()
                        .filter(line -> !ConfigText.nameIn(line).orElse("").startsWith("recovery_target"))
                        .collect(Collectors.joining());
        context.writer().write(savedConfig, RawText.bytes(settings));
        context.writer().write(autoConfig, RawText.bytes(settings));
    }

    private void runServer(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        server.serveWithOwnWal("could not start a server on " + files.data(), deadline);
        server.shutDown(deadline);
    }

    /** Stops the temporary server that an earlier agent has left in the directory, and no other server. */
    public void stopLeftoverServer() throws IOException, InterruptedException {
        if (server.isRunning()) {
            server.stopAndCleanUp();
        }
    }
}

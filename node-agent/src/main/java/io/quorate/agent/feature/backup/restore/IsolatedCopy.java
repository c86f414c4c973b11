package io.quorate.agent.feature.backup.restore;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.feature.backup.engine.ClonedData;
import io.quorate.agent.feature.backup.engine.CopyConfiguration;
import io.quorate.agent.feature.backup.engine.PgBackRest;
import io.quorate.agent.feature.backup.engine.RestoredData;
import io.quorate.agent.feature.backup.model.RecoveryPlan;
import io.quorate.agent.feature.backup.model.RecoveryResult;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.DiskSpaceCheck;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Restores a backup or clones this host's node into a directory of its own, and starts a server there that can reach
 * neither the repository nor the cluster. All its files are in that directory.
 */
public final class IsolatedCopy {
    public static final String RESTORE_COMMAND = "restore-copy";
    public static final String REHEARSE_COMMAND = "rehearse";

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    private static final int PORT = 5432;

    /** The subdirectories that a restore creates. Any other file belongs to the operator. */
    private static final List<String> OWN_DIRECTORIES = List.of(
            "data",
            "data.restoring",
            "data.reading-wal",
            "pgbackrest-lock-data.restoring",
            "tablespaces",
            "restore",
            "log",
            "socket");

    private final ServerContext context;
    private final CopyDirectory directory;
    private final Path tablespaces;
    private final Optional<ServerConfig> node;

    /**
     * Describes the copy.
     *
     * @param node the node on this host, whose files and reserved disk space the copy must not touch
     */
    public record Request(Path directory, Path binaries, String superuser, Optional<ServerConfig> node) {}

    public IsolatedCopy(Request request, ServerAccount account) {
        Path root = request.directory().toAbsolutePath().normalize();
        Path data = root.resolve("data");
        this.node = request.node();
        this.directory = new CopyDirectory(root);
        this.tablespaces = root.resolve("tablespaces");
        ServerConfig settings = new ServerConfig(
                "copy",
                node.map(ServerConfig::node).orElse(new NodeId("localhost")),
                request.binaries(),
                data,
                root,
                "",
                PORT,
                data.resolve("postgresql.conf"),
                data.resolve("pg_hba.conf"),
                request.superuser(),
                root,
                request.superuser(),
                node.map(ServerConfig::applicationDatabase).orElse("template1"),
                0,
                node.map(ServerConfig::reserved).orElse(new ReservedSpace(root, 0)));
        this.context = ServerContext.of(settings, account, new DataDirectoryProcesses(data));
    }

    /** Restores and starts the copy, and returns messages that say how to use it. An interrupted attempt is repeated. */
    public ActionResult<List<String>> create(RestorePoint point, Consumer<String> phases) throws InterruptedException {
        return FreshRestore.attempt(point, deadline -> {
            requireUnused(point.plan().repository(), RESTORE_COMMAND);
            return build(RESTORE_COMMAND, limit -> restore(point, phases, limit), deadline);
        });
    }

    /** Works like {@link #create} for a writable clone of the node, which has the node's parameters and rules and listens on the port. */
    public ActionResult<List<String>> rehearse(int port, Consumer<String> phases) throws InterruptedException {
        ServerConfig settings = node.orElseThrow();
        try {
            requireUnused(Optional.empty(), REHEARSE_COMMAND);
            RehearsedNode origin = RehearsedNode.inspect(
                    ServerContext.of(settings, context.account(), new DataDirectoryProcesses(settings.data())), port);
            return ActionResult.done(build(
                    REHEARSE_COMMAND,
                    deadline -> cloneNode(origin, port, phases, deadline),
                    Deadline.afterIdleProgram(FreshRestore.LONGEST_STALL)));
        } catch (OperationFailed e) {
            return ActionResult.failed(REHEARSE_COMMAND + ": " + e.getMessage());
        } catch (IOException e) {
            return ActionResult.failed(REHEARSE_COMMAND + ": " + e);
        }
    }

    private void requireUnused(Optional<String> repository, String command) throws IOException, OperationFailed {
        directory.requireSuitable(node, repository);
        if (Files.exists(context.files().data())) {
            throw new OperationFailed(
                    directory.path() + " already has a copy: remove it with '" + removal(command) + "'");
        }
    }

    private List<String> build(String command, FreshRestore.Steps steps, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        clear();
        directory.claim(context.writer());
        context.writer().makeDirectory(context.files().logDirectory());
        context.writer().makeDirectory(context.files().socketDirectory());
        context.writer().makeDirectory(tablespaces);
        try {
            List<String> report = new ArrayList<>(steps.run(deadline));
            report.add("to stop and delete the copy:");
            report.add("  " + removal(command));
            return report;
        } catch (OperationFailed e) {
            throw new OperationFailed(e.getMessage() + "; remove the remains with '" + removal(command) + "'");
        }
    }

    private List<String> cloneNode(RehearsedNode origin, int port, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        requireDiskSpace(origin.bytes());
        if (origin.sharesVolumeWith(directory.path())) {
            phases.accept("warning: the copy shares a volume with this node, so test writes can fill it");
        }
        Path staging = FreshRestore.staging(context);
        phases.accept("cloning " + (origin.bytes() >> 20) + " MB from "
                + context.settings().node());
        origin.copyTo(context, staging, tablespaces, deadline);
        ClonedData cloned = new ClonedData(context, staging);
        List<String> report = new ArrayList<>(cloned.separate(deadline));
        Map<String, String> settings = origin.isolatedSettings();
        settings.put("port", String.valueOf(port));
        settings.put(
                "unix_socket_directories", context.files().socketDirectory().toString());
        CopyConfiguration configuration = new CopyConfiguration(staging, context.writer());
        configuration.isolate(settings);
        configuration.admit(origin.rules(), RawText.read(origin.node().files().ident()));
        start(staging, phases, deadline);
        report.add("the copy accepts writes on port " + port + ", with this node's pg_hba.conf rules");
        report.add("it runs no subscriptions, background workers or WAL archiving");
        report.add("to connect as a superuser:");
        report.add(psql(port, cloned.maintenanceDatabase()));
        return report;
    }

    private List<String> restore(RestorePoint point, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Path staging = FreshRestore.staging(context);
        RestoredData restored = new RestoredData(context, point, staging);
        RecoveryPlan plan = FreshRestore.plan(restored, phases, deadline);
        requireDiskSpace(plan.backup().databaseBytes());
        restored.fetch(plan.backup(), PgBackRest.optionsForCopy(tablespaces), phases, deadline);
        phases.accept("replaying WAL up to " + point);
        // Any host may have a live tablespace at the location that a CREATE TABLESPACE record names.
        RecoveryResult result = restored.recover(plan, true, deadline);
        configure(staging, restored.separate(deadline));
        start(staging, phases, deadline);
        List<String> report = new ArrayList<>();
        report.add("restored " + point + " into " + directory.path());
        report.add(result.summary());
        result.warnings().forEach(warning -> report.add("warning: " + warning));
        report.add("the copy is running, and does not archive WAL or run subscriptions; connect as the owner of "
                + directory.path() + " or as root:");
        report.add(psql(PORT, restored.maintenanceDatabase()));
        return report;
    }

    private void start(Path staging, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Path data = context.files().data();
        Path log = context.files().log();
        context.writer().rename(staging, data);
        phases.accept("starting the copy");
        ProgramRun run = context.programs()
                .run("pg_ctl", List.of("start", "-w", "-D", data.toString(), "-l", log.toString()), deadline);
        if (!run.isSuccess()) {
            throw new OperationFailed("pg_ctl " + run.summary() + "; see " + log);
        }
    }

    private String psql(int port, String database) {
        return "  psql -h " + quoted(context.files().socketDirectory().toString()) + " -p " + port + " -U "
                + quoted(context.settings().superuser()) + " -d " + quoted(database);
    }

    private void requireDiskSpace(long bytes) throws IOException, OperationFailed {
        DiskSpaceCheck space = new DiskSpaceCheck();
        space.add(directory.path(), bytes);
        space.add(context.settings().reserved());
        Optional<String> shortage = space.shortage();
        if (shortage.isPresent()) {
            throw new OperationFailed("not enough disk space for the copy: " + shortage.get());
        }
    }

    private void configure(Path data, Map<String, String> isolation) throws IOException {
        Map<String, String> settings = new TreeMap<>(isolation);
        settings.put("port", String.valueOf(PORT));
        // DROP SUBSCRIPTION and writes to foreign tables would change other servers.
        settings.put("default_transaction_read_only", "on");
        new CopyConfiguration(data, context.writer()).isolate(settings);
    }

    /** Stops the copy's server and deletes its files. An interrupted removal can be repeated. */
    public ActionResult<List<String>> remove() throws InterruptedException {
        try {
            directory.requireClaimed();
            if (Files.exists(context.files().settingsCopy())) {
                throw new OperationFailed(context.files().data() + " is no longer a copy: a cluster has adopted it");
            }
            clear();
            return ActionResult.done(List.of(directory.release(context.writer())));
        } catch (IOException e) {
            return ActionResult.failed("could not remove the copy: " + e);
        } catch (OperationFailed e) {
            return ActionResult.failed(String.valueOf(e.getMessage()));
        }
    }

    private void clear() throws IOException, OperationFailed, InterruptedException {
        if (!DataDirectoryProbe.isEmpty(tablespaces)
                && !DataDirectoryProbe.exists(context.files().data())
                && !DataDirectoryProbe.exists(FreshRestore.staging(context))) {
            throw new OperationFailed(
                    context.files().data() + " has been moved away, for example by 'clusterctl restore"
                            + " --directory', and may still use the tablespaces in " + tablespaces
                            + ": delete that directory yourself once no server uses it");
        }
        // An interrupted restore leaves pgBackRest running.
        var _ = context.programs().killLeftOver();
        for (Path data : List.of(context.files().data(), FreshRestore.staging(context))) {
            if (Files.isSymbolicLink(data)) {
                throw new OperationFailed(data + " is a symbolic link, so it is not the data of the copy: remove it");
            }
            DataDirectoryProcesses processes = new DataDirectoryProcesses(data);
            if (processes.postmaster().isPresent()) {
                // Unlike a kill, an immediate shutdown leaves no shared memory behind.
                var ignored = context.programs()
                        .run(
                                "pg_ctl",
                                List.of("stop", "-w", "-m", "immediate", "-D", data.toString()),
                                Deadline.in(STOP_TIMEOUT));
            }
            if (!processes.killAll(STOP_TIMEOUT)) {
                throw new OperationFailed("could not stop the server in " + data);
            }
            Files.deleteIfExists(new ServerFiles(data, directory.path()).control());
        }
        // The tablespaces go first, so that an interrupted removal is not mistaken for data that was moved away.
        if (DataDirectoryProbe.exists(tablespaces)) {
            FileTree.remove(tablespaces);
        }
        for (String name : OWN_DIRECTORIES) {
            if (DataDirectoryProbe.exists(directory.path().resolve(name))) {
                FileTree.remove(directory.path().resolve(name));
            }
        }
        PgBackRest.removeLeftoverOutput(context);
    }

    private String removal(String command) {
        return "quorate-agent " + command + " --remove "
                + quoted(directory.path().toString());
    }

    private static String quoted(String word) {
        return word.matches("[A-Za-z0-9_./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}

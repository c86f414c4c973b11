package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.core.fencing.StartLock;
import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.OutputLines;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ProcessWork;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.RawText;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A temporary server on restored data, which runs while the data is recovered and checked. Only the PostgreSQL user can
 * access its socket. It does not archive WAL, and runs no background work such as subscriptions or jobs of preloaded
 * libraries.
 */
final class ScratchServer {
    private static final Logger LOG = LoggerFactory.getLogger(ScratchServer.class);

    /**
     * Maps parameters to their pg_controldata labels. Recovery needs each to be at least as high as on the server that
     * wrote the WAL.
     */
    private static final Map<String, String> CONTROL_DATA_LABELS = Map.of(
            "max_connections", "max_connections setting",
            "max_worker_processes", "max_worker_processes setting",
            "max_wal_senders", "max_wal_senders setting",
            "max_prepared_transactions", "max_prepared_xacts setting",
            "max_locks_per_transaction", "max_locks_per_xact setting");

    /**
     * The limit on replication origins. Recovery fails unless every origin fits, and each subscription has one.
     * pg_control does not record that limit. It is set by max_replication_slots, and by a separate parameter from
     * version {@link #LIMITS_ORIGINS} on.
     */
    private static final String MOST_ORIGINS = "4096";

    private static final int LIMITS_ORIGINS = 18;

    /** The first major version that prefetches WAL during recovery. */
    private static final int FIRST_WITH_PREFETCH = 15;

    /** The timeout for {@code pg_ctl -t}, one year. The deadline of the operation limits the wait instead. */
    private static final String NO_TIMEOUT = "31536000";

    private static final String SCRIPT_OUTPUT = "script.out";

    private static final Duration OPEN_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofMillis(200);

    /** The purpose of a temporary server. One server for each purpose may run at the same time. */
    enum Use {
        RESTORE(50433),
        PROOF(50434);

        private final int port;

        Use(int port) {
            this.port = port;
        }
    }

    private final ServerContext context;
    private final Path data;
    private final Use use;
    private final Path work;
    private final ServerProcesses processes;
    private final ProcessWork serverWork;
    /** The control data as the backup had it, because pg_resetwal resets some of it. */
    private Optional<ControlData> first = Optional.empty();
    /** The raw lines of postgresql.auto.conf that were removed while the server runs. */
    private Optional<String> savedAutoConfig = Optional.empty();

    private String maintenanceDatabase = UpstreamConfig.DATABASE;

    ScratchServer(ServerContext context, Path data, Use use) {
        this.context = context;
        this.data = data;
        this.use = use;
        this.work = context.files().state().resolve(use.name().toLowerCase(Locale.ROOT));
        this.processes = new DataDirectoryProcesses(data);
        this.serverWork = new ProcessWork(processes::all);
    }

    /**
     * Returns the programs of the restored data's major version. The current data may have another version, or may have
     * been moved.
     */
    PostgresPrograms programs(Deadline deadline) throws OperationFailed, InterruptedException {
        int majorVersion = DataDirectoryProbe.majorVersion(data)
                .orElseThrow(() -> new OperationFailed("the restored data in " + data + " has no PG_VERSION"));
        return context.programs().forMajorVersion(majorVersion, deadline);
    }

    /**
     * Starts the server, and returns when it has replayed its WAL and accepts connections. It has left recovery by
     * then, because a server that stays in recovery keeps the locks of open transactions, and may never accept a
     * session.
     *
     * @param failure the start of the error message if the server does not get that far
     */
    void serve(WalSupply supply, String failure, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        serve(supply.script(data, work, programs(deadline).directory()), failure, deadline);
    }

    /** Works like {@link #serve} without an archive, so that recovery ends with the WAL in the directory. */
    void serveWithOwnWal(String failure, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        serve("exit 1\n", failure, deadline);
    }

    private void serve(String walScript, String failure, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        PostgresPrograms programs = programs(deadline);
        start(walScript, deadline);
        await(
                failure,
                whileWorking(deadline),
                () -> programs.controlData(data, deadline).isInProduction());
        await(failure, deadline.atMost(OPEN_TIMEOUT), () -> findMaintenanceDatabase(deadline));
    }

    /**
     * Finds a database that accepts connections. It tries the same databases as the agent's own sessions, because
     * postgres may have been dropped or may refuse connections.
     */
    private boolean findMaintenanceDatabase(Deadline deadline) throws OperationFailed, InterruptedException {
        for (String database :
                List.of(UpstreamConfig.DATABASE, context.settings().applicationDatabase(), "template1")) {
            if (client("psql", List.of("-Xqc", "", "--dbname=" + database), line -> {}, deadline)
                    .isSuccess()) {
                maintenanceDatabase = database;
                return true;
            }
        }
        return false;
    }

    /** Returns a database that accepts connections. Valid after {@link #serve}. */
    String maintenanceDatabase() {
        return maintenanceDatabase;
    }

    private void start(String walScript, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        PostgresPrograms programs = programs(deadline);
        removeWork();
        context.writer().makeDirectory(work);
        context.writer().writeForThisRun(work.resolve("fetch-wal.sh"), walScript);
        context.writer().writeForThisRun(work.resolve("hba.conf"), "local all all trust\n");
        context.writer().writeForThisRun(work.resolve("postgresql.conf"), configuration(programs, deadline));
        keepOnlyRecovery();
        String options = "-c config_file="
                + WalSupply.quoted(work.resolve("postgresql.conf").toString());
        ProgramRun run = programs.run(
                "pg_ctl",
                List.of("start", "-D", data.toString(), "-w", "-t", NO_TIMEOUT, "-l", log().toString(), "-o", options),
                whileWorking(deadline));
        if (run.isTimedOut() || Files.notExists(log())) {
            throw new OperationFailed("could not start a server on the restored data: pg_ctl " + run.summary());
        }
    }

    private String configuration(PostgresPrograms programs, Deadline deadline)
            throws OperationFailed, InterruptedException {
        String script = WalSupply.quoted(work.resolve("fetch-wal.sh").toString());
        Map<String, String> settings = isolation(programs, deadline);
        settings.put("hba_file", work.resolve("hba.conf").toString());
        settings.put("port", String.valueOf(use.port));
        settings.put("restore_command", "/bin/sh " + script.replace("%", "%%") + " %f \"%p\"");
        settings.put("hot_standby", "off");
        if (use == Use.RESTORE && DataDirectoryProbe.majorVersion(data).orElse(0) >= FIRST_WITH_PREFETCH) {
            // Prefetching would request a segment beyond the target, and that request may be refused.
            settings.put("recovery_prefetch", "off");
        }
        StringBuilder text = new StringBuilder();
        settings.forEach((name, value) -> text.append(ConfigText.setting(name, value)));
        return text.toString();
    }

    /** Returns the parameters that keep a server on this data private and idle, and the limits that the data needs. */
    Map<String, String> isolation(PostgresPrograms programs, Deadline deadline)
            throws OperationFailed, InterruptedException {
        ControlData control = first.isPresent() ? first.get() : programs.controlData(data, deadline);
        first = Optional.of(control);
        Map<String, String> settings = new TreeMap<>();
        settings.put("listen_addresses", "");
        settings.put(
                "unix_socket_directories", context.files().socketDirectory().toString());
        settings.put("archive_mode", "off");
        settings.put("autovacuum", "off");
        settings.put("max_logical_replication_workers", "0");
        boolean hasOwnLimit = DataDirectoryProbe.majorVersion(data).orElse(0) >= LIMITS_ORIGINS;
        settings.put(hasOwnLimit ? "max_active_replication_origins" : "max_replication_slots", MOST_ORIGINS);
        settings.put("log_timezone", "UTC");
        settings.putAll(InitdbConfig.walSizesFor(control.walSegmentBytes()));
        settings.put("track_commit_timestamp", control.fields().getOrDefault("track_commit_timestamp setting", "off"));
        // The parameters may have been raised since the backup, so the current data's values count too.
        Optional<Path> current = Stream.concat(
                        Stream.of(context.files().data()), Staging.displaced(context.files()).stream())
                .filter(directory ->
                        DataDirectoryProbe.majorVersion(directory).equals(DataDirectoryProbe.majorVersion(data)))
                .findFirst();
        ControlData present = current.isPresent() ? readOr(control, programs, current.get(), deadline) : control;
        CONTROL_DATA_LABELS.forEach((name, field) -> Stream.of(control, present)
                .flatMap(each -> Stream.ofNullable(each.fields().get(field)))
                .max(Comparator.comparingInt(Integer::parseInt))
                .ifPresent(most -> settings.put(name, most)));
        return settings;
    }

    /** Reads the control data of the data that is being replaced, which may be damaged. */
    private static ControlData readOr(ControlData fallback, PostgresPrograms programs, Path current, Deadline deadline)
            throws InterruptedException {
        try {
            return programs.controlData(current, deadline);
        } catch (OperationFailed e) {
            LOG.atInfo().log("using only the parameters of the restored data: {}", e.getMessage());
            return fallback;
        }
    }

    /**
     * Removes everything but the recovery target from postgresql.auto.conf, because the backup's ALTER SYSTEM settings
     * would override this configuration. They are restored when the server has stopped, except for a start lock that the backup has copied.
     */
    private void keepOnlyRecovery() throws IOException {
        Path file = data.resolve(ServerFiles.AUTO_CONFIG);
        StringBuilder target = new StringBuilder();
        StringBuilder others = new StringBuilder();
        for (String line : ConfigText.lines(StartLock.without(RawText.read(file)))) {
            String name = ConfigText.nameIn(line).orElse("");
            if (name.startsWith("recovery_target")) {
                target.append(line);
            } else if (!name.equals("archive_mode") && !name.equals("restore_command")) {
                others.append(line);
            }
        }
        if (savedAutoConfig.isEmpty()) {
            savedAutoConfig = Optional.of(others.toString());
        }
        context.writer().write(file, RawText.bytes(target.toString()));
    }

    private void await(String failure, Deadline deadline, Deadline.Condition<OperationFailed> condition)
            throws IOException, OperationFailed, InterruptedException {
        deadline.await(
                "for the server on the restored data",
                POLL,
                () -> processes.postmaster().isEmpty() || condition.holds());
        if (processes.postmaster().isEmpty()) {
            throw new OperationFailed(failure + ": " + failureCause());
        }
    }

    /**
     * Returns a deadline that is extended while the server works. The server is not a descendant of the programs that
     * wait for it, so its work is measured separately.
     */
    private Deadline whileWorking(Deadline deadline) {
        return deadline.extendedBy(serverWork);
    }

    /** Returns true if the last segment of the WAL supply has been replayed completely. */
    boolean hasReplayedAll() {
        return WalSupply.isReplayed(work);
    }

    /** Returns true if recovery was aborted because the WAL creates a tablespace. */
    boolean hasRefusedTablespace() {
        return WalSupply.hasRefusedTablespace(work);
    }

    /** Returns the ID of the first transaction after the start of the backup. */
    String firstTransaction() {
        String next = first.orElseThrow().fields().getOrDefault("Latest checkpoint's NextXID", "");
        return next.substring(next.indexOf(':') + 1);
    }

    private String failureCause() throws IOException {
        Optional<String> refusal = WalSupply.refusal(work);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        return lastInLog(Pattern.compile("(?:FATAL|PANIC): +(.*)")).orElse("the server log shows no cause")
                + lastSegment()
                        .map(name -> "; the last restored segment is " + name)
                        .orElse("");
    }

    /** Returns the last segment that was restored from the archive. */
    Optional<String> lastSegment() throws IOException {
        return lastInLog(Pattern.compile("restored log file \"(" + WalSegments.NAME + ")\""));
    }

    /** Returns the first group of the last match in the server log. */
    Optional<String> lastInLog(Pattern wanted) throws IOException {
        return OutputLines.last(log(), wanted.asPredicate())
                .map(wanted::matcher)
                .filter(Matcher::find)
                .map(found -> found.group(1));
    }

    private Path log() {
        return work.resolve("postgresql.log");
    }

    /** Runs a PostgreSQL client program against this server, as the superuser. */
    ProgramRun client(String program, List<String> arguments, Consumer<String> reader, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> all = new ArrayList<>(List.of(
                "--host=" + context.files().socketDirectory(),
                "--port=" + use.port,
                "--username=" + context.settings().superuser()));
        all.addAll(arguments);
        return programs(deadline).run(program, all, whileWorking(deadline), reader);
    }

    /** Returns the result of a query, or empty if it fails. */
    Optional<String> runQuery(String query, Deadline deadline) throws OperationFailed, InterruptedException {
        try {
            return script(maintenanceDatabase, query, line -> {}, deadline).isSuccess()
                    ? Optional.of(scriptOutput())
                    : Optional.empty();
        } catch (IOException e) {
            throw new OperationFailed("could not query the restored data", e);
        }
    }

    /** Runs a psql script up to its first error. The reader gets the messages, which must not be mistaken for results: see {@link #scriptOutput}. */
    ProgramRun script(String database, String script, Consumer<String> reader, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Path file = work.resolve("script.sql");
        context.writer().writeForThisRun(file, script);
        List<String> arguments = List.of(
                "-AtXq",
                "--echo-errors",
                "--set=ON_ERROR_STOP=1",
                "--set=VERBOSITY=verbose",
                "--file=" + file,
                "--output=" + work.resolve(SCRIPT_OUTPUT),
                "--dbname=" + database);
        return client("psql", arguments, reader, deadline);
    }

    /** Returns the query results of the last script. */
    String scriptOutput() throws IOException {
        return RawText.readable(SmallFiles.readAllBytes(work.resolve(SCRIPT_OUTPUT)))
                .strip();
    }

    /** Returns true if a temporary server of this kind runs in the directory, even one that an earlier agent started. */
    boolean isRunning() {
        return processes
                .postmaster()
                .map(ProcessStatus::settledArgumentsOf)
                .filter(arguments -> arguments.contains("config_file=" + work.resolve("postgresql.conf")))
                .isPresent();
    }

    /** Stops the server, and verifies that it has written a shutdown checkpoint. */
    void shutDown(Deadline deadline) throws OperationFailed, InterruptedException {
        stop(deadline);
        if (!programs(deadline).controlData(data, deadline).isShutDownAsPrimary()) {
            throw new OperationFailed("the server on the restored data was not shut down cleanly");
        }
    }

    /** Stops the server cleanly. */
    void stop(Deadline deadline) throws OperationFailed, InterruptedException {
        var _ = programs(deadline)
                .output(
                        "pg_ctl",
                        List.of("stop", "-D", data.toString(), "-m", "fast", "-w", "-t", NO_TIMEOUT),
                        whileWorking(deadline));
    }

    /**
     * Stops the server immediately, including one that an earlier agent started. It also restores postgresql.auto.conf
     * and removes the traces of this server's start from the data.
     */
    void stopAndCleanUp() throws IOException, InterruptedException {
        try {
            if (processes.postmaster().isPresent()) {
                stopImmediately(Deadline.in(STOP_TIMEOUT));
            }
        } finally {
            var _ = processes.killAll(STOP_TIMEOUT);
        }
        if (savedAutoConfig.isPresent() && Files.isDirectory(data)) {
            context.writer().write(data.resolve(ServerFiles.AUTO_CONFIG), RawText.bytes(savedAutoConfig.get()));
            context.writer().delete(data.resolve("postmaster.opts"));
        }
        removeWork();
    }

    /** Requests an immediate shutdown, which unlike a kill leaves no shared memory behind. */
    private void stopImmediately(Deadline deadline) throws IOException, InterruptedException {
        try {
            var _ = programs(deadline)
                    .run("pg_ctl", List.of("stop", "-D", data.toString(), "-m", "immediate", "-w"), deadline);
        } catch (OperationFailed e) {
            throw new IOException("could not stop the server on " + data + ": " + e.getMessage(), e);
        }
    }

    private void removeWork() throws IOException {
        if (Files.exists(work)) {
            FileTree.remove(work);
        }
    }
}

package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.LeftOverPrograms;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.format.ControlData;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the programs of the PostgreSQL distribution as PostgreSQL's user. Passwords are passed only in files. */
public final class PostgresPrograms {
    private static final Duration SHORT = Duration.ofSeconds(10);

    /**
     * The timeout of a test start. It exceeds the time that a start waits for the passphrase of its key, so that this
     * wait is not reported as a failure.
     */
    private static final Duration TEST_START_TIMEOUT = Duration.ofSeconds(20);
    /** The programs that modify the data directory or control its server. */
    private static final Set<String> CHANGING = Set.of("initdb", "pg_basebackup", "pg_ctl", "pg_rewind", "pg_upgrade");

    /** These connect to another node as the replication role. */
    private static final Set<String> REPLICATION_PROGRAMS = Set.of("pg_basebackup", "pg_rewind");

    /** These start a server, whose archive_command, restore_command and outgoing connections would inherit {@code PGOPTIONS}. */
    private static final Set<String> STARTING_SERVER = Set.of("initdb", "pg_ctl", "postgres");

    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
    private static final Pattern VERSION = Pattern.compile("PostgreSQL\\) (\\S+)");

    private final ServerConfig settings;
    private final ServerAccount account;
    private final ServerFiles files;
    private volatile Optional<ParsedControl> parsedControl = Optional.empty();
    private final Programs programs = new Programs();
    private final LeftOverPrograms leftOvers;
    private final Optional<Integer> majorVersion;

    /** Creates an instance that uses the programs of the data directory's major version. */
    public PostgresPrograms(ServerConfig settings, ServerAccount account, ServerFiles files) {
        this(settings, account, files, Optional.empty());
    }

    private PostgresPrograms(
            ServerConfig settings, ServerAccount account, ServerFiles files, Optional<Integer> majorVersion) {
        this.majorVersion = majorVersion;
        this.settings = settings;
        this.account = account;
        this.files = files;
        this.leftOvers = new LeftOverPrograms(files.data());
    }

    /**
     * Returns an instance that uses the programs of the given major version, regardless of the data directory's
     * version.
     *
     * @throws OperationNotStarted if those programs are not installed
     */
    public PostgresPrograms forMajorVersion(int number, Deadline deadline)
            throws OperationFailed, InterruptedException {
        PostgresPrograms all = new PostgresPrograms(settings, account, files, Optional.of(number));
        boolean isFound = MajorVersionPrograms.find(settings.binaries(), number).isPresent();
        if (!isFound && !all.version(deadline).matches(number + "\\D.*")) {
            throw new OperationNotStarted("PostgreSQL " + number + " is not installed on " + settings.node() + ": "
                    + MajorVersionPrograms.expectedDirectory(settings.binaries(), number)
                            .map(path -> "its programs were not found in " + path
                                    + " (Debian, Ubuntu: apt install postgresql-" + number
                                    + "; RPM: dnf install postgresql" + number + "-server)")
                            .orElse("postgres.binaries is " + settings.binaries()
                                    + ", which contains no version number: specify a directory such as /usr/lib/postgresql/"
                                    + number + "/bin"));
        }
        return all;
    }

    /** Returns the directory of the programs. Without a data directory, this is the configured one. */
    public Path directory() {
        return majorVersion
                .or(() -> DataDirectoryProbe.majorVersion(files.data()))
                .flatMap(number -> MajorVersionPrograms.find(settings.binaries(), number))
                .orElse(settings.binaries());
    }

    public ProgramRun run(String tool, List<String> arguments, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return run(tool, arguments, deadline, line -> {});
    }

    /** Runs a program and passes its output to the reader, line by line, on a separate thread. */
    public ProgramRun run(String tool, List<String> arguments, Deadline deadline, Consumer<String> reader)
            throws OperationFailed, InterruptedException {
        return runLimited(tool, arguments, deadline::limit, reader);
    }

    /** Runs a program, and also kills it when the condition, which is polled twice a second, becomes false. */
    public ProgramRun runWhile(String tool, List<String> arguments, Deadline deadline, BooleanSupplier mayContinue)
            throws OperationFailed, InterruptedException {
        Programs.TimeLimit limit = started -> {
            Supplier<Duration> remaining = deadline.limit(started);
            return () -> mayContinue.getAsBoolean() ? remaining.get() : Duration.ZERO;
        };
        return runLimited(tool, arguments, limit, line -> {});
    }

    private ProgramRun runLimited(
            String tool, List<String> arguments, Programs.TimeLimit limit, Consumer<String> reader)
            throws OperationFailed, InterruptedException {
        Map<String, String> environment = sessionEnvironment(tool);
        environment.put("PGPASSFILE", files.passwords().toString());
        if (CHANGING.contains(tool)) {
            environment.putAll(leftOvers.markerEnvironment());
        }
        try {
            return programs.run(command(tool, arguments), environment, limit, reader);
        } catch (IOException e) {
            throw new OperationFailed("could not start " + tool + " from " + directory(), e);
        }
    }

    /** Returns a modifiable environment that protects every session of the program: see {@link SessionOptions}. */
    private Map<String, String> sessionEnvironment(String tool) {
        Map<String, String> environment = new HashMap<>();
        if (REPLICATION_PROGRAMS.contains(tool)) {
            environment.put("PGOPTIONS", SessionOptions.forReplicationProgram(oldestServerVersion(tool)));
        } else if (!STARTING_SERVER.contains(tool)) {
            environment.put("PGOPTIONS", SessionOptions.forSuperuserProgram(oldestServerVersion(tool)));
        }
        return environment;
    }

    /**
     * Returns the oldest server version to which the program may connect. pg_upgrade belongs to the new version but
     * also connects to the old server, whose data directory has been renamed unless it only checks.
     */
    private int oldestServerVersion(String tool) {
        return majorVersion
                .filter(number -> !tool.equals("pg_upgrade"))
                .or(() -> DataDirectoryProbe.majorVersion(files.data()))
                .or(() -> Staging.displaced(files).flatMap(DataDirectoryProbe::majorVersion))
                .orElse(0);
    }

    private Map<String, String> markedSessionEnvironment(String tool) {
        Map<String, String> environment = sessionEnvironment(tool);
        environment.putAll(leftOvers.markerEnvironment());
        return environment;
    }

    /**
     * Kills the programs that a previous agent left running when it died. Call this before an operation, because it
     * would also kill the programs of a running operation, except those of {@link #runExternal}. It has its own timeout, so that it can also clean up after
     * an operation whose deadline has passed.
     *
     * @return the pids of the killed processes
     */
    public List<Long> killLeftOver() throws IOException, InterruptedException {
        return leftOvers.killAbandoned(KILL_TIMEOUT);
    }

    /** Runs a program in the given working directory, for programs that write files there. */
    public ProgramRun runIn(Path directory, String tool, List<String> arguments, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> command = new ArrayList<>(account.workloadCommand());
        command.addAll(List.of("/bin/sh", "-c", "cd \"$0\" && exec \"$@\"", directory.toString(), binary(tool)));
        command.addAll(arguments);
        try {
            return programs.run(command, markedSessionEnvironment(tool), deadline::limit, line -> {});
        } catch (IOException e) {
            throw new OperationFailed("could not start " + tool + " from " + directory(), e);
        }
    }

    /** Runs a program and returns its output. The operation fails if the program does. */
    public String output(String tool, List<String> arguments, Deadline deadline)
            throws OperationFailed, InterruptedException {
        ProgramRun run = run(tool, arguments, deadline);
        if (!run.isSuccess()) {
            throw new OperationFailed(tool + " " + run.summary());
        }
        return run.output();
    }

    public ControlData controlData(Path data, Deadline deadline) throws OperationFailed, InterruptedException {
        try {
            return ControlData.parse(output("pg_controldata", List.of("-D", data.toString()), deadline.atMost(SHORT)));
        } catch (IllegalArgumentException e) {
            throw new OperationFailed("could not parse the output of pg_controldata for " + data, e);
        }
    }

    /** Returns the control data of this node's server. Runs pg_controldata only if the file's content has changed since the last call. */
    public ControlData currentControlData(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        String content = RawText.read(files.control());
        Optional<ParsedControl> known =
                parsedControl.filter(last -> last.content().equals(content));
        if (known.isPresent()) {
            return known.get().data();
        }
        ControlData data = controlData(files.data(), deadline);
        if (RawText.read(files.control()).equals(content)) {
            parsedControl = Optional.of(new ParsedControl(content, data));
        }
        return data;
    }

    private record ParsedControl(String content, ControlData data) {}

    /**
     * Signals the running server to reload its configuration, without a session. There is no confirmation that it
     * accepted the files.
     */
    public void reload(Deadline deadline) throws OperationFailed, InterruptedException {
        var _ = output("pg_ctl", List.of("reload", "-D", files.data().toString()), deadline.atMost(SHORT));
    }

    /** Sends a signal to one of the server's processes. The shell shares the agent's protection from load, and has its own time limit. */
    public ProgramRun signal(String name, String pid) throws OperationFailed, InterruptedException {
        List<String> command = new ArrayList<>(account.commandPrefix());
        command.addAll(List.of("/bin/sh", "-c", "kill -s \"$0\" \"$1\"", name, pid));
        try {
            return programs.run(command, Map.of(), SHORT);
        } catch (IOException e) {
            throw new OperationFailed("could not start a shell to send SIG" + name, e);
        }
    }

    /** Returns the PostgreSQL version of the programs, such as {@code 15.18}. */
    public String version(Deadline deadline) throws OperationFailed, InterruptedException {
        return versionIn(output("postgres", List.of("--version"), deadline.atMost(SHORT)));
    }

    /** Returns the version in the output of {@code postgres --version}, or an empty string. */
    public static String versionIn(String output) {
        Matcher matcher = VERSION.matcher(output);
        return matcher.find() ? matcher.group(1) : "";
    }

    /** Runs a program with {@code --version}, through the shell that some starts of the server need. */
    public ProgramRun tryProgram(String tool, Duration limit) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(account.commandPrefix());
        command.addAll(List.of("/bin/sh", "-c", "exec \"$0\" --version", binary(tool)));
        return programs.run(command, Map.of(), limit);
    }

    /** Returns the value of a parameter with which the server would start. */
    public String configured(String setting, Deadline deadline) throws OperationFailed, InterruptedException {
        return configured(files.config(), setting, deadline);
    }

    /** Returns the value of a parameter with which the server would start, given another configuration file. */
    public String configured(Path config, String setting, Deadline deadline)
            throws OperationFailed, InterruptedException {
        ProgramRun run = readConfiguration(config, setting, deadline);
        if (!run.isSuccess()) {
            throw new OperationFailed("postgres " + run.summary());
        }
        // The value is on the last line, after any warnings, and may be empty.
        List<String> lines = run.output().lines().toList();
        if (lines.size() == 1 && !run.hasWholeOutput()) {
            throw new OperationFailed("the value of " + setting + " exceeds the limit of 16 kB");
        }
        return lines.isEmpty() ? "" : lines.getLast().strip();
    }

    /**
     * Runs PostgreSQL to read a configuration file as at a start, and to print the value of one parameter. The run
     * fails if the server would not start.
     */
    public ProgramRun readConfiguration(Path config, String setting, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> arguments =
                new ArrayList<>(List.of("-D", files.data().toString(), "-c", "config_file=" + config, "-C", setting));
        arguments.addAll(PlainLog.options(setting));
        return run("postgres", arguments, deadline.atMost(SHORT));
    }

    /**
     * Validates a configuration by starting a server in an almost empty directory, where the start cannot get far. It
     * runs without a terminal, because no user could enter a passphrase.
     *
     * @param options additional options, which take precedence
     */
    public ProgramRun tryStart(Path config, Path directory, List<String> options, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> command = new ArrayList<>(detached());
        command.addAll(List.of(
                binary("postgres"),
                "-D",
                directory.toString(),
                "-c",
                "config_file=" + config,
                "-c",
                "data_directory=" + directory,
                "-c",
                "shared_preload_libraries="));
        command.addAll(PlainLog.options(""));
        command.addAll(options);
        try {
            return programs.run(
                    command, Map.of(), deadline.atMost(TEST_START_TIMEOUT).remaining());
        } catch (IOException e) {
            throw new OperationFailed("could not start postgres from " + directory(), e);
        }
    }

    /**
     * Returns true if the server writes English messages to the log file that the agent reads. Returns false if its
     * configuration cannot be read.
     */
    public boolean isLogPlain(Deadline deadline) throws InterruptedException {
        if (!new ServerOutput(files, settings.log()).isReadable()) {
            return false;
        }
        try {
            for (String name : PlainLog.names()) {
                if (!PlainLog.isPlain(name, configured(name, deadline))) {
                    return false;
                }
            }
            return true;
        } catch (OperationFailed unreadable) {
            return false;
        }
    }

    /** Runs an external program that works for PostgreSQL. If this agent dies, the next agent kills the program. */
    public ProgramRun runExternal(List<String> command, Deadline deadline, Consumer<String> reader)
            throws OperationFailed, InterruptedException {
        List<String> all = new ArrayList<>(account.workloadCommand());
        all.addAll(command);
        Map<String, String> environment = sessionEnvironment(command.get(0));
        environment.putAll(leftOvers.backgroundEnvironment());
        try {
            return programs.run(all, environment, deadline::limit, reader);
        } catch (IOException e) {
            throw new OperationFailed("could not start " + command.get(0), e);
        }
    }

    /**
     * Runs an archive command through the shell, as the archiver does. It does not run in the data directory, where it
     * would be mistaken for a server process. PGDATA names that directory for commands that need it.
     */
    public ProgramRun archive(String command, Deadline deadline) throws OperationFailed, InterruptedException {
        List<String> shell = new ArrayList<>(account.workloadCommand());
        shell.addAll(List.of("/bin/sh", "-c", command));
        try {
            return programs.run(shell, Map.of("PGDATA", files.data().toString()), deadline::limit, line -> {});
        } catch (IOException e) {
            throw new OperationFailed("could not start a shell for archive_command", e);
        }
    }

    /** Returns the numeric ID of the user as which PostgreSQL runs. */
    public String osUserId(Deadline deadline) throws OperationFailed, InterruptedException {
        List<String> command = new ArrayList<>(account.commandPrefix());
        command.addAll(List.of("id", "-u"));
        try {
            return programs.run(command, Map.of(), deadline.atMost(SHORT).remaining())
                    .output()
                    .strip();
        } catch (IOException e) {
            throw new OperationFailed("could not start the program id", e);
        }
    }

    /**
     * Starts the server in a new session, so that signals to the agent's process group do not reach it.
     *
     * @param isLogPlain whether to force English messages into a file that the agent can read, regardless of the
     *     configuration
     * @param libraries the libraries to preload instead of the configured ones
     */
    public Process startServer(boolean isLogPlain, Optional<String> libraries) throws OperationFailed {
        return startServer(isLogPlain, libraries, false);
    }

    /**
     * Works like {@link #startServer}, but the server passes the start lock, and its process waits until a line is
     * written to its standard input; see {@link StartKeys}.
     */
    public Process startServerHeld(boolean isLogPlain, Optional<String> libraries) throws OperationFailed {
        return startServer(isLogPlain, libraries, true);
    }

    private Process startServer(boolean isLogPlain, Optional<String> libraries, boolean isHeld) throws OperationFailed {
        ServerOutput.Destination output = new ServerOutput(files, settings.log()).open(isLogPlain);
        List<String> command = new ArrayList<>(detached());
        command.addAll(output.prefix());
        if (isHeld) {
            command.addAll(new StartKeys(files).heldStartPrefix());
        }
        command.addAll(
                List.of(binary("postgres"), "-D", files.data().toString(), "-c", "config_file=" + files.config()));
        if (isLogPlain) {
            command.addAll(PlainLog.options(""));
        }
        libraries.ifPresent(names -> command.addAll(List.of("-c", "shared_preload_libraries=" + names)));
        try {
            File log = output.file().toFile();
            return isHeld
                    ? programs.startDetachedWithInput(command, log)
                    : programs.startDetached(command, Map.of(), log);
        } catch (IOException e) {
            throw new OperationFailed("could not start postgres from " + directory(), e);
        }
    }

    private List<String> detached() {
        List<String> command = new ArrayList<>(account.workloadCommand());
        if (Files.isExecutable(Path.of("/usr/bin/setsid"))) {
            command.add("/usr/bin/setsid");
        }
        return command;
    }

    private List<String> command(String tool, List<String> arguments) {
        List<String> command =
                new ArrayList<>(isBrief(tool, arguments) ? account.commandPrefix() : account.workloadCommand());
        if (tool.equals("postgres") && arguments.contains("-C")) {
            command.addAll(new StartKeys(files).readingPrefix());
        }
        command.add(binary(tool));
        command.addAll(arguments);
        return command;
    }

    /**
     * Returns true for commands that only read a file or send a signal. They share the agent's protection, so that they
     * also respond under load.
     */
    private static boolean isBrief(String tool, List<String> arguments) {
        return switch (tool) {
            case "pg_controldata" -> true;
            case "pg_ctl" -> !arguments.contains("start") && !arguments.contains("restart");
            case "postgres" -> arguments.contains("-C") || arguments.contains("--version");
            default -> false;
        };
    }

    public String binary(String tool) {
        return directory().resolve(tool).toString();
    }
}

package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.LeftOverPrograms;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.ServerAccount;
import io.quorate.agent.postgres.ServerConfig;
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

/** The programs of the PostgreSQL distribution, run as PostgreSQL's user. Passwords reach them by file only. */
public final class PostgresPrograms {
    private static final Duration SHORT = Duration.ofSeconds(10);

    /** More than a start waits for the passphrase of its key: what a start takes is no fault. */
    private static final Duration TRIED_START = Duration.ofSeconds(20);
    /** What changes the data directory, or the server in it. */
    private static final Set<String> CHANGING = Set.of("initdb", "pg_basebackup", "pg_ctl", "pg_rewind", "pg_upgrade");

    /** These connect to another node as the replication role. */
    private static final Set<String> OF_REPLICATION_ROLE = Set.of("pg_basebackup", "pg_rewind");

    /** These start a server, whose archive_command, restore_command and outgoing connections would inherit {@code PGOPTIONS}. */
    private static final Set<String> STARTING_SERVER = Set.of("initdb", "pg_ctl", "postgres");

    private static final Duration TO_DIE = Duration.ofSeconds(10);
    private static final Pattern VERSION = Pattern.compile("PostgreSQL\\) (\\S+)");

    private final ServerConfig settings;
    private final ServerAccount account;
    private final ServerFiles files;
    private final Programs programs = new Programs();
    private final LeftOverPrograms leftOvers;
    private final Optional<Integer> release;

    /** Those of the release that the data directory has. */
    public PostgresPrograms(ServerConfig settings, ServerAccount account, ServerFiles files) {
        this(settings, account, files, Optional.empty());
    }

    private PostgresPrograms(
            ServerConfig settings, ServerAccount account, ServerFiles files, Optional<Integer> release) {
        this.release = release;
        this.settings = settings;
        this.account = account;
        this.files = files;
        this.leftOvers = new LeftOverPrograms(files.data());
    }

    /**
     * Those of this major release, whatever the data directory has.
     *
     * @throws NotBegun when they are not installed
     */
    public PostgresPrograms ofRelease(int number, Deadline deadline) throws OperationFailed, InterruptedException {
        PostgresPrograms all = new PostgresPrograms(settings, account, files, Optional.of(number));
        boolean isFound = ReleasePrograms.find(settings.binaries(), number).isPresent();
        if (!isFound && !all.version(deadline).matches(number + "\\D.*")) {
            throw new NotBegun(
                    "the programs of PostgreSQL " + number + " are not installed on " + settings.node() + ": "
                            + ReleasePrograms.place(settings.binaries(), number)
                                    .map(place -> "there is no " + place + " (Debian, Ubuntu: apt install postgresql-"
                                            + number + ")")
                                    .orElse("postgres.binaries is " + settings.binaries()
                                            + ", which has no number of a release: name a directory such as /usr/lib/postgresql/"
                                            + number + "/bin"));
        }
        return all;
    }

    /** Without data: the configured ones. */
    public Path directory() {
        return release.or(() -> DataDirectoryLook.majorVersion(files.data()))
                .flatMap(number -> ReleasePrograms.find(settings.binaries(), number))
                .orElse(settings.binaries());
    }

    public ProgramRun run(String tool, List<String> arguments, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return run(tool, arguments, deadline, line -> {});
    }

    /** Hands over what it prints, line by line, on a thread of its own. */
    public ProgramRun run(String tool, List<String> arguments, Deadline deadline, Consumer<String> reader)
            throws OperationFailed, InterruptedException {
        return runLimited(tool, arguments, deadline::limit, reader);
    }

    /** Also kills the program when the condition, which is polled twice a second, becomes false. */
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
            environment.putAll(leftOvers.mark());
        }
        try {
            return programs.run(command(tool, arguments), environment, limit, reader);
        } catch (IOException e) {
            throw new OperationFailed(tool + " cannot be started from " + directory(), e);
        }
    }

    /** Returns a modifiable environment that protects every session of the program: see {@link SessionOptions}. */
    private Map<String, String> sessionEnvironment(String tool) {
        Map<String, String> environment = new HashMap<>();
        if (OF_REPLICATION_ROLE.contains(tool)) {
            environment.put("PGOPTIONS", SessionOptions.ofReplicationProgram(oldestServerVersion(tool)));
        } else if (!STARTING_SERVER.contains(tool)) {
            environment.put("PGOPTIONS", SessionOptions.ofSuperuserProgram(oldestServerVersion(tool)));
        }
        return environment;
    }

    /** pg_upgrade belongs to the new version but also connects to the old server, whose data directory has been renamed unless it only checks. */
    private int oldestServerVersion(String tool) {
        return release.filter(number -> !tool.equals("pg_upgrade"))
                .or(() -> DataDirectoryLook.majorVersion(files.data()))
                .or(() -> Staging.displaced(files).flatMap(DataDirectoryLook::majorVersion))
                .orElse(0);
    }

    private Map<String, String> markedSessionEnvironment(String tool) {
        Map<String, String> environment = sessionEnvironment(tool);
        environment.putAll(leftOvers.mark());
        return environment;
    }

    /**
     * Ends the programs of an agent that was lost while they ran. Call it before an operation: while one is under way, its own would be
     * among them.
     *
     * @return the processes that were ended
     */
    public List<Long> endLeftOver(Deadline deadline) throws IOException, InterruptedException {
        return leftOvers.endAll(deadline.atMost(TO_DIE).remaining());
    }

    /** The same for a program that writes into the directory that it is started in. */
    public ProgramRun runIn(Path directory, String tool, List<String> arguments, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> command = new ArrayList<>(account.workloadCommand());
        command.addAll(List.of("/bin/sh", "-c", "cd \"$0\" && exec \"$@\"", directory.toString(), binary(tool)));
        command.addAll(arguments);
        try {
            return programs.run(command, markedSessionEnvironment(tool), deadline::limit, line -> {});
        } catch (IOException e) {
            throw new OperationFailed(tool + " cannot be started from " + directory(), e);
        }
    }

    /** Fails the operation when the program fails. */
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
            throw new OperationFailed("the output of pg_controldata for " + data + " cannot be understood", e);
        }
    }

    /** Has the running server read its files again, without a session; whether it takes them over nobody says. */
    public void reload(Deadline deadline) throws OperationFailed, InterruptedException {
        String unused = output("pg_ctl", List.of("reload", "-D", files.data().toString()), deadline.atMost(SHORT));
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

    /** Such as {@code 15.18}. */
    public String version(Deadline deadline) throws OperationFailed, InterruptedException {
        Matcher matcher = VERSION.matcher(output("postgres", List.of("--version"), deadline.atMost(SHORT)));
        return matcher.find() ? matcher.group(1) : "";
    }

    /** The value that the server would start with. */
    public String configured(String setting, Deadline deadline) throws OperationFailed, InterruptedException {
        return configured(files.config(), setting, deadline);
    }

    /** The same with another configuration file. */
    public String configured(Path config, String setting, Deadline deadline)
            throws OperationFailed, InterruptedException {
        ProgramRun run = readConfiguration(config, setting, deadline);
        if (!run.isSuccess()) {
            throw new OperationFailed("postgres " + run.summary());
        }
        // Warnings come first; the value may be empty.
        List<String> lines = run.output().lines().toList();
        return lines.isEmpty() ? "" : lines.get(lines.size() - 1).strip();
    }

    /** Has PostgreSQL read a configuration file as for a start, and print the value of one setting; it fails when it would not start. */
    public ProgramRun readConfiguration(Path config, String setting, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> arguments =
                new ArrayList<>(List.of("-D", files.data().toString(), "-c", "config_file=" + config, "-C", setting));
        arguments.addAll(PlainLog.options(setting));
        return run("postgres", arguments, deadline.atMost(SHORT));
    }

    /**
     * Begins a start that cannot go far, in a directory that has next to nothing, with a configuration that is to be tried. Away from any terminal:
     * nobody is there to type a passphrase.
     *
     * @param options more of them, which win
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
            return programs.run(command, Map.of(), deadline.atMost(TRIED_START).remaining());
        } catch (IOException e) {
            throw new OperationFailed("postgres cannot be started from " + directory(), e);
        }
    }

    /** Whether the server's words are in the agent's file, in English. Not so when its configuration cannot be read. */
    public boolean isLogPlain(Deadline deadline) throws InterruptedException {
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

    /** One that is not PostgreSQL's, and works for it. The next agent ends it when this one is lost. */
    public ProgramRun other(List<String> command, Deadline deadline, Consumer<String> reader)
            throws OperationFailed, InterruptedException {
        List<String> all = new ArrayList<>(account.workloadCommand());
        all.addAll(command);
        try {
            return programs.run(all, markedSessionEnvironment(command.get(0)), deadline::limit, reader);
        } catch (IOException e) {
            throw new OperationFailed(command.get(0) + " cannot be started", e);
        }
    }

    /**
     * By the shell, as the archiver does; not in the data directory, where it would pass for a process of the server. PGDATA names it to who needs
     * it.
     */
    public ProgramRun archive(String command, Deadline deadline) throws OperationFailed, InterruptedException {
        List<String> shell = new ArrayList<>(account.workloadCommand());
        shell.addAll(List.of("/bin/sh", "-c", command));
        try {
            return programs.run(shell, Map.of("PGDATA", files.data().toString()), deadline::limit, line -> {});
        } catch (IOException e) {
            throw new OperationFailed("no shell can be started for archive_command", e);
        }
    }

    /** Number of the user as whom PostgreSQL runs. */
    public String osUserId(Deadline deadline) throws OperationFailed, InterruptedException {
        List<String> command = new ArrayList<>(account.commandPrefix());
        command.addAll(List.of("id", "-u"));
        try {
            return programs.run(command, Map.of(), deadline.atMost(SHORT).remaining())
                    .output()
                    .strip();
        } catch (IOException e) {
            throw new OperationFailed("id cannot be started", e);
        }
    }

    /**
     * The server itself, in a session of its own: a signal to the agent's process group does not reach it.
     *
     * @param isLogPlain its log comes to the agent's file in English, whatever is configured
     * @param libraries that it loads in the place of the configured ones
     */
    public Process startServer(boolean isLogPlain, Optional<String> libraries) throws OperationFailed {
        List<String> command = new ArrayList<>(detached());
        command.addAll(
                List.of(binary("postgres"), "-D", files.data().toString(), "-c", "config_file=" + files.config()));
        if (isLogPlain) {
            command.addAll(PlainLog.options(""));
        }
        libraries.ifPresent(names -> command.addAll(List.of("-c", "shared_preload_libraries=" + names)));
        try {
            return programs.startDetached(command, Map.of(), files.log().toFile());
        } catch (IOException e) {
            throw new OperationFailed("postgres cannot be started from " + directory(), e);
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
        command.add(binary(tool));
        command.addAll(arguments);
        return command;
    }

    /** These commands only read a file or send a signal. They share the agent's protection, so that they also answer under load. */
    private static boolean isBrief(String tool, List<String> arguments) {
        return switch (tool) {
            case "pg_controldata" -> true;
            case "pg_ctl" -> !arguments.contains("start") && !arguments.contains("restart");
            case "postgres" -> arguments.contains("-C") || arguments.contains("--version");
            default -> false;
        };
    }

    private String binary(String tool) {
        return directory().resolve(tool).toString();
    }
}

package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.service.AgentLock;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Runs a command again as the agent's user when root has started it. PostgreSQL's programs refuse to run as root, and
 * the agent's files must not be owned by root.
 *
 * <p>The user is the owner of one of the node's paths. It must be postgres, or the only user who can change those paths and the
 * configuration. Otherwise one user could choose both the programs and the account that runs them.
 */
final class RunAsOwner {
    static final String DEFAULT_USER = "postgres";
    private static final int COMMAND_NOT_FOUND = 127;
    private static final String USER = "unix:uid";
    private static final Path SELF = Path.of("/proc/self");

    private final AgentConfig config;

    RunAsOwner(AgentConfig config) {
        this.config = config;
    }

    /**
     * Runs this program with the given arguments as the agent's user, and returns its exit code. Returns empty if the
     * user does not need to change.
     *
     * @param file the agent configuration file
     * @param nothingToDoMessage the message to print if no agent has ever run here, so that there is nothing to do
     */
    Optional<Integer> run(Path file, List<String> arguments, String nothingToDoMessage, PrintWriter err)
            throws IOException, InterruptedException {
        if (!isRoot(SELF)) {
            return Optional.empty();
        }
        Optional<Path> findAgentOwnedPath = findAgentOwnedPath();
        if (findAgentOwnedPath.isEmpty()) {
            err.println(nothingToDoMessage + ": node " + config.node() + " was never started on this machine");
            return Optional.of(AgentExit.OK.code());
        }
        return runForConfigured(findAgentOwnedPath.get(), file, arguments, err);
    }

    /**
     * Works like {@link #run(Path, List, String, PrintWriter)} whether or not an agent has ever run here.
     *
     * @param file the agent configuration file
     */
    Optional<Integer> runOnAnyNode(Path file, List<String> arguments, PrintWriter err)
            throws IOException, InterruptedException {
        Optional<Path> owned = isRoot(SELF) ? findAgentOwnedPath() : Optional.empty();
        return owned.isPresent() ? runForConfigured(owned.get(), file, arguments, err) : runNew(file, arguments, err);
    }

    /**
     * Works like {@link #run(Path, List, String, PrintWriter)} for a node that is still being set up. The agent's user is
     * taken from the owner of the configuration directory, which the system packages create.
     *
     * @param file the agent configuration file
     */
    static Optional<Integer> runNew(Path file, List<String> arguments, PrintWriter err)
            throws IOException, InterruptedException {
        return run(configPaths(file), arguments, err);
    }

    /** Works like {@link #runNew} for a command that writes the file, and then does the steps that need root. */
    static Optional<Integer> runSetup(Path file, List<String> arguments, PrintWriter err)
            throws IOException, InterruptedException {
        Optional<Integer> exitCode = runNew(file, arguments, err);
        if (exitCode.equals(Optional.of(AgentExit.OK.code()))) {
            NewNodeLog.onThisHost().createAsRoot(file, err);
        }
        return exitCode;
    }

    /**
     * Runs this program as the owner of the given directory, such as a data directory that no agent has managed yet.
     * Returns empty if the directory does not exist or the user does not need to change.
     */
    static Optional<Integer> runFor(Path directory, List<String> arguments, PrintWriter err)
            throws IOException, InterruptedException {
        return Files.exists(directory) && !isRoot(directory)
                ? run(List.of(directory), arguments, err)
                : Optional.empty();
    }

    /**
     * Works like {@link #runFor} for a path that the configuration file names. If that path is missing or belongs to
     * root, the owner of the configuration directory is used. That user chooses {@code postgres.binaries}, and must not
     * be able to make root run those programs.
     */
    static Optional<Integer> runForConfigured(Path path, Path file, List<String> arguments, PrintWriter err)
            throws IOException, InterruptedException {
        return run(Stream.concat(Stream.of(path), configPaths(file).stream()).toList(), arguments, err);
    }

    private static List<Path> configPaths(Path file) {
        return List.of(
                Objects.requireNonNull(file.toAbsolutePath().getParent(), "the file has no parent directory"), file);
    }

    /** Runs this program as the first owner of the paths who is not root, or else as postgres if any other user can change them. */
    private static Optional<Integer> run(List<Path> paths, List<String> arguments, PrintWriter err)
            throws IOException, InterruptedException {
        if (!isRoot(SELF)) {
            return Optional.empty();
        }
        Set<String> writers = PathWriters.of(paths);
        if (writers.isEmpty()) {
            return Optional.empty();
        }
        String user = DEFAULT_USER;
        String group = user;
        for (Path path : paths) {
            PosixFileAttributes owner =
                    Files.exists(path) ? Files.readAttributes(path, PosixFileAttributes.class) : null;
            if (owner != null && !owner.owner().getName().equals("root")) {
                user = owner.owner().getName();
                group = owner.group().getName();
                break;
            }
        }
        if (!user.equals(DEFAULT_USER) && !writers.equals(Set.of(user))) {
            err.println("root does not switch to user " + user + ", because the users " + writers + " can change "
                    + paths + ": check these paths, and run the command as " + user + " if they are right");
            return Optional.of(AgentExit.PRECONDITION.code());
        }
        // The service has the user's groups too, such as ssl-cert. A user without an account has only the group of the
        // path.
        ProgramRun account = new Programs().run(List.of("id", "-g", "--", user), Map.of(), Duration.ofMinutes(1));
        boolean hasAccount = account.isSuccess();
        if (!hasAccount && !user.matches("[0-9]+")) {
            throw new IOException("could not determine the group of user " + user + ": id " + account.summary());
        }
        List<String> command = new ArrayList<>(List.of(
                "setpriv",
                // SIGKILL for the job does not reach the command in its own session.
                "--pdeathsig=TERM",
                "--reuid=" + user,
                "--regid=" + (hasAccount ? account.output().strip() : group),
                hasAccount ? "--init-groups" : "--clear-groups",
                Path.of(System.getProperty("quorate.home", "."), "bin", "quorate-agent")
                        .toString()));
        command.addAll(arguments);
        try {
            int exitCode = SeparateSession.run(command, arguments.contains("-"));
            if (exitCode == COMMAND_NOT_FOUND) {
                throw new IOException("setpriv or the launcher was not found");
            }
            return Optional.of(exitCode);
        } catch (IOException e) {
            err.println("run this command as user " + user + " (" + FailureText.of(e) + ")");
            return Optional.of(AgentExit.PRECONDITION.code());
        }
    }

    /**
     * Returns a path that only the agent's user can have created, to identify that user. The configured directories
     * themselves are not suitable, because another user may have created them for the agent.
     */
    private Optional<Path> findAgentOwnedPath() throws IOException {
        Optional<Path> data = config.postgres().map(PostgresConfig::data).filter(Files::exists);
        // An agent that is still waiting to bootstrap or join has created nothing but its lock file.
        Optional<Path> lock =
                Optional.of(AgentLock.path(config.directories().state())).filter(Files::exists);
        Path raft = config.directories().raft();
        if (data.isPresent() || lock.isPresent() || Files.notExists(raft)) {
            return data.or(() -> lock);
        }
        try (Stream<Path> logs = Files.list(raft)) {
            return logs.findFirst();
        }
    }

    /** Returns a refusal if this process runs as root, and another user can choose its programs through the configuration file. */
    static Optional<String> refusalOfRoot(Path file) throws IOException {
        Set<String> writers = isRoot() && Files.exists(file.toAbsolutePath().resolveSibling("."))
                ? PathWriters.of(List.of(file))
                : Set.of();
        return writers.stream()
                .findFirst()
                .map(user -> "the agent must not run as root, because user " + user + " can change " + file
                        + ": run it as the user that owns its files");
    }

    /** Returns true if this process runs as root. */
    static boolean isRoot() throws IOException {
        return isRoot(SELF);
    }

    private static boolean isRoot(Path path) throws IOException {
        return ((Number) Files.getAttribute(path, USER)).intValue() == 0;
    }
}

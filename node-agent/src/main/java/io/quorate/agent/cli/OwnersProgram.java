package io.quorate.agent.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.service.AgentLock;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** What root asks for, done as the agent's user: PostgreSQL's programs refuse root, and no file of the agent may become root's. */
final class OwnersProgram {
    private static final String USER = "unix:uid";
    private static final Path SELF = Path.of("/proc/self");

    private final AgentConfig config;

    OwnersProgram(AgentConfig config) {
        this.config = config;
    }

    /**
     * The exit code of this program with these arguments, run as the agent's user; empty where the user need not change.
     *
     * @param nothing what is said where no agent has ever run, and there is nothing to do
     */
    Optional<Integer> run(List<String> arguments, String nothing, PrintWriter err)
            throws IOException, InterruptedException {
        if (!isRoot(SELF)) {
            return Optional.empty();
        }
        Optional<Path> made = made();
        if (made.isEmpty()) {
            err.println(nothing + ": " + config.node() + " was never started here");
            return Optional.of(AgentExit.OK.code());
        }
        return run(made.get(), arguments, err);
    }

    /**
     * The same for a node that is only being made: what its packages have made belongs to the agent's user.
     *
     * @param file of the agent
     */
    static Optional<Integer> runNew(Path file, List<String> arguments, PrintWriter err)
            throws IOException, InterruptedException {
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent(), "a file lies in a directory");
        return runFor(directory, arguments, err);
    }

    /** The same as the owner of a directory, where there is one: of data that no agent has had yet, say. */
    static Optional<Integer> runFor(Path directory, List<String> arguments, PrintWriter err)
            throws IOException, InterruptedException {
        return isRoot(SELF) && Files.exists(directory) ? run(directory, arguments, err) : Optional.empty();
    }

    private static Optional<Integer> run(Path owned, List<String> arguments, PrintWriter err)
            throws IOException, InterruptedException {
        if (isRoot(owned)) {
            return Optional.empty();
        }
        PosixFileAttributes owner = Files.readAttributes(owned, PosixFileAttributes.class);
        List<String> command = new ArrayList<>(List.of(
                "setpriv",
                "--reuid=" + owner.owner().getName(),
                "--regid=" + owner.group().getName(),
                "--clear-groups",
                Path.of(System.getProperty("quorate.home", "."), "bin", "quorate-agent")
                        .toString()));
        command.addAll(arguments);
        try {
            return Optional.of(new ProcessBuilder(command).inheritIO().start().waitFor());
        } catch (IOException e) {
            err.println("run this as user " + owner.owner().getName() + " (" + e.getMessage() + ")");
            return Optional.of(AgentExit.PRECONDITION.code());
        }
    }

    /** What only the agent's user can have made: the directories that its file names may have been given to it. */
    private Optional<Path> made() throws IOException {
        Optional<Path> data = config.postgres().map(PostgresConfig::data).filter(Files::exists);
        // An agent that waits to found or to join has made nothing else.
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

    /** Does root run this? */
    static boolean isRoot() throws IOException {
        return isRoot(SELF);
    }

    private static boolean isRoot(Path path) throws IOException {
        return ((Number) Files.getAttribute(path, USER)).intValue() == 0;
    }
}

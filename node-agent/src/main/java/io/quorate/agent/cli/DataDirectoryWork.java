package io.quorate.agent.cli;

import io.quorate.agent.backup.model.RestorePoint;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.observation.StopLimit;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** What the commands about an existing data directory, and the server in it, hand over to. */
public interface DataDirectoryWork {

    /** What an adoption of {@code postgres.data} would change, or why it is impossible. Changes nothing; for a node with data only. */
    Report checkAdoption(AgentConfig config);

    /** Ends PostgreSQL at once and puts the fence back, also when it may write. False when a process is left; a witness has none. */
    boolean endServer(AgentConfig config);

    /**
     * Takes the fence off, so that PostgreSQL starts as it would without Quorate, and agents leave it alone.
     *
     * @param config of a node with data
     */
    Report release(AgentConfig config);

    /**
     * Makes an ordinary data directory of a copy of the cluster's data.
     *
     * @param own data directory of the agent on this host, if there is one
     */
    Report releaseCopy(Optional<Path> own, Path copy);

    /**
     * Restores a backup into the data directory of a node that has never started.
     *
     * @param news gets what happens, line by line, for a person
     */
    Report restore(AgentConfig config, RestorePoint point, Consumer<String> news) throws InterruptedException;

    /** Has the cluster use the data of such a node again that were given back. */
    Report takeBack(AgentConfig config);

    /**
     * Stops the whole node, by its agent where one runs.
     *
     * @param limit for PostgreSQL to end in order
     * @param news gets what happens, line by line, for a person
     * @return whether nothing of it runs any more
     */
    boolean stop(AgentConfig config, StopLimit limit, Consumer<String> news) throws IOException, InterruptedException;

    /**
     * The outcome of work on a data directory.
     *
     * @param isDone done, or possible; else the lines say why not and what to do
     * @param lines for a person
     */
    record Report(boolean isDone, List<String> lines) {
        public Report {
            lines = List.copyOf(lines);
        }

        /** A result on stdout, a refusal on stderr. Returns the exit code. */
        int print(CommandSpec spec) {
            CommandLine command = spec.commandLine();
            PrintWriter out = isDone ? command.getOut() : command.getErr();
            lines.forEach(out::println);
            return (isDone ? AgentExit.OK : AgentExit.PRECONDITION).code();
        }
    }
}

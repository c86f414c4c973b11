package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.SlotLists;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.feature.backup.restore.IsolatedCopy;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** The operations on a data directory and its server that the agent's commands delegate to. */
public interface DataDirectoryOperations {

    /**
     * Reports what adopting {@code postgres.data} would change, or why it cannot be adopted. This method changes
     * nothing and applies only to a data node.
     *
     * @param isComplete true to include the lines that need no action
     */
    Report checkAdoption(AgentConfig config, boolean isComplete);

    /**
     * Returns the configured slot lists, extended by the slots for which the running server shows a better choice than
     * their names suggest.
     *
     * @throws IOException if the server has slots and is running, but cannot be queried
     */
    SlotLists slotsByConsumer(AgentConfig config) throws IOException;

    /**
     * Kills PostgreSQL and restores the fence, even if the server is allowed to write. Returns false if a process
     * remains; on a witness it returns true.
     */
    boolean killServer(AgentConfig config);

    /**
     * Detaches the data directory by removing the fence, so that PostgreSQL starts as it would without Quorate. Agents
     * no longer manage the directory afterwards.
     *
     * @param config the configuration of a data node
     */
    Report detach(AgentConfig config);

    /**
     * Turns a copy of the cluster's data into an ordinary PostgreSQL data directory.
     *
     * @param own the data directory of the agent on this host, if there is one
     */
    Report detachCopy(Optional<Path> own, Path copy);

    /**
     * Restores a backup into the data directory of a node that has never started.
     *
     * @param progress receives progress messages for the operator, one line at a time
     */
    Report restore(AgentConfig config, RestorePoint point, StanzaUse use, Consumer<String> progress)
            throws InterruptedException;

    /** Restores a backup into a directory of its own, and starts an isolated server there. */
    Report restoreCopy(IsolatedCopy.Request copy, RestorePoint point, Consumer<String> progress)
            throws InterruptedException;

    /** Clones this host's node into a directory of its own, and starts an isolated, writable server on the port. */
    Report rehearse(IsolatedCopy.Request copy, int port, Consumer<String> progress) throws InterruptedException;

    /** Stops and deletes what {@link #restoreCopy} or {@link #rehearse} has created. */
    Report removeCopy(IsolatedCopy.Request copy) throws InterruptedException;

    /** Reverses {@link #detach}, so that the cluster uses the detached data directory again. */
    Report undoDetach(AgentConfig config);

    /**
     * Stops the whole node, through its agent if one is running.
     *
     * @param limit the time limit for a clean shutdown of PostgreSQL
     * @param progress receives progress messages for the operator, one line at a time
     * @return true if no process of the node is running any more
     */
    boolean stop(AgentConfig config, StopLimit limit, Consumer<String> progress)
            throws IOException, InterruptedException;

    /**
     * The outcome of an operation on a data directory.
     *
     * @param isDone true if the operation succeeded or, for a check, is possible; otherwise the lines explain why not
     *     and what to do
     * @param lines the messages for the operator
     */
    record Report(boolean isDone, List<String> lines) {
        public Report {
            lines = List.copyOf(lines);
        }

        /** Prints the lines to stdout after a success and to stderr after a failure, and returns the exit code. */
        int print(CommandSpec spec) {
            CommandLine command = spec.commandLine();
            PrintWriter out = isDone ? command.getOut() : command.getErr();
            lines.forEach(out::println);
            return (isDone ? AgentExit.OK : AgentExit.PRECONDITION).code();
        }
    }
}

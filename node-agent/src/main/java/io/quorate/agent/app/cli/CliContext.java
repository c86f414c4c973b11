package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The external dependencies of the agent's commands.
 *
 * @param newNodeChecks returns the failed start checks for a node whose configuration file is still to be written at
 *     the given path
 */
record CliContext(
        AgentLauncher launcher,
        DataDirectoryOperations dataDirectories,
        Map<String, String> environment,
        Function<AgentConfig, List<String>> startChecks,
        BiFunction<AgentConfig, Path, List<String>> newNodeChecks,
        InputReader input) {

    /** Reads standard input as text. */
    @FunctionalInterface
    interface InputReader {
        String get() throws IOException;
    }
}

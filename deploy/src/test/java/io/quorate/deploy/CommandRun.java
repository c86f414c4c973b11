package io.quorate.deploy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The result of a program that has exited.
 *
 * @param output standard output and standard error, combined
 */
record CommandRun(int exitCode, String output) {
    private static final long SECONDS = 60;

    /** Runs a command with only the given environment variables and a default PATH. */
    static CommandRun of(Map<String, String> environment, List<String> command) {
        try {
            Path output = Files.createTempFile("command", ".out");
            try {
                ProcessBuilder builder = new ProcessBuilder(command);
                builder.environment().clear();
                builder.environment().putAll(TestEnvironment.ISOLATION);
                // Otherwise clusterctl would connect to an agent that is installed on this machine.
                builder.environment().put("CLUSTERCTL_ACCESS", "none");
                builder.environment().put("PATH", "/usr/local/bin:/usr/bin:/bin");
                builder.environment().putAll(environment);
                Process process = builder.redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
                return new CommandRun(exitCode(process, command), Files.readString(output, StandardCharsets.UTF_8));
            } finally {
                Files.delete(output);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + command, e);
        }
    }

    private static int exitCode(Process process, List<String> command) {
        try {
            if (process.waitFor(SECONDS, TimeUnit.SECONDS)) {
                return process.exitValue();
            }
            throw new AssertionError(command + " did not exit within " + SECONDS + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting for " + command, e);
        } finally {
            process.destroyForcibly();
        }
    }
}

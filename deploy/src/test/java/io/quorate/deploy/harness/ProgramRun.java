package io.quorate.deploy.harness;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.quorate.deploy.TestEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The result of a program that has exited. */
public record ProgramRun(int exitCode, String stdout, String stderr) {
    public static final String DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Returns the exit code and both output streams, for use in an assertion message. */
    public String output() {
        return "exit code " + exitCode + "\n" + stdout + stderr;
    }

    /** Returns the standard output without surrounding white space, or fails if the program did. */
    public String checkedOutput() {
        if (exitCode != 0) {
            throw new AssertionError(output());
        }
        return stdout.strip();
    }

    /** Parses the standard output as JSON. Returns a missing node if the output is blank. */
    public JsonNode json() {
        try {
            return stdout.isBlank() ? MissingNode.getInstance() : JSON.readTree(stdout);
        } catch (JsonProcessingException e) {
            throw new AssertionError("output is not valid JSON: " + output(), e);
        }
    }

    /**
     * Runs a command with only the given environment variables and a default PATH. Kills the program if it exceeds the
     * deadline.
     */
    public static ProgramRun of(Map<String, String> environment, Duration deadline, List<String> command) {
        try {
            Path stdout = Files.createTempFile("program", ".out");
            Path stderr = Files.createTempFile("program", ".err");
            try {
                ProcessBuilder builder = new ProcessBuilder(command);
                builder.environment().clear();
                builder.environment().putAll(TestEnvironment.ISOLATION);
                builder.environment().put("PATH", DEFAULT_PATH);
                builder.environment().putAll(environment);
                Process process = builder.redirectInput(Path.of("/dev/null").toFile())
                        .redirectOutput(stdout.toFile())
                        .redirectError(stderr.toFile())
                        .start();
                Runnable onExit = () -> kill(process);
                Leftovers.add(onExit);
                boolean hasExited = hasExited(process, deadline);
                Leftovers.unregister(onExit);
                ProgramRun run = new ProgramRun(
                        hasExited ? process.exitValue() : -1, Files.readString(stdout), Files.readString(stderr));
                if (!hasExited) {
                    throw new AssertionError(command + " did not exit within " + deadline + ": " + run.output());
                }
                return run;
            } finally {
                Files.delete(stdout);
                Files.delete(stderr);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + command, e);
        }
    }

    /** Kills the process and its descendants, which may hold the lock of a cluster that is about to be removed. */
    private static void kill(Process process) {
        Stream.concat(process.descendants(), Stream.of(process.toHandle()))
                .toList()
                .forEach(ProcessHandle::destroyForcibly);
    }

    private static boolean hasExited(Process process, Duration deadline) {
        try {
            return process.waitFor(deadline.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting for " + process, e);
        } finally {
            process.destroyForcibly();
        }
    }
}

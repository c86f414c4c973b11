package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A program from an operating system package. It runs until it is closed, in its own directory with its configuration
 * file.
 */
public final class ExternalProgram implements AutoCloseable {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    private final Path directory;
    private final Process process;

    private ExternalProgram(Path directory, Process process) {
        this.directory = directory;
        this.process = process;
    }

    /**
     * Starts a packaged program.
     *
     * @param name the name of both the program and its package
     */
    public static ExternalProgram start(String name, Path directory, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(find(name).toString()));
        command.addAll(arguments);
        return start(command, Map.of(), directory);
    }

    /** Starts any command, with the given variables added to the environment of the tests. */
    public static ExternalProgram start(List<String> command, Map<String, String> environment, Path directory)
            throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().putAll(environment);
        Process process = builder.directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log(directory).toFile())
                .start();
        return new ExternalProgram(directory, process);
    }

    /**
     * Finds an installed program. A missing program fails the test instead of skipping it, because the test is useless
     * without it.
     */
    public static Path find(String name) {
        return Stream.of("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin")
                .map(folder -> Path.of(folder, name))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new AssertionError(name + " is missing: install the package " + name
                        + " (Debian, Ubuntu: apt install " + name + "), or run deploy/local/verify as root"));
    }

    /** Returns the directory of a set of programs from {@code deploy/local/fetch-debian}, which requires root. */
    public static Path fromDebian13(String set) {
        return Path.of(ProgramRun.of(
                        System.getenv(),
                        Duration.ofMinutes(15),
                        List.of(LocalCluster.SCRIPTS.resolve("fetch-debian").toString(), set))
                .checkedOutput());
    }

    private static Path log(Path directory) {
        return directory.resolve("log");
    }

    public void signal(String name) {
        assertThat(NodeProcesses.signal(name, process.pid())).as(describe()).isTrue();
    }

    public int awaitExitCode(Duration deadline) {
        Waiting.until("the program exits", deadline, () -> !process.isAlive(), this::describe);
        return process.exitValue();
    }

    /** Returns whether the program is running and its output, for a failure message. */
    public String describe() {
        try {
            return "running: " + process.isAlive() + "\n" + Files.readString(log(directory));
        } catch (IOException e) {
            throw new UncheckedIOException("reading " + log(directory), e);
        }
    }

    @Override
    public void close() {
        process.destroy();
        try {
            if (!process.waitFor(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                process.destroyForcibly();
            }
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}

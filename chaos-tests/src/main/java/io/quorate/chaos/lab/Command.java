package io.quorate.chaos.lab;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs programs on the test machine and waits for them to exit. */
final class Command {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private Command() {}

    /** Runs the command and returns its standard output and standard error combined. */
    static String run(String... command) {
        return run(List.of(command));
    }

    /**
     * Runs the command and returns its standard output and standard error combined.
     *
     * @throws InfrastructureException if the command fails, or has not exited after a minute
     */
    static String run(List<String> command) {
        try {
            Process process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new InfrastructureException(command + " did not exit within " + LIMIT);
            }
            if (process.exitValue() != 0) {
                throw new InfrastructureException(command + " exited with code " + process.exitValue() + ": " + output);
            }
            return output;
        } catch (IOException e) {
            throw new InfrastructureException("could not run " + command, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InfrastructureException(command + " was interrupted", e);
        }
    }
}

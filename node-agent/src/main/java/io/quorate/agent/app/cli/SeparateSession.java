package io.quorate.agent.app.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.Programs;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs a program of another user without this process's terminal. With root's controlling terminal, that user could type
 * commands into root's shell ({@code TIOCSTI}), and with any descriptor of it, read what root types later.
 */
final class SeparateSession {
    private static final int FILE_TYPE_BITS = 0170000;
    private static final int CHARACTER_DEVICE = 0020000;
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);

    private SeparateSession() {}

    /**
     * Runs the command in a new session, and returns its exit code. Files and pipes are inherited, and a terminal is
     * replaced by a pipe.
     *
     * @param readsInput whether the command receives what is typed; otherwise that is left for the shell
     */
    static int run(List<String> command, boolean readsInput) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        Stream.concat(Stream.of("setsid"), command.stream()).toList())
                .redirectInput(redirect(0))
                .redirectOutput(redirect(1))
                .redirectError(redirect(2))
                // One pipe keeps the order of the two streams.
                .redirectErrorStream(isDevice(1) && isDevice(2) && Files.isSameFile(descriptor(1), descriptor(2)))
                .start();
        Runtime.getRuntime().addShutdownHook(DaemonThreads.create("interrupt-session", () -> interrupt(process)));
        if (readsInput && isDevice(0)) {
            DaemonThreads.create("session-input", () -> relayInput(process)).start();
        } else {
            process.getOutputStream().close();
        }
        List<Thread> relays = List.of(
                DaemonThreads.create("session-output", () -> relay(process.inputReader(UTF_8), FileDescriptor.out)),
                DaemonThreads.create("session-errors", () -> relay(process.errorReader(UTF_8), FileDescriptor.err)));
        relays.forEach(Thread::start);
        int exitCode = process.waitFor();
        for (Thread relay : relays) {
            // A process that the command left running may keep the pipe open.
            relay.join(EXIT_TIMEOUT.toMillis());
        }
        return exitCode;
    }

    private static ProcessBuilder.Redirect redirect(int number) throws IOException {
        return isDevice(number) ? ProcessBuilder.Redirect.PIPE : ProcessBuilder.Redirect.INHERIT;
    }

    /** Tests the file type, because consoles have many names. */
    private static boolean isDevice(int number) throws IOException {
        Path file = descriptor(number);
        return Files.exists(file) && ((int) Files.getAttribute(file, "unix:mode") & FILE_TYPE_BITS) == CHARACTER_DEVICE;
    }

    private static Path descriptor(int number) {
        return Path.of("/proc/self/fd/" + number);
    }

    private static void relayInput(Process process) {
        try (OutputStream input = process.getOutputStream()) {
            System.in.transferTo(input);
        } catch (IOException e) {
            throw new UncheckedIOException("could not pass standard input to the command", e);
        }
    }

    /** Omits control characters, because a terminal answers some escape sequences as if the answer had been typed. */
    private static void relay(Reader output, FileDescriptor terminal) {
        OutputStream target = new FileOutputStream(terminal);
        char[] buffer = new char[4096];
        try (output) {
            for (int count = output.read(buffer); count >= 0; count = output.read(buffer)) {
                target.write(new String(buffer, 0, count)
                        .replaceAll("[\\p{Cc}&&[^\\t\\r\\n]]", "")
                        .getBytes(UTF_8));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("could not print the output of the command", e);
        }
    }

    /** Passes on Ctrl-C, which the terminal sends only to this process. SIGTERM follows, because a background job ignores SIGINT. */
    private static void interrupt(Process process) {
        try {
            if (process.isAlive()) {
                var _ = new Programs()
                        .run(
                                List.of("sh", "-c", "kill -s INT -- -$0; kill $0", Long.toString(process.pid())),
                                Map.of(),
                                EXIT_TIMEOUT);
                process.waitFor(EXIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("could not interrupt process " + process.pid(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

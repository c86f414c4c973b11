package io.quorate.agent.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongPredicate;

/**
 * Finds and kills programs that modify a data directory and may have outlived the agent that started them. Each such
 * program has a marker variable in its environment, which its children inherit. This needs no record that could be
 * lost, and a reused process ID is never mistaken for such a program. Thread-safe.
 */
public final class LeftOverPrograms {
    /**
     * The name of the marker variable. It starts with PG so that {@link Programs} never passes on a value that the
     * agent itself inherited.
     */
    private static final String VARIABLE = "PG_QUORATE_WORKS_ON";

    /** The additional marker of a program that is not left over for as long as it is a descendant of the agent. */
    private static final String BACKGROUND = "PG_QUORATE_BACKGROUND";

    private static final Path PROC = Path.of("/proc");
    private static final long RESCAN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Path dataDirectory;
    private final String value;
    private final byte[] variable;

    public LeftOverPrograms(Path dataDirectory) {
        this.dataDirectory = dataDirectory;
        this.value = inAscii(dataDirectory.toString());
        this.variable = (VARIABLE + "=" + value + "\0").getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Escapes the non-ASCII characters of the path. Java encodes the environment according to the locale, and the next
     * agent may run with a different locale.
     */
    private static String inAscii(String path) {
        StringBuilder text = new StringBuilder();
        path.chars().forEach(letter -> {
            if (letter < 0x80) {
                text.append((char) letter);
            } else {
                text.append("\\u").append(Integer.toHexString(letter));
            }
        });
        return text.toString();
    }

    /** Returns the environment variables that mark a program as working on this data directory. */
    public Map<String, String> markerEnvironment() {
        return Map.of(VARIABLE, value);
    }

    /** Returns the markers of a program that may run beside an operation, such as a query of the backup repository. */
    public Map<String, String> backgroundEnvironment() {
        return Map.of(VARIABLE, value, BACKGROUND, "1");
    }

    /**
     * Returns the IDs of all marked processes, excluding zombies. A process whose environment cannot be read belongs to
     * another user, who cannot write to the data directory.
     *
     * @throws UncheckedIOException if the processes cannot be listed
     */
    public List<Long> all() {
        List<Long> found = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path entry : entries) {
                long pid = Long.parseLong(entry.getFileName().toString());
                if (isAlive(pid) && contains(environmentOf(pid), variable)) {
                    found.add(pid);
                }
            }
        } catch (DirectoryIteratorException e) {
            throw new UncheckedIOException("could not list the processes in /proc", e.getCause());
        } catch (IOException e) {
            throw new UncheckedIOException("could not list the processes in /proc", e);
        }
        return found;
    }

    /**
     * Sends SIGKILL to the marked processes until none is left. They have no state that a clean shutdown would
     * preserve.
     *
     * @return the IDs of the processes that were found; empty if there were none
     * @throws IOException if processes remain at the deadline, or cannot be listed
     */
    public List<Long> killAll(Duration deadline) throws IOException, InterruptedException {
        return killAll(deadline, pid -> true);
    }

    /** Works like {@link #killAll(Duration)}, but spares the background programs that this agent is still running. */
    public List<Long> killAbandoned(Duration deadline) throws IOException, InterruptedException {
        return killAll(deadline, LeftOverPrograms::isAbandoned);
    }

    /** A process that exits during this check is not abandoned. One whose parent has exited gets another parent. */
    private static boolean isAbandoned(long pid) {
        Optional<ProcessHandle> ancestor = ProcessHandle.of(pid);
        while (ancestor.isPresent() && !ancestor.get().equals(ProcessHandle.current())) {
            ancestor = ancestor.get().parent();
        }
        try {
            byte[] environment = environmentOf(pid);
            boolean isBackground = contains(environment, (BACKGROUND + "=1\0").getBytes(StandardCharsets.US_ASCII));
            // The environment is also empty during execve, after which the next scan finds the process again.
            return environment.length > 0 && !(isBackground && ancestor.isPresent());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<Long> killAll(Duration deadline, LongPredicate isUnwanted) throws IOException, InterruptedException {
        long start = System.nanoTime();
        List<Long> killed = new ArrayList<>();
        try {
            for (List<Long> found = allWithRescan(isUnwanted); !found.isEmpty(); found = allWithRescan(isUnwanted)) {
                if (System.nanoTime() - start >= deadline.toNanos()) {
                    throw new IOException("could not kill the programs that an earlier agent started on "
                            + dataDirectory + ": processes " + found + " are still running");
                }
                for (long pid : found) {
                    kill(pid);
                    if (!killed.contains(pid)) {
                        killed.add(pid);
                    }
                }
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                LockSupport.parkNanos(RESCAN_NANOS);
            }
            return killed;
        } catch (UncheckedIOException e) {
            throw new IOException(
                    "could not determine whether programs that an earlier agent started are still working on "
                            + dataDirectory + ": " + e.getMessage(),
                    e);
        }
    }

    /**
     * Lists the marked processes, and scans a second time if there are none. The environment of a process appears empty
     * while it calls execve.
     */
    private List<Long> allWithRescan(LongPredicate isUnwanted) {
        List<Long> found = all().stream().filter(isUnwanted::test).toList();
        if (found.isEmpty()) {
            LockSupport.parkNanos(RESCAN_NANOS);
            found = all().stream().filter(isUnwanted::test).toList();
        }
        return found;
    }

    /**
     * Kills the process if it is still marked. The handle is obtained first and records the start time, so a later
     * process that reuses the ID is never signalled.
     */
    private void kill(long pid) throws IOException {
        Optional<ProcessHandle> handle = ProcessHandle.of(pid);
        if (handle.isPresent() && contains(environmentOf(pid), variable)) {
            handle.get().destroyForcibly();
        }
    }

    private static boolean isAlive(long pid) {
        return ProcessStatus.of(pid).filter(status -> !status.isDead()).isPresent();
    }

    /**
     * Returns the initial environment of the process. The result is empty for kernel threads and for processes that
     * have exited.
     */
    private static byte[] environmentOf(long pid) throws IOException {
        Path process = PROC.resolve(Long.toString(pid));
        try {
            return Files.readAllBytes(process.resolve("environ"));
        } catch (NoSuchFileException | AccessDeniedException goneOrOfAnotherUser) {
            return new byte[0];
        } catch (IOException e) {
            if (runsProgram(process)) {
                throw e;
            }
            return new byte[0];
        }
    }

    /**
     * Returns false for kernel threads and for processes that have exited. Neither has an environment, but Java reports
     * that only through a localized error message.
     */
    private static boolean runsProgram(Path process) throws IOException {
        try {
            return !Files.readSymbolicLink(process.resolve("exe")).toString().isEmpty();
        } catch (NoSuchFileException none) {
            return false;
        } catch (IOException e) {
            if (Files.notExists(process)) {
                return false;
            }
            throw e;
        }
    }

    /** Returns true if the environment contains the given entry as a whole variable, not as the end of another one. */
    private static boolean contains(byte[] environment, byte[] wanted) {
        int start = 0;
        while (start + wanted.length <= environment.length) {
            if (Arrays.equals(environment, start, start + wanted.length, wanted, 0, wanted.length)) {
                return true;
            }
            while (start < environment.length && environment[start] != 0) {
                start++;
            }
            start++;
        }
        return false;
    }
}

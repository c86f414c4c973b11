package io.quorate.agent.os;

import static java.util.Objects.requireNonNull;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Starts processes that look like PostgreSQL processes from outside: each runs an idle program named {@code postgres}
 * with the data directory as its working directory. {@link #close} kills all that remain.
 */
public final class StandInServer implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Path dataDirectory;
    private final Path program;
    private final List<ProcessHandle> started = new ArrayList<>();

    public StandInServer(Path directory) {
        this.dataDirectory = directory.resolve("data");
        this.program = directory.resolve("bin/postgres");
        try {
            Files.createDirectories(dataDirectory);
            Files.writeString(dataDirectory.resolve("PG_VERSION"), "15\n");
            Files.createDirectories(requireNonNull(program.getParent()));
            Files.copy(Path.of("/bin/sleep"), program, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public Path dataDirectory() {
        return dataDirectory;
    }

    /** Starts a postmaster without children and writes its postmaster.pid. */
    public long startPostmaster() {
        long pid = startProcess();
        recordPostmaster(pid);
        return pid;
    }

    /**
     * Starts a postmaster whose children work outside the data directory. A scan of {@code /proc} does not find them, so they are killed
     * only by a fence that signals the postmaster's children.
     */
    public long startPostmasterWithChildren(int count) {
        String script =
                "i=0; while [ $i -lt $1 ]; do (cd / && exec \"$0\" 3600) & i=$((i + 1)); done; exec \"$0\" 3600";
        List<String> command = List.of("/bin/sh", "-c", script, program.toString(), Integer.toString(count));
        long pid = awaitNamed("postgres", start(command, dataDirectory));
        for (long child : ProcessStatus.childrenOf(pid)) {
            ProcessHandle.of(awaitNamed("postgres", child)).ifPresent(started::add);
        }
        recordPostmaster(pid);
        return pid;
    }

    /** Starts a server process whose parent is not a server process, like a backend that outlived its postmaster. */
    public long startProcess() {
        return awaitNamed("postgres", start(List.of(program.toString(), "3600"), dataDirectory));
    }

    /** Starts a process that has changed its process title as backends do. */
    public long startBackend() {
        String script = "exec -a 'postgres: app db [local] idle' \"$0\" 3600";
        return awaitNamed("postgres", start(List.of("/bin/bash", "-c", script, program.toString()), dataDirectory));
    }

    /** Starts a program with a different name in the data directory. */
    public long startShell() {
        return awaitNamed("sleep", start(List.of("/bin/sleep", "3600"), dataDirectory));
    }

    /** Starts a program named postgres in another directory. */
    public long startElsewhere(Path directory) {
        return awaitNamed("postgres", start(List.of(program.toString(), "3600"), directory));
    }

    /** Creates a server process that has exited but is not reaped by its running parent. */
    public long startZombie() {
        Path pidFile = dataDirectory.resolveSibling("zombie.pid");
        String script = "\"$0\" 3600 & echo $! > \"$1.new\"; mv \"$1.new\" \"$1\"; exec sleep 3600";
        long parent = start(List.of("/bin/sh", "-c", script, program.toString(), pidFile.toString()), dataDirectory);
        // A shell would reap its child, but sleep does not.
        awaitNamed("sleep", parent);
        long pid = Long.parseLong(read(pidFile).strip());
        signal("-KILL", awaitNamed("postgres", pid));
        awaitTrue(
                "zombie " + pid,
                () -> ProcessStatus.of(pid)
                        .filter(status -> status.program().equals("postgres") && status.isDead())
                        .isPresent());
        return pid;
    }

    public void recordPostmaster(long pid) {
        try {
            Files.writeString(dataDirectory.resolve("postmaster.pid"), pid + "\n" + dataDirectory + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Suspends a process, as Ctrl-Z would, until it is continued or killed. */
    public static void stop(long pid) {
        signal("-STOP", pid);
        awaitTrue(
                "stopped " + pid,
                () -> ProcessStatus.of(pid).filter(ProcessStatus::isStopped).isPresent());
    }

    public static void signal(String signal, long pid) {
        try {
            // Use the shell's built-in kill, because a minimal system has no kill binary.
            Process kill = new ProcessBuilder("/bin/sh", "-c", "kill \"$@\"", "sh", signal, Long.toString(pid)).start();
            if (!kill.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS) || kill.exitValue() != 0) {
                throw new AssertionError("kill " + signal + " " + pid + " failed");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Returns true if the process exists and is not a zombie. */
    public static boolean isLiving(long pid) {
        return ProcessStatus.of(pid).filter(status -> !status.isDead()).isPresent();
    }

    /** Waits up to 30 s for the condition to become true. */
    public static void awaitTrue(String what, BooleanSupplier condition) {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                throw new AssertionError("waited " + TIMEOUT.toSeconds() + " s for: " + what);
            }
            LockSupport.parkNanos(1_000_000);
        }
    }

    private long start(List<String> command, Path directory) {
        try {
            Process process = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectInput(new File("/dev/null"))
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            started.add(process.toHandle());
            return process.pid();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Waits until the process has the given name and its arguments are visible. The name changes when the process
     * executes the program, which may happen after the start call has returned. The arguments appear slightly later.
     */
    private static long awaitNamed(String name, long pid) {
        awaitTrue(
                name + " as process " + pid,
                () -> ProcessStatus.of(pid)
                        .filter(status -> status.program().equals(name))
                        .filter(status -> !ProcessStatus.argumentsOf(pid).isEmpty())
                        .isPresent());
        return pid;
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        started.stream().flatMap(ProcessHandle::descendants).forEach(ProcessHandle::destroyForcibly);
        started.forEach(ProcessHandle::destroyForcibly);
    }
}

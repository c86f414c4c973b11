package io.quorate.agent.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Shuts down a real server after its test so that it releases its shared memory. A server that is killed leaks the
 * shared memory on the machine.
 */
public final class ServerTeardown {
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(20);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private ServerTeardown() {}

    /** Shuts down the server, even if the test has frozen some or all of its processes. */
    public static void end(ServerProcesses processes) {
        Optional<Long> postmaster = processes.postmaster();
        postmaster.ifPresent(pid -> shutDown(pid, processes.all()));
        if (!processes.killAll(KILL_TIMEOUT)) {
            throw new AssertionError("server processes did not exit: " + processes.all());
        }
    }

    /**
     * Requests an immediate shutdown with SIGQUIT. The other processes are killed, because the postmaster would wait
     * five seconds for a hung child.
     */
    private static void shutDown(long postmaster, List<Long> all) {
        long start = System.nanoTime();
        try {
            // The command fails only if the process has already exited.
            new ProcessBuilder("/bin/sh", "-c", "kill -QUIT $0 && kill -CONT $0", Long.toString(postmaster))
                    .start()
                    .onExit()
                    .orTimeout(SHUTDOWN_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .join();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        all.stream()
                .filter(pid -> pid != postmaster)
                .forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
        while (StandInServer.isLiving(postmaster) && System.nanoTime() - start < SHUTDOWN_TIMEOUT.toNanos()) {
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }
}

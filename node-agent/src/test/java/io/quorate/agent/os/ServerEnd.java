package io.quorate.agent.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Ends a real server after its test, so that it gives its shared memory back. One that is killed leaves that on the machine. */
public final class ServerEnd {
    private static final Duration BY_ITSELF = Duration.ofSeconds(10);
    private static final Duration BY_FORCE = Duration.ofSeconds(20);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private ServerEnd() {}

    /** Also one that the test has frozen, in whole or in part. */
    public static void end(ServerProcesses processes) {
        Optional<Long> postmaster = processes.postmaster();
        postmaster.ifPresent(pid -> shutDown(pid, processes.all()));
        if (!processes.endAll(BY_FORCE)) {
            throw new AssertionError("these processes of a server do not end: " + processes.all());
        }
    }

    /** SIGQUIT is the immediate shutdown. The others are killed, because it would wait five seconds for one that hangs. */
    private static void shutDown(long postmaster, List<Long> all) {
        long start = System.nanoTime();
        try {
            // It fails only for a process that has ended since.
            new ProcessBuilder("/bin/sh", "-c", "kill -QUIT $0 && kill -CONT $0", Long.toString(postmaster))
                    .start()
                    .onExit()
                    .orTimeout(BY_ITSELF.toSeconds(), TimeUnit.SECONDS)
                    .join();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        all.stream()
                .filter(pid -> pid != postmaster)
                .forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
        while (StandInServer.isLiving(postmaster) && System.nanoTime() - start < BY_ITSELF.toNanos()) {
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }
}

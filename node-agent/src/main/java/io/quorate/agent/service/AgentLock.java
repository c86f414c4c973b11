package io.quorate.agent.service;

import io.quorate.agent.os.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A file lock that the agent of a node holds while it runs. Commands that must not run alongside an agent also take it.
 * The operating system releases the lock when the process exits, for whatever reason.
 */
public final class AgentLock implements AutoCloseable {
    private static final long POLL_MILLIS = 50;

    private final FileChannel file;

    private AgentLock(FileChannel file) {
        this.file = file;
    }

    /**
     * Acquires the lock, or returns empty if another process holds it. The process that holds the lock must not call
     * this. Creates the state directory if it is missing.
     */
    public static Optional<AgentLock> tryAcquire(Path stateDirectory) throws IOException {
        DurableFiles.ofAgent().makeDirectory(stateDirectory);
        FileChannel file = FileChannel.open(path(stateDirectory), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        return held(file, file.tryLock());
    }

    /** Returns the path of the lock file, which every agent creates before anything else. */
    public static Path path(Path stateDirectory) {
        return stateDirectory.resolve("agent.lock");
    }

    /**
     * Wraps an acquired lock, or closes the file and returns empty.
     *
     * @param lock null if another process holds the lock
     */
    private static Optional<AgentLock> held(FileChannel file, @Nullable FileLock lock) throws IOException {
        if (lock == null) {
            file.close();
            return Optional.empty();
        }
        return Optional.of(new AgentLock(file));
    }

    /**
     * Acquires a shared lock, which also keeps agents from starting but needs no write access, because the disk may
     * have become read-only. Returns empty while an agent or another exclusive holder is running.
     */
    public static Optional<AgentLock> tryAcquireShared(Path stateDirectory) throws IOException {
        Path path = path(stateDirectory);
        if (Files.notExists(path)) {
            return tryAcquire(stateDirectory);
        }
        FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        return held(file, file.tryLock(0, Long.MAX_VALUE, true));
    }

    /** Returns true if an agent, or a command that excludes agents, holds the lock. Creates no file. The holder must not call this. */
    public static boolean isHeld(Path stateDirectory) throws IOException {
        try (FileChannel file = FileChannel.open(path(stateDirectory), StandardOpenOption.READ)) {
            return file.tryLock(0, Long.MAX_VALUE, true) == null;
        } catch (NoSuchFileException neverStarted) {
            return false;
        }
    }

    /** Retries {@link #tryAcquire} until the other process exits. Returns empty if the timeout expires first. */
    public static Optional<AgentLock> acquire(Path stateDirectory, Duration timeout)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        Optional<AgentLock> taken = tryAcquire(stateDirectory);
        while (taken.isEmpty() && System.nanoTime() - start < timeout.toNanos()) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            taken = tryAcquire(stateDirectory);
        }
        return taken;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}

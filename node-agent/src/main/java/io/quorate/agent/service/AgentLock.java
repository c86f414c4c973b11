package io.quorate.agent.service;

import io.quorate.agent.os.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Held by the agent of a node as long as it runs, and by whoever does what no agent may run beside. The operating system takes it from a
 * process that ends, however that happens.
 */
public final class AgentLock implements AutoCloseable {
    private static final long LOOK_MILLIS = 50;

    private final FileChannel file;

    private AgentLock(FileChannel file) {
        this.file = file;
    }

    /** Empty while another process has it; not to be asked by the one that has. Makes the state directory when that is missing. */
    public static Optional<AgentLock> tryTake(Path stateDirectory) throws IOException {
        DurableFiles.ofAgent().makeDirectory(stateDirectory);
        FileChannel file = FileChannel.open(path(stateDirectory), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        return held(file, file.tryLock());
    }

    /** Every agent makes it, before anything else. */
    public static Path path(Path stateDirectory) {
        return stateDirectory.resolve("agent.lock");
    }

    /** @param lock null when another process has it */
    private static Optional<AgentLock> held(FileChannel file, @Nullable FileLock lock) throws IOException {
        if (lock == null) {
            file.close();
            return Optional.empty();
        }
        return Optional.of(new AgentLock(file));
    }

    /**
     * Keeps agents out as well, and needs no right to write: the disk may have become read-only. Empty while an agent runs, or somebody else
     * who must be alone.
     */
    public static Optional<AgentLock> keepOut(Path stateDirectory) throws IOException {
        Path path = path(stateDirectory);
        if (Files.notExists(path)) {
            return tryTake(stateDirectory);
        }
        FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        return held(file, file.tryLock(0, Long.MAX_VALUE, true));
    }

    /** {@link #tryTake}, and waits for the other process to end. Empty when it has not within this time. */
    public static Optional<AgentLock> take(Path stateDirectory, Duration patience)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        Optional<AgentLock> taken = tryTake(stateDirectory);
        while (taken.isEmpty() && System.nanoTime() - start < patience.toNanos()) {
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            taken = tryTake(stateDirectory);
        }
        return taken;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}

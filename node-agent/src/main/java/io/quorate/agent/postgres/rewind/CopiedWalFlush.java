package io.quorate.agent.postgres.rewind;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.postgres.wal.WalNames;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Flushes each WAL segment as soon as pg_rewind has copied it, so that the disk and the network work at the same time.
 * WAL is usually most of what pg_rewind copies, and it flushes nothing until it has copied everything. Durability still
 * depends only on that final pass, so a segment that is missed here does no harm.
 */
final class CopiedWalFlush implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(100);

    /** A directory with more files is listed correspondingly less often. */
    private static final int FILES_PER_POLL = 1000;

    /** Flushes one file to disk. */
    @FunctionalInterface
    interface Sync {
        void run(Path file) throws IOException;
    }

    private final Path wal;
    private final long segmentBytes;
    private final Sync sync;
    private final Instant start = Instant.now();
    private final Set<String> flushed = new WalNames();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final FutureTask<Boolean> task = new FutureTask<>(this::flushUntilClosed);

    private CopiedWalFlush(Path wal, long segmentBytes, Sync sync) {
        this.wal = wal;
        this.segmentBytes = segmentBytes;
        this.sync = sync;
    }

    static CopiedWalFlush start(Path wal, long segmentBytes, Sync sync) {
        CopiedWalFlush flush = new CopiedWalFlush(wal, segmentBytes, sync);
        DaemonThreads.create("rewind-flush", flush.task).start();
        return flush;
    }

    private boolean flushUntilClosed() throws IOException, InterruptedException {
        Set<String> names = Set.of();
        while (!closed.await(POLL.toMillis() * (1 + names.size() / FILES_PER_POLL), TimeUnit.MILLISECONDS)) {
            names = new WalSegments(wal).names();
            for (String name : names) {
                if (closed.getCount() > 0 && !flushed.contains(name) && flushIfCopied(wal.resolve(name))) {
                    flushed.add(name);
                }
            }
        }
        return true;
    }

    /** Recognizes a complete copy by its size, because pg_rewind truncates a file before it copies it. */
    private boolean flushIfCopied(Path segment) throws IOException {
        try {
            BasicFileAttributes file = Files.readAttributes(segment, BasicFileAttributes.class);
            if (file.size() != segmentBytes
                    || file.lastModifiedTime().toInstant().isBefore(start)) {
                return false;
            }
            sync.run(segment);
            return true;
        } catch (NoSuchFileException removedByPgRewind) {
            return false;
        }
    }

    /**
     * Stops flushing, and fails if a flush has failed. Linux does not report a write error again to a process that opens
     * the file later, so pg_rewind can have succeeded in spite of it.
     */
    void requireSuccess(Duration limit) throws IOException, InterruptedException {
        close();
        String failure = "could not flush the WAL that pg_rewind copied to " + wal + ": ";
        try {
            task.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new IOException(failure + e.getCause(), e);
        } catch (TimeoutException e) {
            throw new IOException(failure + "the disk did not respond within " + limit.toSeconds() + " s", e);
        }
    }

    @Override
    public void close() {
        closed.countDown();
    }
}

package io.quorate.agent.core.fencing;

import io.quorate.agent.os.FileOwner;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;

/**
 * The standing fence of a data directory: two empty directories named {@code standby.signal} and
 * {@code recovery.signal}.
 *
 * <p>PostgreSQL checks only whether {@code standby.signal} exists, so the server always starts in recovery, however it
 * is started. A promotion must unlink that name but cannot unlink a directory, so it fails with FATAL. While that name
 * is missing, {@code recovery.signal} makes every start fail with FATAL instead of producing a writable server.
 *
 * <p>The directories are taken away only behind a lock that makes other starts fail: the {@link StartLock} during the restart of a
 * primary, and the promotion lock during a promotion. The latter is a directory named {@code recovery.conf}, a name that PostgreSQL refuses
 * at its start. Unlike the start lock, it lets the running server reload its configuration.
 *
 * <p>The fence and the locks are durable when the method that creates them returns. This class is thread-safe. The fence may be restored during a
 * promotion, which then fails.
 */
public final class StandingFence {
    private static final String STANDBY = "standby.signal";
    private static final String RECOVERY = "recovery.signal";
    private static final String PROMOTION_LOCK = "recovery.conf";
    private static final String PROMOTE = "promote";

    private final Path data;
    private final FileOwner owner;
    private final StartLock lock;

    public StandingFence(Path data) {
        this.data = data;
        this.owner = FileOwner.of(data);
        this.lock = new StartLock(data, owner);
    }

    /** Returns true if both fence directories exist. */
    public boolean isRaised() {
        return isDirectory(STANDBY) && isDirectory(RECOVERY);
    }

    /**
     * Returns true if Quorate has fenced this data directory and the fence has not been removed, whether it is raised
     * or lowered. No other program creates directories with these names or the start lock, so they distinguish the cluster's data from
     * foreign data.
     *
     * @throws IOException if this cannot be determined
     */
    public boolean isMarked() throws IOException {
        // The last check covers an operation that restores the directories and removes the lock between the others.
        return isMarkedBy(RECOVERY)
                || isMarkedBy(STANDBY)
                || isMarkedBy(PROMOTION_LOCK)
                || lock.isSet()
                || isMarkedBy(RECOVERY);
    }

    private boolean isMarkedBy(String name) throws IOException {
        try {
            return Files.readAttributes(data.resolve(name), BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                    .isDirectory();
        } catch (NoSuchFileException none) {
            return false;
        }
    }

    /**
     * Returns true if neither signal file exists, so the data directory is not set up for standby mode or for recovery.
     */
    public boolean hasNoSignalFiles() {
        return Files.notExists(data.resolve(STANDBY), LinkOption.NOFOLLOW_LINKS)
                && Files.notExists(data.resolve(RECOVERY), LinkOption.NOFOLLOW_LINKS);
    }

    /** Creates both fence directories and removes any leftover promote request. This method is idempotent. */
    public synchronized void restore() throws IOException {
        makeDirectory(RECOVERY);
        makeDirectory(STANDBY);
        Files.deleteIfExists(data.resolve(PROMOTE));
        sync();
    }

    /**
     * Calls {@link #restore} only if the directory contains a database cluster. Any other directory may be the empty
     * target of a clone.
     */
    public void restoreIfInitialized() throws IOException {
        if (Files.exists(data.resolve("PG_VERSION"))) {
            restore();
        }
    }

    /** Sets the promotion lock, which stays until {@link #unlockStarts}. A user's file of that name has the same effect, and is kept. */
    public synchronized void lockForPromotion() throws IOException {
        if (!Files.exists(data.resolve(PROMOTION_LOCK))) {
            makeDirectory(PROMOTION_LOCK);
        }
        sync();
    }

    /**
     * Allows exactly one promotion, by replacing the directories that PostgreSQL removes with files.
     *
     * @param isRecoverySignalRemoved whether this version of PostgreSQL removes {@code recovery.signal} too
     */
    public synchronized void lower(boolean isRecoverySignalRemoved) throws IOException {
        if (!Files.exists(data.resolve(PROMOTION_LOCK))) {
            throw new IOException("the promotion lock is missing from " + data);
        }
        Files.deleteIfExists(data.resolve(PROMOTE));
        if (isRecoverySignalRemoved) {
            makeFile(RECOVERY);
        } else {
            makeDirectory(RECOVERY);
        }
        makeFile(STANDBY);
    }

    private void makeFile(String name) throws IOException {
        Files.deleteIfExists(data.resolve(name));
        owner.assignTo(Files.createFile(data.resolve(name)));
    }

    /** Sets the start lock, and leaves the directories in place. This method is idempotent. */
    public synchronized void lockStarts() throws IOException {
        lock.set();
    }

    /** Removes both directories, so that the one start that passes the start lock skips recovery. */
    public synchronized void removeBehindStartLock() throws IOException {
        if (!lock.isSet()) {
            throw new IOException("the start lock is missing from " + data);
        }
        removeDirectories();
    }

    /** Restores both directories durably and then removes any lock. Only the thread that sets the locks may call this. */
    public synchronized void unlockStarts() throws IOException {
        if (isDirectory(PROMOTION_LOCK)) {
            restore();
            Files.deleteIfExists(data.resolve(PROMOTION_LOCK));
        }
        if (lock.isPartlySet()) {
            restore();
            lock.remove();
        }
    }

    /**
     * Removes the fence permanently, so that the server starts writable without Quorate. This is for data that is not, or no
     * longer, a node's data directory; {@code PermittedCallersTest} lists the cases. The second deletion completes the
     * removal, and every start fails until then.
     */
    public synchronized void removePermanently() throws IOException {
        unlockStarts();
        removeDirectories();
    }

    private void removeDirectories() throws IOException {
        Files.deleteIfExists(data.resolve(STANDBY));
        Files.deleteIfExists(data.resolve(RECOVERY));
        sync();
    }

    private void makeDirectory(String name) throws IOException {
        Path path = data.resolve(name);
        // PostgreSQL may remove the file between two checks. A retry then finds a stable state.
        for (int attempt = 0; !isDirectory(name); attempt++) {
            try {
                Files.deleteIfExists(path);
                Files.createDirectory(path);
                owner.assignTo(path);
            } catch (FileAlreadyExistsException | NoSuchFileException e) {
                if (attempt >= 3) {
                    throw e;
                }
            }
        }
    }

    private boolean isDirectory(String name) {
        return Files.isDirectory(data.resolve(name), LinkOption.NOFOLLOW_LINKS);
    }

    private void sync() throws IOException {
        try (FileChannel directory = FileChannel.open(data, StandardOpenOption.READ)) {
            directory.force(true);
        }
    }
}

package io.quorate.agent.fencing;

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
 * is started. A promotion must unlink that name but cannot unlink a directory, so it fails with FATAL. The lease holder
 * replaces the directory with a file for the few milliseconds of its own promotion ({@link #lower}, {@link #raise}).
 * {@code recovery.signal} is never lowered: while the other name is missing, it makes every start fail with FATAL
 * instead of producing a writable server.
 *
 * <p>Both directories are missing only while the {@link StartLock} stands in for them, during the restart of a primary.
 *
 * <p>Every change is durable when the method returns. This class is thread-safe. The fence may be restored during a
 * promotion, which then fails.
 */
public final class StandingFence {
    private static final String STANDBY = "standby.signal";
    private static final String RECOVERY = "recovery.signal";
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
        // The last check covers a restart that restores the directories and removes the lock between the others.
        return isMarkedBy(RECOVERY) || isMarkedBy(STANDBY) || lock.isSet() || isMarkedBy(RECOVERY);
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

    /**
     * Returns true if {@code standby.signal} is missing, normally because a promotion has removed the file of a lowered
     * fence.
     */
    public boolean isStandbySignalRemoved() {
        return Files.notExists(data.resolve(STANDBY), LinkOption.NOFOLLOW_LINKS);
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

    /** Allows exactly one promotion, by replacing the {@code standby.signal} directory with a file. */
    public synchronized void lower() throws IOException {
        makeDirectory(RECOVERY);
        Files.deleteIfExists(data.resolve(PROMOTE));
        Path signal = data.resolve(STANDBY);
        Files.deleteIfExists(signal);
        Files.createFile(signal);
        owner.assignTo(signal);
        sync();
    }

    /**
     * Recreates the {@code standby.signal} directory after a promotion or an abandoned attempt, whether or not the file
     * has been removed.
     */
    public synchronized void raise() throws IOException {
        makeDirectory(STANDBY);
        sync();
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

    /** Restores both directories durably and then removes the start lock. Does nothing if there is no start lock. */
    public synchronized void unlockStarts() throws IOException {
        if (lock.isPartlySet()) {
            restore();
            lock.remove();
        }
    }

    /**
     * Removes the fence permanently, so that the server starts writable without Quorate. This is used only to detach a
     * data directory. The second deletion completes the detachment, and every start fails until then.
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

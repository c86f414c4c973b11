package io.quorate.chaos.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A disk of a host: a separate ext4 file system in an image file, mounted on the test machine and bind-mounted into the
 * container. It can lose power, hang, become read-only or fill up without affecting any other disk. This requires root
 * and loop devices.
 */
public final class Disk implements AutoCloseable {
    private static final long FILLED_BY_WRITING = 4 << 20;
    private static final long FULL = 1 << 20;
    private static final int FILL_ROUNDS = 20;
    private static final Duration RELEASE = Duration.ofSeconds(20);
    private static final Duration RELEASE_POLL = Duration.ofMillis(20);

    private final Path image;
    private final Path mount;
    private boolean isMounted;
    private boolean isFrozen;

    private Disk(Path image, Path mount) {
        this.image = image;
        this.mount = mount;
    }

    static Disk create(Path image, Path mount, long megabytes) {
        Disk disk = new Disk(image, mount);
        Command.run("truncate", "-s", megabytes + "M", image.toString());
        // Reserve no blocks for root, because root fills the disk.
        Command.run("mkfs.ext4", "-q", "-F", "-m", "0", image.toString());
        disk.mount();
        return disk;
    }

    /** Returns the mount point on the test machine. */
    Path mountPoint() {
        return mount;
    }

    synchronized void mount() {
        if (!isMounted) {
            Command.run("mount", "-o", "loop,X-mount.mkdir", image.toString(), mount.toString());
            isMounted = true;
        }
    }

    synchronized void unmount() {
        thaw();
        if (isMounted) {
            Command.run("umount", mount.toString());
            isMounted = false;
            // A mount namespace that was created in the meantime keeps the disk until its mount point is removed.
            Command.run("rmdir", mount.toString());
            awaitRelease();
        }
    }

    /**
     * Waits until the loop device is released. A starting container briefly holds every mount of this machine, which
     * keeps the file system alive, and mounting it during that time would return its old state.
     */
    private void awaitRelease() {
        long start = System.nanoTime();
        while (!Command.run("losetup", "-j", image.toString()).isBlank()) {
            if (System.nanoTime() - start > RELEASE.toNanos()) {
                throw new InfrastructureException(image + " is still in use " + RELEASE + " after it was unmounted");
            }
            LockSupport.parkNanos(RELEASE_POLL.toNanos());
        }
    }

    /**
     * Simulates a power failure: unflushed data is lost, and every later write fails. This uses the XFS shutdown ioctl,
     * which ext4 supports and which by default does not flush the journal. The disk works again after {@link #unmount}
     * and {@link #mount}, which require that no file is open.
     */
    public void losePower() {
        Command.run("xfs_io", "-x", "-c", "shutdown", mount.toString());
    }

    /** Blocks all writers until {@link #thaw}. Not even SIGKILL terminates a blocked writer before that. */
    public synchronized void freeze() {
        Command.run("fsfreeze", "-f", mount.toString());
        isFrozen = true;
    }

    public synchronized void thaw() {
        if (isFrozen) {
            Command.run("fsfreeze", "-u", mount.toString());
            isFrozen = false;
        }
    }

    /**
     * Fills the disk, so that every write fails with ENOSPC until {@link #empty}. An agent may release part of its
     * reserve afterwards. Returns the smallest number of free bytes that was reached.
     */
    public long fill() {
        Path filler = filler();
        long most = Math.max(1, free() - FILLED_BY_WRITING);
        Command.run("sh", "-c", "fallocate -l " + most + " '" + filler + "'; true");
        long fewest = Long.MAX_VALUE;
        for (int round = 0; round < FILL_ROUNDS && fewest >= FULL; round++) {
            // dd fails when the disk is full, which is expected.
            Command.run(
                    "sh",
                    "-c",
                    "for size in 64k 512; do dd if=/dev/zero bs=$size 2>/dev/null >>'" + filler + "'; done; true");
            fewest = Math.min(fewest, free());
        }
        return fewest;
    }

    public void empty() {
        try {
            Files.deleteIfExists(filler());
        } catch (IOException e) {
            throw new UncheckedIOException("could not remove " + filler(), e);
        }
    }

    /** Returns the number of bytes that an unprivileged user can still write. */
    public long free() {
        try {
            return Files.getFileStore(mount).getUsableSpace();
        } catch (IOException e) {
            throw new UncheckedIOException("could not determine the free space of " + mount, e);
        }
    }

    /**
     * Simulates a device error: every write fails immediately with EROFS until the disk is unmounted and mounted again.
     */
    public void becomeReadOnly() {
        Command.run(List.of("mount", "-o", "remount,abort", mount.toString()));
    }

    /**
     * Returns true if writes fail. This tries a write, because the kernel can reject writes while it still reports the
     * mount as writable.
     */
    public boolean isReadOnly() {
        Path probe = mount.resolve("probe");
        try {
            Files.writeString(probe, "written");
            Files.delete(probe);
            return false;
        } catch (FileSystemException refused) {
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException("could not write to " + mount, e);
        }
    }

    /** Returns the {@code major:minor} number of the loop device (lsblk(8)). */
    String device() {
        String source =
                Command.run("findmnt", "-n", "-o", "SOURCE", mount.toString()).strip();
        return Command.run("lsblk", "-n", "-d", "-o", "MAJ:MIN", source).strip();
    }

    /** Saves a copy of the disk's contents. No file may be open. */
    public void saveCopy() {
        Command.run("sh", "-c", "rm -rf '" + copy() + "' && cp -a '" + mount + "' '" + copy() + "'");
    }

    /** Replaces this unused disk with a snapshot of another one, which has the same inodes and creation times. */
    void becomeSnapshotOf(Disk source) {
        unmount();
        source.copyImageTo(image);
        mount();
    }

    /** Takes a snapshot of the volume. Servers may be running. */
    public void takeSnapshot() {
        copyImageTo(snapshot());
    }

    /**
     * Reverts the volume to its snapshot. Unlike {@link #restoreCopy}, this keeps the inodes and creation times, so the
     * data directory keeps its incarnation. No file may be open.
     */
    public void revertToSnapshot() {
        unmount();
        Command.run("mv", snapshot().toString(), image.toString());
        mount();
    }

    private void copyImageTo(Path target) {
        freeze();
        try {
            Command.run("cp", "--sparse=always", image.toString(), target.toString());
        } finally {
            thaw();
        }
    }

    /** Returns how many files were added, removed or changed since the copy was saved. Servers may be running. */
    public long changedSinceCopy() {
        String different = Command.run(
                "sh", "-c", "diff -rq '" + copy() + "' '" + mount + "' 2>/dev/null | grep -vc lost+found || true");
        return Long.parseLong(different.strip());
    }

    /** Replaces the disk's contents with the saved copy, and removes the copy. Returns how many files differed. */
    public long restoreCopy() {
        long changed = changedSinceCopy();
        Command.run(
                "sh",
                "-c",
                "find '" + mount + "' -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -rf {} + && cp -a '" + copy()
                        + "/.' '" + mount + "' && rm -rf '" + copy() + "'");
        return changed;
    }

    @Override
    public void close() {
        unmount();
        Command.run("rm", "-rf", copy().toString(), snapshot().toString());
    }

    private Path copy() {
        return image.resolveSibling(image.getFileName() + ".copy");
    }

    private Path snapshot() {
        return image.resolveSibling(image.getFileName() + ".snapshot");
    }

    private Path filler() {
        return mount.resolve("filler");
    }
}

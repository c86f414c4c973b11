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
 * A disk of a host: an ext4 file system of its own in a file, mounted here and bound into the container. It can lose power, hang, become
 * read-only and fill up without any other disk noticing. Takes root and loop devices.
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

    static Disk make(Path image, Path mount, long megabytes) {
        Disk disk = new Disk(image, mount);
        try {
            Files.createDirectories(mount);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create " + mount, e);
        }
        Command.run("truncate", "-s", megabytes + "M", image.toString());
        // Nothing in reserve for root, who fills it.
        Command.run("mkfs.ext4", "-q", "-F", "-m", "0", image.toString());
        disk.mount();
        return disk;
    }

    /** Where it is mounted on this machine. */
    Path mountPoint() {
        return mount;
    }

    synchronized void mount() {
        if (!isMounted) {
            Command.run("mount", "-o", "loop", image.toString(), mount.toString());
            isMounted = true;
        }
    }

    synchronized void unmount() {
        thaw();
        if (isMounted) {
            Command.run("umount", mount.toString());
            isMounted = false;
            awaitRelease();
        }
    }

    /**
     * A container that is being started has, for an instant, every mount of this machine. The file system lives on as long, and who mounted
     * it in that instant would get it as it was.
     */
    private void awaitRelease() {
        long start = System.nanoTime();
        while (!Command.run("losetup", "-j", image.toString()).isBlank()) {
            if (System.nanoTime() - start > RELEASE.toNanos()) {
                throw new InfrastructureException(image + " is unmounted, and still in use after " + RELEASE);
            }
            LockSupport.parkNanos(RELEASE_POLL.toNanos());
        }
    }

    /**
     * What is not on the disk by now never comes there; every later write fails. (ext4 knows the shutdown of XFS; by default it does not
     * flush its journal.) It is whole again after {@link #unmount} and {@link #mount}, for which nobody may have a file open.
     */
    public void losePower() {
        Command.run("xfs_io", "-x", "-c", "shutdown", mount.toString());
    }

    /** Writers wait until {@link #thaw}; not even SIGKILL ends them before. */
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

    /** Every write fails with ENOSPC until {@link #empty}. An agent may release a part of its reserve afterwards. Returns the fewest bytes that were left. */
    public long fill() {
        Path filler = filler();
        long most = Math.max(1, free() - FILLED_BY_WRITING);
        Command.run("sh", "-c", "fallocate -l " + most + " '" + filler + "'; true");
        long fewest = Long.MAX_VALUE;
        for (int round = 0; round < FILL_ROUNDS && fewest >= FULL; round++) {
            // This ends with an error once nothing fits any more.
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
            throw new UncheckedIOException("cannot remove " + filler(), e);
        }
    }

    /** Bytes that anybody but root could still write. */
    public long free() {
        try {
            return Files.getFileStore(mount).getUsableSpace();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot measure " + mount, e);
        }
    }

    /** As after an error of the device: EROFS at once, until it is unmounted and mounted. */
    public void becomeReadOnly() {
        Command.run(List.of("mount", "-o", "remount,abort", mount.toString()));
    }

    /** Tried, as a kernel may refuse writes and still say that it is mounted for them. */
    public boolean isReadOnly() {
        Path probe = mount.resolve("probe");
        try {
            Files.writeString(probe, "written");
            Files.delete(probe);
            return false;
        } catch (FileSystemException refused) {
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to " + mount, e);
        }
    }

    /** {@code major:minor} of the loop device (lsblk(8)). */
    String device() {
        String source =
                Command.run("findmnt", "-n", "-o", "SOURCE", mount.toString()).strip();
        return Command.run("lsblk", "-n", "-d", "-o", "MAJ:MIN", source).strip();
    }

    /** Puts a copy of all directories aside; nobody may have a file open. */
    public void keepCopy() {
        Command.run("sh", "-c", "rm -rf '" + copy() + "' && cp -a '" + mount + "' '" + copy() + "'");
    }

    /** How many files have come, gone or changed since the copy was made; servers may run. */
    public long changedSinceCopy() {
        String different = Command.run(
                "sh", "-c", "diff -rq '" + copy() + "' '" + mount + "' 2>/dev/null | grep -vc lost+found || true");
        return Long.parseLong(different.strip());
    }

    /** Puts the copy in the place of what is there, and removes it. Returns how many files were different. */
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
        Command.run("rm", "-rf", copy().toString());
    }

    private Path copy() {
        return image.resolveSibling(image.getFileName() + ".copy");
    }

    private Path filler() {
        return mount.resolve("filler");
    }
}

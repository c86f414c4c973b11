package io.quorate.deploy.harness;

import io.quorate.consensus.segments.SharedSegment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Gives each node block devices of its own, so that the kernel's counters are real. They are loop devices with ext4, on files that a
 * FUSE program keeps in memory and delays. The devices of a node share one limit. Closing unmounts and detaches everything.
 */
public final class NodeDisks implements AutoCloseable {
    /** A request counts as one operation for each 32 kB, so that large requests meet a throughput limit. */
    private static final String SOURCE = """
        #define FUSE_USE_VERSION 31
        #include <fuse3/fuse.h>
        #include <pthread.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <string.h>
        #include <sys/mman.h>
        #include <time.h>
        #include <unistd.h>
        #define SIZE (4L << 30)
        static char *images;
        static long free_at;
        static pthread_mutex_t queue = PTHREAD_MUTEX_INITIALIZER;
        static char *image(const char *path) { return images + (strcmp(path, "/wal") ? 0 : SIZE); }
        static void serve(size_t bytes, int is_flush) {
            long iops = 0, flush_ms = 0;
            FILE *file = fopen(getenv("LIMITS"), "r");
            if (!file || fscanf(file, "%ld %ld", &iops, &flush_ms) != 2) abort();
            fclose(file);
            struct timespec time;
            clock_gettime(CLOCK_MONOTONIC, &time);
            long now = time.tv_sec * 1000000000L + time.tv_nsec;
            long operations = bytes ? (bytes + 32767) / 32768 : 1;
            pthread_mutex_lock(&queue);
            if (free_at < now - 5000000) free_at = now - 5000000; /* makes up for late wake-ups */
            long end = free_at += (iops ? operations * 1000000000L / iops : 0) + is_flush * flush_ms * 1000000;
            pthread_mutex_unlock(&queue);
            time = (struct timespec){end / 1000000000, end % 1000000000};
            if (end > now) clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL);
        }
        static int attributes(const char *path, struct stat *st, struct fuse_file_info *file) {
            *st = (struct stat){.st_mode = path[1] ? S_IFREG | 0600 : S_IFDIR | 0755, .st_nlink = 1, .st_size = SIZE};
            return 0;
        }
        static int open_image(const char *path, struct fuse_file_info *file) { file->direct_io = 1; return 0; }
        static int read_image(const char *path, char *to, size_t bytes, off_t at, struct fuse_file_info *file) {
            serve(bytes, 0);
            memcpy(to, image(path) + at, bytes);
            return bytes;
        }
        static int write_image(const char *path, const char *from, size_t bytes, off_t at, struct fuse_file_info *file) {
            serve(bytes, 0);
            memcpy(image(path) + at, from, bytes);
            return bytes;
        }
        static int flush_image(const char *path, int data_only, struct fuse_file_info *file) { serve(0, 1); return 0; }
        int main(int argc, char **argv) {
            images = mmap(NULL, 2 * SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
            struct fuse_operations calls =
                {.getattr = attributes, .open = open_image, .read = read_image, .write = write_image, .fsync = flush_image};
            return images == MAP_FAILED || fuse_main(argc, argv, &calls, NULL);
        }
        """;

    /** What a node keeps on its devices. Its other directories are on the disk of this machine. */
    public enum Layout {
        DATA,
        DATA_AND_SEPARATE_WAL,
        DATA_STATE_AND_RAFT
    }

    private final Layout layout;
    private final Path directory;
    private final List<String> nodes;
    private final Deque<Path> mounts = new ArrayDeque<>();
    private final Runnable onExit = this::remove;

    /** Creates devices without a limit. They must exist before the nodes start, because each node has its own mount namespace. */
    public NodeDisks(List<String> nodes, Layout layout) throws IOException {
        this.nodes = List.copyOf(nodes);
        this.layout = layout;
        directory = ServerAccount.newDirectory(UnpackedPrograms.ofThisRun().programs());
        Leftovers.add(onExit);
        try {
            Files.writeString(directory.resolve("disk.c"), SOURCE);
            run("gcc -O2 -D_FILE_OFFSET_BITS=64 -o disk disk.c -lfuse3 -lpthread");
            for (String node : nodes) {
                create(node);
            }
        } catch (IOException | RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    private void create(String node) throws IOException {
        limit(node, 0, Duration.ZERO);
        Path images = Files.createDirectory(directory.resolve(node + "-images"));
        run("LIMITS=" + directory.resolve(node + "-limits") + " ./disk -o allow_other,fsname=disk " + images);
        mounts.push(images);
        for (Path volume : volumes(node)) {
            Path image = images.resolve(volume.equals(volume(node)) ? "data" : "wal");
            Files.createDirectory(volume);
            run("mkfs.ext4 -qF -E nodiscard,lazy_journal_init " + image + " && mount -o loop,noinit_itable " + image
                    + " " + volume);
            mounts.push(volume);
            run("rmdir " + volume + "/lost+found && chown " + ServerAccount.name() + " " + volume);
        }
    }

    /** Returns the mount point of the device that holds the node's data directory. */
    public Path volume(String node) {
        return directory.resolve(node);
    }

    Optional<Path> walVolume(String node) {
        return Optional.of(directory.resolve(node + "-wal")).filter(path -> layout == Layout.DATA_AND_SEPARATE_WAL);
    }

    public List<Path> volumes(String node) {
        return Stream.concat(Stream.of(volume(node)), walVolume(node).stream()).toList();
    }

    Optional<Path> raftDirectory(String node) {
        return Optional.of(volume(node).resolve("raft")).filter(path -> layout == Layout.DATA_STATE_AND_RAFT);
    }

    /** Links the state directory to the device, if the layout keeps it there. */
    void linkState(String node, Path link) {
        if (layout == Layout.DATA_STATE_AND_RAFT) {
            Path target = volume(node).resolve("state");
            run("install -d -m 700 -o " + ServerAccount.name() + " " + target + " && ln -s " + target + " " + link);
        }
    }

    /** Limits the operations per second, unless they are 0, and delays each flush of the node's devices. */
    public void limit(String node, int iops, Duration flushDelay) throws IOException {
        Path next = Files.writeString(directory.resolve("next-limits"), iops + " " + flushDelay.toMillis());
        Files.move(next, directory.resolve(node + "-limits"), StandardCopyOption.ATOMIC_MOVE);
    }

    public void limitAll(int iops) throws IOException {
        for (String node : nodes) {
            limit(node, iops, Duration.ZERO);
        }
    }

    public void freeze(Path volume, Duration time) {
        run("fsfreeze -f " + volume + " && sleep " + time.toSeconds() + " && fsfreeze -u " + volume);
    }

    private void run(String line) {
        ProgramRun.of(Map.of(), Duration.ofMinutes(1), List.of("sh", "-c", "cd " + directory + " && " + line))
                .checkedOutput();
    }

    @Override
    public void close() {
        Leftovers.unregister(onExit);
        remove();
    }

    /** Removing a mount point also unmounts it in other namespaces. The loop device and the program end with their last user. */
    private void remove() {
        try {
            limitAll(0);
            for (Path mount : mounts) {
                if (nodes.stream().map(this::volume).anyMatch(mount::equals)) {
                    SharedSegment.releaseBelow(mount);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("could not clean up the devices in " + directory, e);
        } finally {
            while (!mounts.isEmpty()) {
                Path mount = mounts.pop();
                run("umount --lazy " + mount + " && rmdir " + mount);
            }
        }
    }
}

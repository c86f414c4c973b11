package io.quorate.deploy.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Delays {@code fsync} and {@code fdatasync} on a host with a preloaded library. Go programs such as etcd bypass it. Needs gcc. */
public final class SlowFlushes {
    private static final String SOURCE = """
        #include <stdio.h>
        #include <stdlib.h>
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>
        static int flush(long call, int fd) {
            const char *path = getenv("FLUSH_DELAY_FILE");
            FILE *file = path ? fopen(path, "re") : NULL;
            if (file) {
                struct timespec left;
                int fields = fscanf(file, "%ld %ld", &left.tv_sec, &left.tv_nsec);
                fclose(file);
                while (fields == 2 && nanosleep(&left, &left) != 0) {}
            }
            return syscall(call, fd);
        }
        int fsync(int fd) { return flush(SYS_fsync, fd); }
        int fdatasync(int fd) { return flush(SYS_fdatasync, fd); }
        """;

    private final Path directory;
    private final Path library;

    /** Compiles the library into a directory that is removed at the end of the test run. */
    public SlowFlushes() throws IOException {
        directory = ServerAccount.newDirectory(UnpackedPrograms.ofThisRun().programs());
        library = directory.resolve("flush.so");
        Path source = Files.writeString(directory.resolve("flush.c"), SOURCE);
        ProgramRun.of(
                        Map.of(),
                        Duration.ofMinutes(1),
                        List.of("gcc", "-shared", "-fPIC", "-o", library.toString(), source.toString()))
                .checkedOutput();
    }

    /** Returns the prefix for the commands of the host with this address. */
    List<String> commandPrefix(String address) {
        return List.of("env", "LD_PRELOAD=" + library, "FLUSH_DELAY_FILE=" + directory.resolve(address));
    }

    /** Sets the delay of every later flush on the host. Zero ends the fault. */
    void delay(String address, Duration delay) throws IOException {
        Files.writeString(
                directory.resolve(address), delay.isZero() ? "" : delay.toSeconds() + " " + delay.toNanosPart());
    }
}

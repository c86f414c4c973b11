package io.quorate.agent.postgres.local;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;

/**
 * A named pipe without a writer. A session that reads it blocks in the kernel, where PostgreSQL cannot interrupt it,
 * until its server is killed or a writer opens the pipe.
 */
final class NamedPipe {
    private final Path path;

    private NamedPipe(Path path) {
        this.path = path;
    }

    static NamedPipe in(Path directory) {
        try {
            Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return at(directory.resolve("pipe"));
    }

    static NamedPipe at(Path path) {
        try {
            if (new ProcessBuilder("mkfifo", "-m", "666", path.toString())
                            .start()
                            .waitFor()
                    != 0) {
                throw new AssertionError("could not create a named pipe at " + path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
        return new NamedPipe(path);
    }

    /** Starts a session that runs the given statements and then reads the pipe. */
    void readIn(TestServer server, String... before) {
        BackgroundSession.begin(
                server,
                Stream.concat(Stream.of(before), Stream.of("SELECT pg_read_file('" + path + "')"))
                        .toArray(String[]::new));
    }

    /** Unblocks the reader. As soon as there is a writer, PostgreSQL finds that the pipe is not a readable file. */
    void open() {
        try {
            Files.newOutputStream(path, StandardOpenOption.WRITE).close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.LockFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The destination of a running postmaster's standard error, as the kernel reports it.
 *
 * @param target a path, or a description such as {@code socket:[4711]}
 */
record StandardError(Path target) {
    /** Returns the destination for the server in the data directory, or empty if none runs or it cannot be examined. */
    static Optional<StandardError> ofServer(Path data) {
        try {
            Optional<Path> process = LockFile.read(data)
                    .flatMap(LockFile::pid)
                    .map(pid -> Path.of("/proc", pid.toString()))
                    // The process ID in a stale lock file may belong to another program.
                    .filter(directory -> isSameFile(directory.resolve("cwd"), data));
            return process.isPresent()
                    ? Optional.of(new StandardError(
                            Files.readSymbolicLink(process.get().resolve("fd/2"))))
                    : Optional.empty();
        } catch (IOException exited) {
            return Optional.empty();
        }
    }

    /** Returns false if the paths are different files, or if one of them cannot be examined. */
    static boolean isSameFile(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException missing) {
            return false;
        }
    }

    /** Returns the file, unless the destination is no regular file or has been deleted. */
    Optional<Path> file() {
        return Optional.of(target).filter(path -> path.isAbsolute() && Files.isRegularFile(path));
    }

    /** Returns true for a socket, which is how systemd connects a service to the journal. */
    boolean isJournal() {
        return target.toString().startsWith("socket:");
    }

    /** Returns true for a pipe, with which the logging collector replaces the original destination. */
    boolean isPipe() {
        return target.toString().startsWith("pipe:");
    }
}

package io.quorate.agent.postgres.repair;

import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.LockFile;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Restores the file that {@code external_pid_file} names. systemd removes it when an operator tries to start the disabled
 * unit of an adopted Debian server. Debian's tools then consider the server down, and pg_dropcluster deletes the data
 * of the running server instead of refusing.
 */
public final class ExternalPidFile {
    private ExternalPidFile() {}

    /**
     * Writes the file if it is missing, and returns a message if it did. A file that PostgreSQL could not have written
     * either is skipped, because the server log already reports that.
     */
    public static Optional<String> restore(ServerSession session, Path data) throws SQLException, IOException {
        Optional<Path> file = session.row("SELECT current_setting('external_pid_file')")
                .get(0)
                .filter(name -> name.matches("/\\p{Print}+"))
                .map(Path::of)
                .filter(path -> Files.notExists(path) && Files.isWritable(path.resolveSibling("")));
        Optional<Long> pid = file.isPresent() ? LockFile.read(data).flatMap(LockFile::pid) : Optional.empty();
        if (pid.isEmpty()) {
            return Optional.empty();
        }
        Files.writeString(file.get(), pid.get() + "\n", StandardOpenOption.CREATE_NEW);
        Files.setPosixFilePermissions(file.get(), PosixFilePermissions.fromString("rw-r--r--"));
        FileOwner.of(data).assignTo(file.get());
        return Optional.of("restored " + file.get() + " (external_pid_file), which another program had removed");
    }
}

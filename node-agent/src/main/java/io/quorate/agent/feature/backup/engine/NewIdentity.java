package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.ControlFile;
import io.quorate.agent.postgres.format.RestoreMark;
import io.quorate.agent.postgres.wal.TimelineHistory;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/**
 * Turns cleanly shut down data into a new database system. Its WAL starts afresh and is incompatible with everything
 * from before the restore: no standby can follow from there, and no old segment is mistaken for one of its own.
 * pg_createsubscriber does the same to a copy.
 */
final class NewIdentity {
    private final DurableFiles writer;
    private final PostgresPrograms programs;

    NewIdentity(DurableFiles writer, PostgresPrograms programs) {
        this.writer = writer;
        this.programs = programs;
    }

    /**
     * Assigns a new system identifier to the data directory, and resets its WAL.
     *
     * @return the new system identifier, unsigned
     */
    long assignTo(ServerFiles files, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        long system = RestoreMark.systemIdentifier(
                Instant.now(), ProcessHandle.current().pid());
        writer.write(files.control(), withSystemIdentifier(SmallFiles.readAllBytes(files.control()), system));
        var _ = programs.output("pg_resetwal", List.of("-D", files.data().toString()), deadline);
        try (DirectoryStream<Path> histories = Files.newDirectoryStream(files.wal(), "*" + TimelineHistory.SUFFIX)) {
            for (Path history : histories) {
                writer.delete(history);
            }
        }
        return system;
    }

    /**
     * Returns a copy of the control file with the given system identifier and timeline 1, for pg_resetwal to continue
     * from.
     *
     * @throws OperationFailed if the file has no valid checksum, or was written by a machine with another byte order
     */
    static byte[] withSystemIdentifier(byte[] control, long system) throws OperationFailed {
        return ControlFile.asNewSystem(control, system)
                .orElseThrow(() -> new OperationFailed("pg_control of the restored data has no valid checksum"));
    }
}

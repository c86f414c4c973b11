package io.quorate.agent.backup.engine;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.wal.TimelineHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Turns cleanly shut down data into a new database system. Its WAL starts afresh and is incompatible with everything
 * from before the restore: no standby can follow from there, and no old segment is mistaken for one of its own.
 * pg_createsubscriber does the same to a copy.
 */
final class NewIdentity {
    /** The offset of the timeline IDs in pg_control, unchanged since PostgreSQL 11 (pg_control.h). */
    private static final int TIMELINE_OFFSET = 48;
    /**
     * The lowest possible offset of the checksum. It follows the content, whose length differs between major versions.
     */
    private static final int MIN_CONTENT_LENGTH = 200;

    private static final int ALIGNMENT = 4;
    private static final int MICROSECONDS = 12;
    private static final int SECONDS = 32;
    private static final int LOW_BITS = 0xFFF;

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
        long system = random();
        writer.write(files.control(), withSystemIdentifier(Files.readAllBytes(files.control()), system));
        String unused =
                programs.output("pg_resetwal", List.of("-D", files.data().toString()), deadline);
        try (DirectoryStream<Path> histories = Files.newDirectoryStream(files.wal(), "*" + TimelineHistory.SUFFIX)) {
            for (Path history : histories) {
                writer.delete(history);
            }
        }
        return system;
    }

    /** Generates a system identifier as initdb does, from the current time and the process ID. */
    private static long random() {
        Instant now = Instant.now();
        return (now.getEpochSecond() << SECONDS)
                | ((long) (now.getNano() / 1000) << MICROSECONDS)
                | (ProcessHandle.current().pid() & LOW_BITS);
    }

    /**
     * Returns a copy of the control file with the given system identifier and timeline 1, for pg_resetwal to continue
     * from.
     *
     * @throws OperationFailed if the file has no valid checksum, or was written by a machine with another byte order
     */
    static byte[] withSystemIdentifier(byte[] control, long system) throws OperationFailed {
        ByteBuffer file = ByteBuffer.wrap(control.clone()).order(ByteOrder.nativeOrder());
        CRC32C sum = new CRC32C();
        sum.update(control, 0, MIN_CONTENT_LENGTH);
        int end = MIN_CONTENT_LENGTH;
        while (file.getInt(end) != (int) sum.getValue()) {
            sum.update(control, end, ALIGNMENT);
            end += ALIGNMENT;
            if (end + Integer.BYTES > control.length) {
                throw new OperationFailed("pg_control of the restored data has no valid checksum");
            }
        }
        file.putLong(0, system);
        file.putInt(TIMELINE_OFFSET, 1);
        file.putInt(TIMELINE_OFFSET + Integer.BYTES, 1);
        sum.reset();
        sum.update(file.array(), 0, end);
        file.putInt(end, (int) sum.getValue());
        return file.array();
    }
}

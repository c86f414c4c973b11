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
 * Makes another database system of data that were shut down in order. Its WAL begins anew, and nothing of before the restore fits to it: no standby
 * follows from there, no segment is taken for one of its own. pg_createsubscriber does the same to a copy.
 */
final class NewIdentity {
    /** Beginning of pg_control, the same since PostgreSQL 11 (pg_control.h). */
    private static final int TIMELINES = 48;
    /** The checksum follows the content, whose length differs between releases. */
    private static final int SHORTEST = 200;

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

    /** @return the system identifier, unsigned */
    long giveTo(ServerFiles files, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        long system = random();
        writer.write(files.control(), changed(Files.readAllBytes(files.control()), system));
        String unused =
                programs.output("pg_resetwal", List.of("-D", files.data().toString()), deadline);
        try (DirectoryStream<Path> histories = Files.newDirectoryStream(files.wal(), "*" + TimelineHistory.SUFFIX)) {
            for (Path history : histories) {
                writer.delete(history);
            }
        }
        return system;
    }

    /** Made as initdb does it: of the time, and of the process. */
    private static long random() {
        Instant now = Instant.now();
        return (now.getEpochSecond() << SECONDS)
                | ((long) (now.getNano() / 1000) << MICROSECONDS)
                | (ProcessHandle.current().pid() & LOW_BITS);
    }

    /**
     * Another system on its first timeline. pg_resetwal goes on from there.
     *
     * @throws OperationFailed if the file has no checksum where one can be, or was written by a machine of another byte order
     */
    static byte[] changed(byte[] control, long system) throws OperationFailed {
        ByteBuffer file = ByteBuffer.wrap(control.clone()).order(ByteOrder.nativeOrder());
        CRC32C sum = new CRC32C();
        sum.update(control, 0, SHORTEST);
        int end = SHORTEST;
        while (file.getInt(end) != (int) sum.getValue()) {
            sum.update(control, end, ALIGNMENT);
            end += ALIGNMENT;
            if (end + Integer.BYTES > control.length) {
                throw new OperationFailed("pg_control of the restored data has no valid checksum");
            }
        }
        file.putLong(0, system);
        file.putInt(TIMELINES, 1);
        file.putInt(TIMELINES + Integer.BYTES, 1);
        sum.reset();
        sum.update(file.array(), 0, end);
        file.putInt(end, (int) sum.getValue());
        return file.array();
    }
}

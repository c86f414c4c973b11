package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps copies of segments that {@code archive_command} refuses and that the archive probably has. Only the operator can confirm that, so the agent
 * never removes a copy. PostgreSQL may then recycle the original without any WAL being lost.
 */
final class UnconfirmedWal {
    private static final String TOPIC = "unconfirmed WAL";

    /**
     * The maximum number of copies, which limits the disk space used. Further segments remain unarchived, which is
     * reported as a problem.
     */
    private static final int MAX_SEGMENTS = 16;

    private final ServerContext context;
    private final Path directory;

    UnconfirmedWal(ServerContext context) {
        this.context = context;
        this.directory = context.files().unconfirmedWal();
    }

    Path directory() {
        return directory;
    }

    /** Keeps a copy of the segment. Returns false if the limit is reached or disk space is low. */
    boolean keep(Path segment) throws IOException {
        context.writer().makeDirectory(directory);
        long free = Volume.freeBytes(directory).orElse(0L)
                - context.settings().reserved().bytes();
        if (count() >= MAX_SEGMENTS || free < 2 * Files.size(segment)) {
            return false;
        }
        Path part = directory.resolve("part");
        Files.deleteIfExists(part);
        context.writer().copy(segment, part);
        context.writer().rename(part, directory.resolve(String.valueOf(segment.getFileName())));
        report();
        return true;
    }

    /** Shows a note in {@code clusterctl status} until the operator has removed the copies. */
    void report() throws IOException {
        int count = count();
        String note = directory + " holds copies of WAL segments that archive_command refused (segments: " + count
                + "). Check that the archive has them, then delete them with 'clusterctl retained delete'";
        context.problems().note(TOPIC, ProblemCode.UNCONFIRMED_WAL_RETAINED, count == 0 ? List.of() : List.of(note));
    }

    private int count() throws IOException {
        return Files.exists(directory) ? new WalSegments(directory).names().size() : 0;
    }
}

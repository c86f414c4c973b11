package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.util.Optional;

/** Reads the stored {@link ArchiveMark} for threads other than the one that advances it. */
public final class ArchivedPosition {
    private ArchivedPosition() {}

    /** Returns the position before which {@code archive_command} has accepted all WAL; empty if that is not known. */
    public static Optional<WalPosition> read(ServerContext context) throws IOException {
        return new ArchiveMark(context).read();
    }
}

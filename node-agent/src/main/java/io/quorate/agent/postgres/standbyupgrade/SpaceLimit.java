package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.postgres.rejoin.DiskSpaceCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Ends the writing or unpacking of a standby image before it takes the disk space that the server and the Raft log need. */
final class SpaceLimit {
    private static final long CHECK_INTERVAL_BYTES = 32L << 20;
    private static final long HEADROOM_BYTES = 128L << 20;

    private final ReservedSpace reserved;
    private long uncheckedBytes = CHECK_INTERVAL_BYTES;

    SpaceLimit(ReservedSpace reserved) {
        this.reserved = reserved;
    }

    /** Fails unless the given number of bytes can be added to the file. */
    void require(Path file, long bytes) throws IOException {
        uncheckedBytes += bytes;
        if (uncheckedBytes < CHECK_INTERVAL_BYTES) {
            return;
        }
        uncheckedBytes = 0;
        DiskSpaceCheck space = new DiskSpaceCheck();
        space.add(file, bytes + HEADROOM_BYTES);
        space.add(reserved);
        Optional<String> shortage = space.shortage();
        if (shortage.isPresent()) {
            throw new IOException("not enough disk space: " + shortage.get());
        }
    }
}

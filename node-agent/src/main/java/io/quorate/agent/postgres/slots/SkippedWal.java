package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import java.sql.SQLException;

/**
 * Advances the WAL position without writing data, to skip positions at which consumers have already received different
 * WAL.
 */
final class SkippedWal {
    /**
     * The largest segment size, in bytes, at which WAL is skipped. A segment switch writes out the rest of the segment,
     * so clients would wait too long with larger segments.
     */
    private static final long LARGEST_SEGMENT = 64L << 20;

    private final ServerSession session;

    SkippedWal(ServerSession session) {
        this.session = session;
    }

    /** Switches WAL segments until the WAL has advanced by the given distance. Does nothing if that would take too long. */
    void skip(long bytes) throws SQLException {
        Lsn target = new Lsn(end().value() + bytes);
        if (WalSegments.segmentSize(session) <= LARGEST_SEGMENT) {
            while (target.isAfter(end())) {
                // PostgreSQL does not switch away from an empty segment, so write a record first.
                session.execute("SELECT pg_create_restore_point('quorate: skipped')");
                session.execute("SELECT pg_switch_wal()");
            }
        }
    }

    Lsn end() throws SQLException {
        return Lsn.parse(session.text("SELECT pg_current_wal_insert_lsn()::text"));
    }
}

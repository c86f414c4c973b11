package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import java.sql.SQLException;

/** Leaves positions of the WAL without content, for consumers that have seen other content there. */
final class SkippedWal {
    /** Bytes. The rest of a segment is written out when it is left: with a larger one clients would wait too long. */
    private static final long LARGEST_SEGMENT = 64L << 20;

    /** Bytes. What is further ahead has never been this cluster's. */
    private static final long LONGEST = 256L << 20;

    private final ServerSession session;

    SkippedWal(ServerSession session) {
        this.session = session;
    }

    /** @param bytes from where the WAL ends now */
    void skip(long bytes) throws SQLException {
        skipTo(new Lsn(end().value() + bytes));
    }

    /** Does nothing where that would take too long. */
    void skipTo(Lsn target) throws SQLException {
        if (WalSegments.bytes(session) <= LARGEST_SEGMENT && target.value() - end().value() <= LONGEST) {
            while (target.isAfter(end())) {
                // A segment with nothing in it is not left.
                session.execute("SELECT pg_create_restore_point('quorate: skipped')");
                session.execute("SELECT pg_switch_wal()");
            }
        }
    }

    Lsn end() throws SQLException {
        return Lsn.parse(session.text("SELECT pg_current_wal_insert_lsn()::text"));
    }
}

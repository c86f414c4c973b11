package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Checks that there is enough disk space for what a rewind copies. That is all WAL that the source has, even WAL that
 * the target does not need. A volume that fills up midway leaves data that only a clone can replace. Relation files
 * that have grown are not counted.
 */
final class RewindSpaceCheck {
    private static final String SEGMENTS = "SELECT name, (pg_stat_file('pg_wal/' || name, true)).size::text"
            + " FROM pg_ls_dir('pg_wal', true, false) AS names(name) WHERE name ~ '^[0-9A-F]{24}$'";

    private RewindSpaceCheck() {}

    /** Returns the size of the WAL that will be copied. */
    static long require(ServerContext context, ServerSession source) throws IOException, SQLException, OperationFailed {
        Path wal = context.files().wal().toRealPath();
        AtomicLong missing = new AtomicLong();
        source.visitRows(SEGMENTS, segment -> {
            boolean isHere = Files.exists(wal.resolve(segment.get(0).orElseThrow()));
            missing.addAndGet(isHere ? 0 : Long.parseLong(segment.get(1).orElse("0")));
            return true;
        });
        DiskSpaceCheck space = new DiskSpaceCheck();
        space.add(wal, missing.get());
        space.add(context.settings().reserved());
        Optional<String> shortage = space.shortage();
        if (shortage.isPresent()) {
            throw new OperationFailed("not enough disk space for the WAL that pg_rewind copies: " + shortage.get());
        }
        return missing.get();
    }
}

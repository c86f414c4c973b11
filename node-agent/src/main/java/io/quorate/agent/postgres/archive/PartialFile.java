package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.access.WalSegments;
import io.quorate.agent.postgres.config.ServerContext;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;

/**
 * The segment in which a promotion has left its timeline, as PostgreSQL archives it. When one node is lost right after its promotion and another
 * leaves the same timeline in the same segment, there are two files of one name. pgBackRest refuses the second, and the archiver would try it for
 * ever, and nothing after it. No recovery reads such a file: the first segment of the new timeline has all of it.
 */
final class PartialFile {
    static final String SUFFIX = ".partial";

    private PartialFile() {}

    static void passOverIfRefused(ServerSession session, WalSegments wal, ServerContext on)
            throws IOException, SQLException, InterruptedException {
        if (wal.unarchived().stream().noneMatch(name -> name.endsWith(SUFFIX))) {
            return;
        }
        Optional<String> failing = session.row(InheritedFiles.ARCHIVER).get(0).filter(name -> name.endsWith(SUFFIX));
        if (failing.isPresent()) {
            wal.markArchived(on.writer(), failing.get());
            wal.forget(failing.get());
            new Archiver(on).wake(session);
        }
    }
}

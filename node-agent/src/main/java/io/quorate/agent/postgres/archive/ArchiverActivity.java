package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * What PostgreSQL's archiver is doing at one moment.
 *
 * @param command the process ID of the running {@code archive_command}, if there is one
 * @param archived the number of files that the archiver has archived; empty if the server does not respond
 * @param hasFailed true if the last finished attempt is known to have failed
 */
public record ArchiverActivity(Optional<Long> command, Optional<Long> archived, boolean hasFailed) {
    private static final Duration LIMIT = Duration.ofSeconds(2);

    public static ArchiverActivity read(ServerContext context) {
        Optional<Long> command = new Archiver(context)
                .process()
                .flatMap(archiver -> archiver.children().findFirst())
                .map(ProcessHandle::pid);
        try (ServerSession session = context.sessions().open(Deadline.in(LIMIT))) {
            ArchiverState state = ArchiverState.of(session);
            return new ArchiverActivity(
                    command, Optional.of(state.archived()), state.failing().isPresent());
        } catch (SQLException unreachable) {
            // The health check reports a server that accepts no session.
            return new ArchiverActivity(command, Optional.empty(), false);
        }
    }
}

package io.quorate.agent.postgres.local;

import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.postgres.config.ConfigFileErrors;
import io.quorate.agent.postgres.config.ServedTls;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.monitor.PendingRestarts;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;

/** Makes a running server reload the user's configuration files. */
final class ConfigurationReload {
    private final ServerContext context;

    ConfigurationReload(ServerContext context) {
        this.context = context;
    }

    List<PendingRestart> run(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        context.userFiles().createIfMissing();
        context.userFiles().requireReadable();
        boolean isOpen = SessionObservation.of(session).admitsClients();
        if (isOpen) {
            context.live().renewAdmission(session);
        }
        context.live().reload(session, deadline);
        new ServedTls(context).recordIfDisabled(session);
        List<String> errors = ConfigFileErrors.of(session);
        if (!errors.isEmpty()) {
            throw new OperationFailed(
                    "PostgreSQL ignored invalid settings during the reload: " + String.join("; ", errors));
        }
        return new PendingRestarts(context.programs(), context.files()).of(session, deadline);
    }
}

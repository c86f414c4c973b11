package io.quorate.agent.postgres.local;

import io.quorate.agent.postgres.ServerFigures.PendingRestart;
import io.quorate.agent.postgres.config.ServedTls;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.config.SettingMistakes;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.monitor.PendingRestarts;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;

/** Makes a running server reload the user's configuration files. */
final class ConfigurationReload {
    private final ServerContext on;

    ConfigurationReload(ServerContext on) {
        this.on = on;
    }

    List<PendingRestart> run(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        on.userFiles().makeMissing();
        on.userFiles().requireReadable();
        boolean isOpen = SessionLook.of(session).admitsClients();
        if (isOpen) {
            on.live().renewAdmission(session);
        }
        on.live().reload(session, deadline);
        new ServedTls(on).noticeOff(session);
        List<String> mistakes = SettingMistakes.of(session);
        if (!mistakes.isEmpty()) {
            throw new OperationFailed(
                    "PostgreSQL ignored invalid settings during the reload: " + String.join("; ", mistakes));
        }
        return new PendingRestarts(on.programs(), on.files()).of(session, deadline);
    }
}

package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.SettingsFiles;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Set;

/** The server runs, and lets no session begin with settings that it has not come up with before, such as a library that is not there. */
final class SessionsRefused extends OperationFailed {
    private static final long serialVersionUID = 1L;

    /** What PostgreSQL says of a library for every session: there is none, it may not be read, it cannot be loaded. */
    private static final Set<String> STATES = Set.of("58P01", "42501", "XX000");

    private SessionsRefused(SQLException refusal) {
        super("no session can begin", refusal);
    }

    /** Does nothing when others than the settings are to blame, or when there are no earlier ones to go back to. */
    static void throwIfFor(SQLException refusal, SettingsFiles settings) throws IOException, SessionsRefused {
        boolean isForSettings = refusal.getSQLState() != null && STATES.contains(refusal.getSQLState());
        if (isForSettings && !settings.current().equals(settings.started())) {
            throw new SessionsRefused(refusal);
        }
    }
}

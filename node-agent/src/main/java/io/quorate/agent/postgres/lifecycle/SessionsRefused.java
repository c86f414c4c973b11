package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.SettingsFiles;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Set;

/**
 * Signals that the server is running but cannot open sessions with settings that it has not started with before, such
 * as a missing library.
 */
final class SessionsRefused extends OperationFailed {
    private static final long serialVersionUID = 1L;

    /** The SQLSTATEs for a session library that is missing, unreadable or cannot be loaded. */
    private static final Set<String> STATES = Set.of("58P01", "42501", "XX000");

    private SessionsRefused(SQLException refusal) {
        super("could not open a session with the new settings", refusal);
    }

    /**
     * Throws if new settings caused the rejection. Does nothing if it has another cause, or if there are no earlier
     * settings to return to.
     */
    static void throwIfCausedBySettings(SQLException refusal, SettingsFiles settings)
            throws IOException, SessionsRefused {
        boolean isForSettings = refusal.getSQLState() != null && STATES.contains(refusal.getSQLState());
        if (isForSettings && !settings.current().equals(settings.started())) {
            throw new SessionsRefused(refusal);
        }
    }
}

package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;

/** Determines which version of the cluster-wide parameters a server uses. */
public final class AppliedSettings {
    private AppliedSettings() {}

    /** Returns the settings version that is in effect in the session, or 0 if there is none. */
    public static long inForce(ServerSession session) throws SQLException {
        return session.rows("SELECT current_setting('" + SettingsText.VERSION + "', true)")
                .get(0)
                .get(0)
                .filter(text -> text.matches("[0-9]{1,18}"))
                .map(Long::parseLong)
                .orElse(0L);
    }

    /**
     * Returns the reason why the server still uses older settings than the cluster has recorded, or empty if it does
     * not.
     */
    public static Optional<String> refusal(ServerContext context) throws IOException {
        return context.shared().refusal(SettingsText.of(context.shared().recorded()));
    }
}

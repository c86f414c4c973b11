package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;

/** Determines which version of the cluster-wide parameters a server uses. */
public final class AppliedSettings {
    private AppliedSettings() {}

    /** The one that a session shows; 0 for none. */
    public static long inForce(ServerSession session) throws SQLException {
        return session.rows("SELECT current_setting('" + SettingsText.VERSION + "', true)")
                .get(0)
                .get(0)
                .filter(text -> text.matches("[0-9]{1,18}"))
                .map(Long::parseLong)
                .orElse(0L);
    }

    /** Why the server goes on with earlier settings than the cluster has recorded; empty when it does not. */
    public static Optional<String> refusal(ServerContext on) throws IOException {
        return on.shared().refusal(SettingsText.of(on.shared().recorded()));
    }
}

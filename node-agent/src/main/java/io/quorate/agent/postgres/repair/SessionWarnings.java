package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns about role and database settings that weaken durability or forbid writes for their sessions on all nodes. Such
 * settings are legitimate, but may have been forgotten. Settings for all roles or for the application's role appear in
 * the status, and others are logged once. Not thread-safe.
 */
public final class SessionWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(SessionWarnings.class);
    private static final String COMMITS = "synchronous_commit";
    private static final String READ_ONLY = "default_transaction_read_only";

    private static final Map<String, String> CONSEQUENCES = Map.of(
            COMMITS, "a failover can lose commits that were acknowledged to the affected sessions",
            READ_ONLY, "the affected sessions cannot write, even on the primary");

    private final ServerContext context;
    private List<SessionSetting> seen = List.of();

    public SessionWarnings(ServerContext context) {
        this.context = context;
    }

    /** Checks the role and database settings, and returns the warnings to show in the node's status. */
    public List<String> check(ServerSession session) throws SQLException {
        List<SessionSetting> harmful = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (SessionSetting setting : SessionSetting.in(session, COMMITS, READ_ONLY)) {
            if (!isHarmful(setting, session)) {
                continue;
            }
            harmful.add(setting);
            String message = setting.statement() + " is in effect: " + CONSEQUENCES.get(setting.name())
                    + "; if this is not intended, run " + setting.reset();
            if (setting.isWide(context.settings().applicationRole())) {
                problems.add(message);
            } else if (!seen.contains(setting)) {
                LOG.atInfo().addKeyValue("node", context.settings().node()).log(message);
            }
        }
        seen = harmful;
        return problems;
    }

    private static boolean isHarmful(SessionSetting setting, ServerSession session) throws SQLException {
        return setting.name().equals(READ_ONLY)
                ? session.isTrue("SELECT ?::boolean", setting.value())
                : SettingsRules.refusal(setting.name(), setting.value()).isPresent();
    }
}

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
 * Tells of settings for a role or a database that take something away from its sessions on all nodes. That is everybody's right, and
 * may have been forgotten: what concerns all, or the application, stands in the status, and the rest in the log, once. Not thread-safe.
 */
public final class SessionWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(SessionWarnings.class);
    private static final String COMMITS = "synchronous_commit";
    private static final String READ_ONLY = "default_transaction_read_only";

    private static final Map<String, String> CONSEQUENCES = Map.of(
            COMMITS, "a failover may lose what such sessions were told is committed",
            READ_ONLY, "such sessions cannot write, on the primary neither");

    private final ServerContext on;
    private List<SessionSetting> seen = List.of();

    public SessionWarnings(ServerContext on) {
        this.on = on;
    }

    /** @return what the status is to say */
    public List<String> look(ServerSession session) throws SQLException {
        List<SessionSetting> harmful = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (SessionSetting setting : SessionSetting.in(session, COMMITS, READ_ONLY)) {
            if (!isHarmful(setting, session)) {
                continue;
            }
            harmful.add(setting);
            String what = setting.statement() + " holds: " + CONSEQUENCES.get(setting.name())
                    + "; unless that is meant, " + setting.reset();
            if (setting.isWide(on.settings().applicationRole())) {
                problems.add(what);
            } else if (!seen.contains(setting)) {
                LOG.atInfo().addKeyValue("node", on.settings().node()).log(what);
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

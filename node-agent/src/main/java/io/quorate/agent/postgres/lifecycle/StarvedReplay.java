package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replay of a standby that was started with less than its primary has now, of {@code max_connections} and its kin. PostgreSQL pauses it;
 * the standby goes on acknowledging, and cannot take over until it has been started again.
 */
public final class StarvedReplay {
    private static final Logger LOG = LoggerFactory.getLogger(StarvedReplay.class);

    private final ServerContext on;

    public StarvedReplay(ServerContext on) {
        this.on = on;
    }

    /**
     * The settings that it waits for, with what the primary has. Empty when it goes on, when somebody has paused it, and when no server
     * answers. Blocks.
     */
    public Map<String, String> lacking(Duration limit) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(limit);
        try (ServerSession session = on.sessions().open(deadline)) {
            return SessionLook.of(session).isReplayPaused()
                    ? new RequiredMinimums(on).lacking(session, deadline)
                    : Map.of();
        } catch (SQLException isDown) {
            return Map.of();
        } catch (OperationFailed e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Lets a replay go on that lacks these: PostgreSQL ends upon that, and has enough when it is started again. Blocks. */
    public void end(Map<String, String> lacking, Duration limit) {
        LOG.atWarn()
                .addKeyValue("node", on.settings().node())
                .addKeyValue("lacking", lacking)
                .log("PostgreSQL has to start again: its replay waits, because the primary has more of these settings");
        try (ServerSession session = on.sessions().open(Deadline.in(limit))) {
            session.execute("SELECT pg_wal_replay_resume()");
        } catch (SQLException e) {
            LOG.atDebug().log("the server ended before it answered: {}", e.getMessage());
        }
    }
}

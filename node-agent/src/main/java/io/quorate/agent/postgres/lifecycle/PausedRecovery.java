package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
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
 * Handles the paused replay of a standby that was started with lower values of {@code max_connections} and related
 * parameters than its primary now has. The standby continues to acknowledge commits, but cannot take over until it has
 * been restarted.
 */
public final class PausedRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(PausedRecovery.class);

    private final ServerContext context;
    private boolean isUnknown;

    public PausedRecovery(ServerContext context) {
        this.context = context;
    }

    /**
     * Returns the parameters that replay is waiting for, with the primary's values. The map is empty if replay is
     * running, if an operator paused it, or if the server does not respond. This method blocks.
     */
    public Map<String, String> lacking(Duration limit) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(limit);
        isUnknown = false;
        try (ServerSession session = context.sessions().openQuickly(deadline)) {
            return SessionObservation.of(session).isReplayPaused()
                    ? new RequiredMinimums(context).lacking(session, deadline)
                    : Map.of();
        } catch (SQLException isDown) {
            isUnknown = true;
            return Map.of();
        } catch (OperationFailed e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Returns true if the server did not respond to the last call of {@link #lacking}. */
    public boolean isUnknown() {
        return isUnknown;
    }

    /**
     * Resumes a replay that is paused for these parameters. PostgreSQL then shuts down, and gets sufficient values at
     * its next start. This method blocks.
     */
    public void shutDownServer(Map<String, String> lacking, Duration limit) {
        LOG.atWarn()
                .addKeyValue("node", context.settings().node())
                .addKeyValue("lacking", lacking)
                .log(
                        "PostgreSQL must be restarted: WAL replay is paused because these parameters are higher on the primary");
        try (ServerSession session = context.sessions().open(Deadline.in(limit))) {
            session.execute("SELECT pg_wal_replay_resume()");
        } catch (SQLException e) {
            LOG.atDebug().log("the server exited before it responded: {}", e.getMessage());
        }
    }
}

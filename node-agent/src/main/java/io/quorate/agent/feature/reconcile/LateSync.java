package io.quorate.agent.feature.reconcile;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.progress.Checkpoints;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Flushes to disk what a server wrote while {@code fsync} was off, because turning it on again is not enough
 * (PostgreSQL manual, section 20.5.1). It also runs a checkpoint, before which a torn page could not be repaired. Only
 * one thread may use an instance.
 */
final class LateSync {
    private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration SYNC_TIMEOUT = Duration.ofMinutes(10);
    private static final Duration POLL = Duration.ofMillis(20);

    private final ServerContext context;
    private boolean isDue;
    private boolean isCheckpointDue;

    LateSync(ServerContext context) {
        this.context = context;
    }

    /** Records whether fsync or full_page_writes is off. Must be called before the settings are repaired. */
    void check(ServerSession session) throws SQLException {
        isDue |= !isOn("fsync", session);
        isCheckpointDue |= !isOn("full_page_writes", session);
    }

    /**
     * Flushes the data after the settings have been repaired. If they are not in effect yet, the work is left for the
     * next check.
     */
    void run(ServerSession session, boolean isPrimary) throws SQLException, IOException, InterruptedException {
        if (!isDue && !isCheckpointDue) {
            return;
        }
        if (!Deadline.in(RELOAD_TIMEOUT)
                .poll(POLL, () -> isOn("fsync", session) && isOn("full_page_writes", session))) {
            return;
        }
        if (isDue) {
            sync();
            isDue = false;
        }
        if (isPrimary) {
            checkpoint();
        }
        isCheckpointDue = false;
    }

    private void sync() throws IOException, InterruptedException {
        try {
            var _ = context.programs()
                    .output(
                            "initdb",
                            List.of("--sync-only", "-D", context.files().data().toString()),
                            Deadline.afterIdleProgram(SYNC_TIMEOUT));
        } catch (OperationFailed e) {
            throw new IOException("could not sync the data that was written with fsync=off: " + e.getMessage(), e);
        }
    }

    private void checkpoint() throws IOException, SQLException, InterruptedException {
        try (ServerSession session = context.sessions().open(Deadline.in(SYNC_TIMEOUT))) {
            Checkpoints.runImmediate(context, session, Deadline.in(SYNC_TIMEOUT));
        } catch (OperationFailed e) {
            throw new IOException("could not flush what was written with fsync=off: " + e.getMessage(), e);
        }
    }

    private static boolean isOn(String setting, ServerSession session) throws SQLException {
        return session.text("SELECT current_setting('" + setting + "')").equals("on");
    }
}

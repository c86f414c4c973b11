package io.quorate.agent.feature.upgrade.check;

import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsValidation;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Checks on one node, primary or standby, whether the data can be replaced by an upgrade or a rollback,
 * before anything is prepared.
 */
public final class UpgradeCheck {
    private static final Duration CONNECT = Duration.ofSeconds(5);

    private final ServerContext context;

    public UpgradeCheck(ServerContext context) {
        this.context = context;
    }

    public Findings ofUpgrade(Replacement.Upgrade order, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        return new UpgradeReadiness(context, order, presentVersion()).run(deadline);
    }

    public Findings ofRollback(Replacement.Rollback order, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        RollbackCheck check = new RollbackCheck(context, order, presentVersion());
        return isStandby(deadline) ? check.checkStandby(deadline) : check.checkPrimary(deadline);
    }

    private int presentVersion() throws OperationFailed {
        return DataDirectoryProbe.majorVersion(context.files().data())
                .orElseThrow(() -> new OperationFailed(
                        "there is no data directory in " + context.files().data()));
    }

    /**
     * Returns the parameters with which another major version would not start. The list is empty for the current
     * version.
     *
     * @param data the data directory whose postgresql.auto.conf that version would read
     * @throws OperationFailed if that version is not installed
     */
    public static List<String> versionObstacles(ServerContext context, int version, Path data, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        if (DataDirectoryProbe.majorVersion(context.files().data()).equals(Optional.of(version))) {
            return List.of();
        }
        return new SettingsValidation(context)
                .problemsWith(context.programs().forMajorVersion(version, deadline), version, data, deadline).stream()
                        .map(
                                problem -> "PostgreSQL " + version + " rejects the settings: " + problem
                                        + " (use 'clusterctl settings set --reset NAME' or ALTER SYSTEM RESET, or edit this node's own configuration file)")
                        .toList();
    }

    /** Returns true if this node is a standby, which is cloned again regardless of what the primary does. */
    public boolean isStandby(Deadline deadline) throws SQLException {
        try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
            return session.isTrue("SELECT pg_is_in_recovery()");
        }
    }
}

package io.quorate.agent.upgrade.check;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsTrial;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rejoin.DirectoryPlaces;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.upgrade.model.Findings;
import io.quorate.agent.upgrade.model.UpgradeOrder;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Checks on one node, primary or standby, whether the data can be replaced by an upgrade, a restore or a rollback,
 * before anything is prepared.
 */
public final class UpgradeCheck {
    private static final Duration CONNECT = Duration.ofSeconds(5);

    private final ServerContext on;
    private final UpgradeOrder order;

    public UpgradeCheck(ServerContext on, UpgradeOrder order) {
        this.on = on;
        this.order = order;
    }

    public Findings findings(Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        new DirectoryPlaces(on).requireRenamable();
        if (order.restore().isPresent()) {
            // RestoreRun checks the rest on the primary.
            return Findings.NONE;
        }
        int present = DataDirectoryLook.majorVersion(on.files().data())
                .orElseThrow(() -> new OperationFailed(
                        "there is no data directory in " + on.files().data()));
        if (order.backTo().isPresent()) {
            ReturnCheck check = new ReturnCheck(on, order, present);
            return isStandby(deadline) ? check.ofStandby(deadline) : check.ofPrimary(deadline);
        }
        return new UpgradeReadiness(on, order, present).run(deadline);
    }

    /**
     * Returns the parameters with which another major version would not start. The list is empty for the current
     * version.
     *
     * @param data the data directory whose postgresql.auto.conf that version would read
     * @throws OperationFailed if that version is not installed
     */
    public static List<String> versionObstacles(ServerContext on, int version, Path data, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        if (DataDirectoryLook.majorVersion(on.files().data()).equals(Optional.of(version))) {
            return List.of();
        }
        return new SettingsTrial(on)
                .problemsWith(on.programs().ofRelease(version, deadline), version, data, deadline).stream()
                        .map(
                                problem -> "PostgreSQL " + version + " rejects the settings: " + problem + " (use 'clusterctl settings set --reset NAME' or ALTER SYSTEM RESET, or edit this node's own configuration file)")
                        .toList();
    }

    /** Returns true if this node is a standby, which is cloned again regardless of what the primary does. */
    private boolean isStandby(Deadline deadline) throws SQLException {
        try (ServerSession session = on.sessions().open(deadline.atMost(CONNECT))) {
            return session.isTrue("SELECT pg_is_in_recovery()");
        }
    }
}

package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.ClusterState;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;

/**
 * The parts of a rebuild that the composition root supplies.
 *
 * @param maxRate the default limit in bytes per second; 0 for none
 */
public record CloneSettings(Backups backups, long maxRate) {
    public static final CloneSettings WITHOUT_BACKUPS =
            new CloneSettings((context, state, primary, rate) -> Optional.empty(), 0);

    /** Finds the backup from which a standby can be built. */
    @FunctionalInterface
    public interface Backups {
        /**
         * Returns the newest usable backup, or empty if the cluster has no backup repository. The source also accepts
         * a directory with data, and then copies only the files that differ.
         *
         * @throws OperationFailed if no backup is usable
         */
        Optional<CloneSource> newest(ServerContext context, ClusterState state, Upstream primary, long maxRate)
                throws IOException, SQLException, OperationFailed, InterruptedException;
    }
}

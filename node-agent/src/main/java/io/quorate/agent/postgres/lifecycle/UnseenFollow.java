package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SyncList;
import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Points a standby that rejects the agent's connections at its upstream, because the fix, such as a role that may log
 * in again, arrives through WAL.
 *
 * <p>The agent cannot check whether the standby's WAL matches the upstream's history, but PostgreSQL does not stream if
 * it does not. The standby therefore streams under the clone name, whose acknowledgements do not count, and rejects
 * clients. When the agent can connect again, it finds that clients are rejected, and follows the upstream in the usual
 * way (rule N50).
 */
final class UnseenFollow {
    private static final Logger LOG = LoggerFactory.getLogger(UnseenFollow.class);

    private final ServerContext on;

    UnseenFollow(ServerContext on) {
        this.on = on;
    }

    void run(Upstream upstream, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        ControlData control = on.programs().controlData(on.files().data(), deadline);
        if (!control.isInRecovery()) {
            throw new OperationFailed(
                    "the server rejects the agent's connection, and its control file does not show that it is in recovery");
        }
        on.history().removeOrphans(control.checkpoint().timeline());
        ManagedFiles managed = new ManagedFiles(on);
        managed.writePassFile();
        managed.cleanAutoConfig(on.files().data());
        boolean hasChanged = on.live().writeCopying(upstream);
        hasChanged |= on.live().writeStandbys(SyncList.blocked());
        hasChanged |= on.live().writeAdmission(false);
        if (hasChanged) {
            reload(deadline);
            LOG.atInfo()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("upstream", upstream.node())
                    .log(
                            "pointed a standby that rejects the agent's connection at its upstream; it rejects clients in the meantime");
        }
    }

    /**
     * Reloads the server. If that fails, the upstream is removed from the file again, so that the file does not show a
     * change that the server never received.
     */
    private void reload(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try {
            on.programs().reload(deadline);
        } catch (OperationFailed e) {
            boolean unused = on.live().cutUpstream();
            throw e;
        }
    }
}

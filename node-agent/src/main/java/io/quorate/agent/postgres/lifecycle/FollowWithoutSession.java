package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ForeignSettings;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SyncList;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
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
final class FollowWithoutSession {
    private static final Logger LOG = LoggerFactory.getLogger(FollowWithoutSession.class);

    private final ServerContext context;

    FollowWithoutSession(ServerContext context) {
        this.context = context;
    }

    void run(Upstream upstream, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        ControlData control = context.programs().controlData(context.files().data(), deadline);
        if (!control.isInRecovery()) {
            throw new OperationFailed(
                    "the server rejects the agent's connection, and its control file does not show that it is in recovery");
        }
        context.history().removeOrphans(control.checkpoint().timeline());
        ManagedFiles managed = new ManagedFiles(context);
        managed.writePassFile();
        managed.cleanAutoConfig(context.files().data());
        boolean hasChanged = new ForeignSettings(context).resetForStandby();
        hasChanged |= context.live().writeCloneUpstream(upstream);
        hasChanged |= context.live().writeStandbys(SyncList.blocked());
        hasChanged |= context.live().writeAdmission(false);
        if (hasChanged) {
            reload(deadline);
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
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
            context.programs().reload(deadline);
        } catch (OperationFailed e) {
            var _ = context.live().clearUpstream();
            throw e;
        }
    }
}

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
 * Points a standby that refuses the agent at its upstream: what cures it, such as a role that may log in again, comes by WAL.
 *
 * <p>Nobody can look whether its own WAL fits there; PostgreSQL does not stream where it does not. So it streams as a copy, whose acknowledgements
 * count for nothing, and lets no client in. When the agent gets in again it finds clients shut out, and follows in the usual way (rule N50).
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
                    "the server refuses the agent, and its control file does not say that it is in recovery");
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
                            "a standby that refuses the agent was pointed at its upstream, and lets no client in meanwhile");
        }
    }

    /** Only what the server has been told counts as told. */
    private void reload(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try {
            on.programs().reload(deadline);
        } catch (OperationFailed e) {
            boolean unused = on.live().cutUpstream();
            throw e;
        }
    }
}

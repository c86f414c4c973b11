package io.quorate.agent.app.node;

import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import java.io.IOException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fences this node when it contacts a different Raft group of the same cluster. If that group comes from a later quorum
 * recovery, the fence is permanent: this class kills PostgreSQL, writes a marker file that keeps later starts out of
 * the obsolete group, and then stops the agent. An interrupted sequence is repeated, because the next start contacts
 * the same group again. This class is thread-safe.
 */
public final class ObsoleteGroupFence {
    private static final Logger LOG = LoggerFactory.getLogger(ObsoleteGroupFence.class);

    private final RecoveryFiles files;
    private Runnable killServer = () -> {};
    private Consumer<String> exitAgent = reason -> {};
    private String reason = "";
    private int met;

    public ObsoleteGroupFence(RecoveryFiles files) {
        this.files = files;
    }

    /**
     * Sets the fencing actions, and runs them immediately if another Raft group has already been seen.
     *
     * @param newKillServer kills PostgreSQL and keeps it down for as long as this agent runs
     * @param newExitAgent makes the agent exit
     */
    public synchronized void fenceWith(Runnable newKillServer, Consumer<String> newExitAgent) {
        killServer = newKillServer;
        exitAgent = newExitAgent;
        if (!reason.isEmpty()) {
            killServer.run();
            exitAgent.accept(reason);
        }
    }

    public synchronized void onLaterRecovery(int recovery) {
        if (recovery <= met) {
            return;
        }
        met = recovery;
        reason = "the cluster's quorum was recovered without this node (recovery " + recovery + ")";
        killServer.run();
        try {
            files.writeLeftBehindBy(recovery);
        } catch (IOException e) {
            // The next start will contact the newer group again and retry.
            LOG.atError()
                    .setCause(e)
                    .addKeyValue("recovery", recovery)
                    .log("could not write the marker that a quorum recovery has excluded this node");
        }
        exitAgent.accept(reason);
    }

    /**
     * Fences this node because a peer belongs to a group that was created by a conflicting recovery plan.
     *
     * @param order the ID of the peer's recovery plan
     */
    public synchronized void onConflictingRecovery(String order) {
        if (reason.isEmpty()) {
            reason = "two conflicting quorum recovery plans each created a Raft group: a peer follows plan " + order
                    + ", but this node follows another. Stop the agents on all surviving nodes, then run a new recovery that lists the nodes with the other plan as lost";
            killServer.run();
            exitAgent.accept(reason);
        }
    }
}

package io.quorate.agent.core.server;

import io.quorate.agent.core.observation.RetainedCommits;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Provides the operations of a node that has to rejoin the cluster. The rules of {@link PostgresServer} apply to them.
 */
public interface RejoinSteps {

    /**
     * Creates the standbys' replication slots before a promotion. They then hold the WAL from this server's last restartpoint on, which the first
     * checkpoint after the promotion would otherwise remove. A lagging standby and a former primary may need that WAL.
     */
    ActionResult<Void> reserveWal(Set<NodeId> standbys, Duration deadline);

    /** Releases the WAL that the primary keeps for cascaded standbys, up to the positions that they have flushed. */
    ActionResult<Void> releaseWal(Map<NodeId, Lsn> positions, Duration deadline);

    /**
     * Fails if standbys that are still pointed at this server cannot safely follow it onto a new timeline by themselves. That is the case when its
     * WAL ends in an incomplete record that crosses a segment boundary.
     */
    ActionResult<Void> requireSafeTimelineSwitch(BooleanSupplier isLeaseSafe, Duration stallLimit);

    /** Returns whether an interrupted rewind has left what {@link #resumeRewind} needs. Does not block; any thread may call it. */
    boolean canResumeRewind();

    /** Returns the latest sets of discarded commits that this node retains, oldest first. Does not block; any thread may call it. */
    List<RetainedCommits> retainedCommits();

    /** Finishes an interrupted rewind, from the same primary or another one. It ends like {@link PostgresServer#rewindTo}. */
    ActionResult<Void> resumeRewind(Upstream upstream, Duration stallLimit);

    /**
     * Stops a standby that would wait for the rest of a record that the upstream never had, and removes that record. Does nothing if the standby
     * has no such record, or can get past it by streaming.
     */
    ActionResult<Void> discardIncompleteRecord(Upstream upstream, Duration stallLimit);

    /**
     * Restarts a server that is in recovery with only its Unix sockets. Every later start listens on TCP again, and
     * {@link PostgresServer#promote} begins with such a start.
     */
    ActionResult<WalPosition> restartWithoutTcp(Duration stallLimit);

    /** Returns true if the last observation found a server in recovery that has only its Unix sockets. Does not block. */
    boolean isPortClosed();
}

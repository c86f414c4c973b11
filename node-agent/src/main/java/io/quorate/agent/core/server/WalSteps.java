package io.quorate.agent.core.server;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Provides the operations that detect and record that the data directory has lost flushed WAL. The rules of
 * {@link PostgresServer} apply to those that return an {@link ActionResult}.
 */
public interface WalSteps {
    /** Returns the last value of {@link #recordFlushed}, also from an earlier agent. Never blocks. */
    Optional<FlushedWal> flushed();

    /** Stores the value outside the data directory. Never blocks; the value is durable about a second later. */
    void recordFlushed(FlushedWal flushed);

    /**
     * Reads the local history file of the timeline, and returns where each ancestor ends, oldest first. The list is empty
     * if the file cannot be read.
     */
    List<WalPosition> forksOf(Timeline timeline);

    /** Returns the incarnation if {@link #markDamaged} or a start has marked it, once that has been observed. Never blocks. */
    Optional<Incarnation> damagedIncarnation();

    /**
     * Durably starts a new incarnation that is marked as damaged. That voids the node's acknowledgements, its promise
     * and its election.
     */
    ActionResult<Void> markDamaged();

    /** Removes the mark and keeps the incarnation, because an operator has accepted the loss. */
    ActionResult<Void> acceptDamage();

    /** Terminates the read-only sessions and waits for replay, as the first step of a promotion does. */
    ActionResult<Void> finishReplay(BooleanSupplier isLeaseSafe, Duration stallLimit);

    /**
     * Waits until the server can replay no more of its WAL, and returns the end of the last replayed record.
     *
     * @param stableFor how long replay must have stayed at that position
     * @return empty if replay is delayed or paused, or if the server is streaming
     */
    ActionResult<Optional<WalPosition>> recoveryEnd(Duration stableFor, Duration deadline);

    /**
     * Determines whether the flushed position lies inside the record that begins at {@code start}, and the WAL files
     * have all pages of that record up to the position.
     */
    ActionResult<Boolean> isInsideRecord(WalPosition start, Lsn flushed, Duration deadline);

    /** Asks the servers where their WAL ends. Those that do not respond in time or hold other data are left out. */
    ActionResult<Map<NodeId, WalPosition>> positionsOf(List<Upstream> standbys, Duration deadline);
}

package io.quorate.agent.core.server;

import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * The PostgreSQL server of this node. It starts in recovery behind the standing fence, without an upstream, and
 * refusing clients. The only other start is that of {@link RestartSteps}.
 *
 * <p>Operations block, are called one at a time from the agent's operation thread, and finish within the given deadline
 * or fail with a timeout message. For a start, a promotion, a checkpoint and a stop, the deadline limits only the time
 * without progress. {@link #observe} and {@link #kill} may be called from any thread, even during an operation.
 * External failures are returned as {@link ActionResult.Failed} and never thrown.
 */
public interface PostgresServer {
    /** Part of the reason for a {@link #checkpoint} that was abandoned so that the synchronous standbys can be changed. */
    String COMMITS_BLOCKED = "commits are waiting for a synchronous standby";

    /**
     * Specifies which database system belongs to the cluster. Any other data in the data directory is left untouched.
     * May be called repeatedly, from any thread.
     */
    default void updateClusterState(ClusterState state) {}

    /** Returns the operations for eager failover, or empty if this node has no server. */
    default Optional<SuspicionSteps> suspicionSteps() {
        return Optional.empty();
    }

    /** Returns the means to probe the other nodes' servers, or empty if this implementation has none. */
    default Optional<PortProber> portProber() {
        return Optional.empty();
    }

    /** Returns the operations that avoid a clone or a rewind, or empty if this node has no server. */
    default Optional<RejoinSteps> rejoinSteps() {
        return Optional.empty();
    }

    /** Returns the means to keep this node from giving wrong data, or empty if it has no server. */
    default Optional<FitnessSteps> fitnessSteps() {
        return Optional.empty();
    }

    /** Returns the operations that detect lost WAL, or empty if this node has no server. */
    default Optional<WalSteps> walSteps() {
        return Optional.empty();
    }

    /** Returns the operations that restart a primary on its timeline, or empty if this node has no server. */
    default Optional<RestartSteps> restartSteps() {
        return Optional.empty();
    }

    /**
     * Observes the server, and returns within about a second whatever the server does. The result reflects everything that happened before
     * the call, unless it shows the server as slow.
     */
    ServerObservation observe();

    /**
     * Observes the server like {@link #observe}, but also accepts the late response to a query that was sent since the
     * last call of that method.
     */
    default ServerObservation poll() {
        return observe();
    }

    /**
     * Returns whether the server is starting and its recovery has made progress in the last few seconds. Never blocks,
     * and may be called from any thread.
     */
    default boolean isRecoveryAdvancing() {
        return false;
    }

    /**
     * Returns problems that operators should know about although no operation has failed, such as parameters that have
     * no effect. May be called from any thread.
     */
    List<String> problems();

    /** Returns the problems together with the notes and other details. May be called from any thread. */
    default Remarks remarks() {
        return Remarks.of(problems().stream().map(ProblemCode.UNKNOWN::remark).toList());
    }

    /**
     * Runs initdb with checksums in an empty directory, and raises the fence. An interrupted run leaves the directory
     * UNFINISHED.
     */
    ActionResult<Void> initialise(Duration deadline);

    /**
     * Starts the server behind the fence. It restores the fence, removes a leftover promote file and orphaned
     * placeholders, writes the managed configuration (no upstream, clients refused), starts the server, and waits until
     * all local WAL has been replayed or replay is delayed. A running server is left unchanged.
     */
    ActionResult<WalPosition> startFenced(Duration deadline);

    /** Works like {@link #startFenced(Duration)}, but closes the TCP port for a long replay while another node is the primary. */
    default ActionResult<WalPosition> startFenced(Duration deadline, BooleanSupplier isOtherPrimaryUp) {
        return startFenced(deadline);
    }

    /**
     * Restores the standing fence, whether or not the server is running. This method is idempotent, and must not run
     * concurrently with a promotion.
     */
    ActionResult<Void> restoreFence(Duration deadline);

    /**
     * Stops the WAL receiver and returns the end of the local WAL, replayed or not. It promises to receive no more WAL
     * from before the given epoch, removes the upstream, and waits until no receiver is running. The promise and the
     * removal are durable before the position is returned. A promise never moves backwards, so an older epoch leaves it
     * unchanged. Client sessions that block replay are terminated, if necessary by restarting the server. This method
     * also stops a catch-up from the archive, and is idempotent.
     */
    ActionResult<WalPosition> stopReceiver(Epoch promised, Duration deadline);

    /**
     * Points a running standby at an upstream with a reload, and admits read-only clients. The standby uses this node's
     * replication slot and an application name with the upstream's epoch. Fails if the epoch is older than the promised
     * one, or if the promise cannot be read. In the latter case, if the server already follows that upstream in this
     * epoch, or the cluster state shows that no election relies on the promise, it is replaced with one for this epoch
     * instead. This method is idempotent.
     *
     * @param upstream the holder of the current lease according to a Raft log that has caught up, so this node has
     *     never promised a later epoch
     */
    ActionResult<Void> follow(Upstream upstream, Duration deadline);

    /**
     * Promotes the server onto exactly the given timeline. It writes placeholders for missing timeline numbers, lowers
     * the fence, checks the lease again, promotes, raises the fence, and runs a checkpoint. After any failure the fence
     * is restored, and the server is stopped if it may have left recovery on another timeline. Clients stay refused,
     * and existing sessions are terminated first, if necessary by restarting the server.
     *
     * <p>Before the fence is lowered, the server shows the epoch and its commits wait for the set, as after
     * {@link #applySync}.
     *
     * @param epoch the epoch of the lease under which the server is promoted
     * @param isLeaseSafe checked immediately before the promotion; false aborts the attempt
     * @param deadline the limit for the promotion itself; replay of the remaining WAL may take as long as it makes
     *     progress
     */
    ActionResult<Promoted> promote(
            Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline);

    /**
     * Makes the commits of this epoch's primary wait for the given set, and verifies that they do. Connected standbys
     * are forced to reconnect (0.1 s), and changing from no synchronous standbys to some costs a checkpoint. Steps that
     * this object has already verified for the running server are skipped.
     *
     * <p>Fails on a server that is in recovery or belongs to another epoch. After a failure, an older set, this set, or
     * a mixture of both may be in effect. Any server other than this primary blocks commits, which
     * {@link #startFenced}, {@link #stopReceiver} and {@link #follow} ensure.
     *
     * @return a WAL position read after the verification; every commit that was acknowledged under an older set
     *     precedes it
     */
    ActionResult<Lsn> applySync(Epoch epoch, SyncSet set, Duration deadline);

    /**
     * Creates any missing roles, database and privileges that the cluster needs. This is called after the promotion of
     * the first primary, also with adopted data.
     */
    ActionResult<Void> prepareForClients(Duration deadline);

    /** Makes the server accept client connections, by changing pg_hba.conf and reloading. This method is idempotent. */
    ActionResult<Void> admitClients(Duration deadline);

    /**
     * Ensures that exactly these standbys have a physical replication slot on this server, and drops Quorate's other
     * physical slots.
     */
    ActionResult<Void> reconcileSlots(Set<NodeId> standbys, Duration deadline);

    /**
     * Reloads the server configuration, including the user's files. Fails if one of the user's lines is invalid, in
     * which case the old ones stay in effect.
     *
     * @return the parameters that are pending a restart
     */
    ActionResult<List<PendingRestart>> reload(Duration deadline);

    /**
     * Runs a checkpoint before a requested stop, so that the shutdown is short. Fails if the server would not start
     * again, for example because a configured library is missing.
     */
    ActionResult<Void> checkpoint(Duration deadline);

    /** Runs a checkpoint, and fails as soon as {@code mayContinue} returns false. */
    default ActionResult<Void> checkpoint(Duration deadline, BooleanSupplier mayContinue) {
        return checkpoint(deadline);
    }

    /**
     * Describes, for the operator, the sessions that would block a shutdown because they are in a call that PostgreSQL
     * cannot interrupt, as far as that is visible while the server runs. The list is empty if there are none.
     */
    ActionResult<List<String>> uninterruptibleSessions(Duration deadline);

    /**
     * Returns the names of the primary's permanent slots and failover slots that still have their position. Unlike
     * {@link #remarks}, this includes a slot that was created a moment ago.
     */
    default ActionResult<List<String>> protectedSlots(Duration deadline) {
        return ActionResult.done(List.of());
    }

    /** Returns why a switchover could lose unlogged rows, if it could. */
    default Optional<String> unloggedObstacle() {
        return Optional.empty();
    }

    /** Runs the checkpoint before a stop without pacing, which on a degraded disk would only prolong the delay for clients. */
    default ActionResult<Void> checkpointAtOnce(Duration deadline, BooleanSupplier isWanted) {
        return checkpoint(deadline, isWanted);
    }

    /**
     * Stops the server like {@link #stopFast}, but returns as soon as the shutdown checkpoint is written. The archiver
     * and unresponsive standbys may keep PostgreSQL running for longer, but nothing can write any more. A later
     * {@link #stopFast} stops the remaining processes.
     *
     * @return the end of the WAL; a failure names the processes that have not exited, and the server is then still
     *     shutting down
     */
    ActionResult<WalPosition> shutDown(Duration deadline);

    /** Shuts the server down, and gives up as soon as {@code mayContinue} returns false. */
    default ActionResult<WalPosition> shutDown(Duration deadline, BooleanSupplier mayContinue) {
        return shutDown(deadline);
    }

    /**
     * Performs a fast shutdown and returns the end of the WAL. Streaming standbys receive the shutdown record. If the
     * server does not stop, it is killed and the operation fails.
     */
    ActionResult<WalPosition> stopFast(Duration deadline);

    /** Performs a fast shutdown, and gives up as soon as {@code mayContinue} returns false. */
    default ActionResult<WalPosition> stopFast(Duration deadline, BooleanSupplier mayContinue) {
        return stopFast(deadline);
    }

    /**
     * Determines whether the upstream's WAL continues where this standby's ends, and why the standby does not stream.
     * It connects like the WAL receiver. An unreachable upstream is also a valid result. If the standby follows this
     * upstream and needs WAL that it has removed, a catch-up from the archive begins in the background.
     */
    ActionResult<UpstreamAnswer> queryUpstream(Upstream upstream, Duration deadline);

    /**
     * Clones the upstream into a new directory, without starting the server. The previous data directory is renamed
     * once the copy is complete, and is never deleted. A clone that cannot start leaves the server running. One that
     * fails later leaves the previous data intact, so that it can be started again.
     *
     * @param deadline how long the clone may go without progress
     * @param onStart called when nothing prevents the clone any more, before the server is stopped
     */
    ActionResult<Void> cloneFrom(Upstream upstream, Duration deadline, Runnable onStart);

    /** Returns empty if this server can only clone the primary. */
    default Optional<Rebuilder> rebuilder() {
        return Optional.empty();
    }

    /** Clones the upstream, without a callback for the start of the clone. */
    default ActionResult<Void> cloneFrom(Upstream upstream, Duration deadline) {
        return cloneFrom(upstream, deadline, () -> {});
    }

    /**
     * Turns a diverged data directory into a valid standby of the upstream. If it was not shut down cleanly, it is
     * first started behind the fence and replays all local WAL. Then follow a fast shutdown, pg_rewind, the restoration
     * of the managed settings, and a start with that upstream until the server is consistent, even if there was nothing
     * to rewind.
     *
     * <p>A rewind that cannot start leaves the server running. A failure after it has started leaves the directory
     * UNFINISHED. The rewind also fails if the promise would make {@link #follow} fail.
     * {@link RejoinSteps#resumeRewind} continues an unfinished rewind, unless the failure is
     * {@link ActionResult.Extent#FOR_DATA}.
     *
     * @param deadline how long any step may go without progress
     */
    ActionResult<Void> rewindTo(Upstream upstream, Duration deadline);

    /**
     * Immediately kills every process of this data directory and restores the fence. Returns true if no process is
     * left. Data that does not belong to the cluster is left untouched.
     */
    boolean kill(Duration deadline);
}

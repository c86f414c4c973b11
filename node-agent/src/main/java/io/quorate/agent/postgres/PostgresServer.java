package io.quorate.agent.postgres;

import io.quorate.agent.observation.Remarks;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.UpstreamAnswer;
import io.quorate.agent.postgres.ServerFigures.PendingRestart;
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
 * This node's PostgreSQL. Every start comes up in recovery behind the standing fence, without an upstream and closed to clients.
 *
 * <p>Operations block, are called one at a time from the agent's operation thread, and end within the deadline that they are given
 * (a failure says that it passed). For a start, a promotion, a checkpoint and a stop, the deadline limits only the time without progress.
 * {@link #observe} and {@link #endAtOnce} may be called from any thread, also during an operation.
 * No method throws for what can go wrong outside: it returns {@link ActionResult.Failed}.
 */
public interface PostgresServer {
    /** Part of the reason for a {@link #checkpoint} that was abandoned so that the synchronous standbys can be changed. */
    String COMMITS_BLOCKED = "commits are waiting for a synchronous standby";

    /**
     * Tells of which database system the cluster's data are: others that stand in their place are left alone. To be called as often as one likes;
     * any thread.
     */
    default void belongTo(ClusterState state) {}

    /** What eager failover needs; empty where there is no server. */
    default Optional<DoubtSteps> doubtSteps() {
        return Optional.empty();
    }

    /** Returns the steps that spare this node a clone or a rewind; empty where there is no server. */
    default Optional<RejoinSteps> rejoinSteps() {
        return Optional.empty();
    }

    /**
     * Observes the server, and returns within about a second whatever the server does. The result reflects everything that happened before
     * the call, unless it shows the server as slow.
     */
    ServerObservation observe();

    /** Observes the server like {@link #observe}, but also accepts the late answer to a query that was sent since the last call of that method. */
    default ServerObservation poll() {
        return observe();
    }

    /** Returns whether the server is starting and its recovery has made progress in the last seconds. Never blocks; any thread. */
    default boolean isRecoveryAdvancing() {
        return false;
    }

    /** What people should know and nothing has failed of, such as settings that have no effect. Any thread. */
    List<String> problems();

    /** The same with what is known besides. Any thread. */
    default Remarks remarks() {
        return Remarks.of(problems().stream().map(ProblemCode.UNKNOWN::remark).toList());
    }

    /** Runs initdb into an empty place, with checksums, and raises the fence. An interrupted run leaves it UNFINISHED. */
    ActionResult<Void> initialise(Duration deadline);

    /**
     * Restores the fence, removes a leftover promote file and orphaned placeholders, writes the managed configuration (no upstream,
     * clients refused), starts, and waits until all local WAL has been replayed, or the replay is delayed. A server that already runs is left
     * as it is.
     */
    ActionResult<WalPosition> startFenced(Duration deadline);

    /** Puts the standing fence of a server back, running or not. Idempotent; must not run beside a promotion. */
    ActionResult<Void> restoreFence(Duration deadline);

    /**
     * Promises to receive nothing from before this epoch any more, removes the upstream, waits until no receiver runs, and reads the
     * position: of what is here, replayed or not. The promise and that there is no upstream are durable before the position is told. A promise
     * never goes backwards: an older epoch leaves it as it is. Idempotent. Clients' sessions that hold the replay up are ended, if need be by
     * another start of the server.
     */
    ActionResult<WalPosition> cutReceiver(Epoch promised, Duration deadline);

    /**
     * Points a running standby at an upstream (by reload), with this node's slot and by the name of the upstream's epoch, and admits
     * clients (read-only). Fails when the epoch is older than what was promised, and when the promise cannot be read; not where the
     * server is pointed there in this epoch already: then this epoch is promised in the place of what cannot be read. Idempotent.
     *
     * @param upstream holder of the live lease in a log that has caught up: this node has never promised a later epoch
     */
    ActionResult<Void> follow(Upstream upstream, Duration deadline);

    /**
     * Promotes onto exactly this timeline: placeholders for missing numbers, the fence lowered, the lease asked once more, promote,
     * the fence raised, checkpoint. On any failure the fence stands again and the server is stopped if it may have left recovery on
     * another timeline. Clients stay refused, and the sessions of those that were in have ended: where they do not, the server is started
     * again before.
     *
     * <p>Before the fence is lowered the server shows the epoch, and its commits wait for the set, as after {@link #applySync}.
     *
     * @param epoch of the lease under which it is promoted
     * @param isLeaseSafe asked immediately before the call; false ends the attempt
     * @param deadline for the promotion itself: WAL that is still to be replayed before it has as long as that moves on
     */
    ActionResult<Promoted> promote(
            Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline);

    /**
     * Makes the commits of this epoch's primary wait for the set, and proves that they do: standbys that were connected are made to
     * connect again (0.1 s), and a first wait after none costs a checkpoint. What this object has proven of the running server is not
     * done again. Fails on a server in recovery or of another epoch; after a failure an older set, or this one, or in part both are in
     * force. Every other server blocks: {@link #startFenced}, {@link #cutReceiver} and {@link #follow} see to it.
     *
     * @return an end of the WAL read after the proof: whatever was acknowledged under an older set lies before it
     */
    ActionResult<Lsn> applySync(Epoch epoch, SyncSet set, Duration deadline);

    /** After a promotion: roles, database and rights that the cluster needs, if they are missing (first primary, adopted data). */
    ActionResult<Void> prepareForClients(Duration deadline);

    /** Lets clients in (pg_hba, reload). Idempotent. */
    ActionResult<Void> admitClients(Duration deadline);

    /** Makes sure that exactly these standbys have a physical slot here; drops Quorate's other physical slots. */
    ActionResult<Void> keepSlots(Set<NodeId> standbys, Duration deadline);

    /**
     * Has the server read its configuration again, the user's files included. A line of the user's that cannot be read fails it: the old ones
     * stay in force then.
     *
     * @return what waits for a restart
     */
    ActionResult<List<PendingRestart>> reload(Duration deadline);

    /**
     * Before a stop that somebody has asked for: writes out dirty pages, so that it is short. Fails where the server would not start again,
     * as without a library that its settings name.
     */
    ActionResult<Void> checkpoint(Duration deadline);

    /** Does the same, but also fails as soon as {@code mayContinue} returns false. */
    default ActionResult<Void> checkpoint(Duration deadline, BooleanSupplier mayContinue) {
        return checkpoint(deadline);
    }

    /**
     * Sessions for whose end a stop would wait in vain, as far as that shows while the server runs: each in a call that PostgreSQL cannot
     * interrupt. For people; empty when there are none.
     */
    ActionResult<List<String>> unendingSessions(Duration deadline);

    /**
     * As {@link #stopFast}, and returns as soon as the data are shut down: what archives them, and standbys that do not answer, may keep
     * PostgreSQL for longer, and nothing can write any more. {@link #stopFast} ends that.
     *
     * @return where the WAL ends; a failure names who has not left, and the server is on its way down
     */
    ActionResult<WalPosition> shutDown(Duration deadline);

    /** Does the same, but also gives up as soon as {@code mayContinue} returns false. */
    default ActionResult<WalPosition> shutDown(Duration deadline, BooleanSupplier mayContinue) {
        return shutDown(deadline);
    }

    /**
     * Fast stop; standbys that stream receive the shutdown record. Returns where the WAL ends. A server that does not stop is ended, and it
     * fails.
     */
    ActionResult<WalPosition> stopFast(Duration deadline);

    /** Does the same, but also gives up as soon as {@code mayContinue} returns false. */
    default ActionResult<WalPosition> stopFast(Duration deadline, BooleanSupplier mayContinue) {
        return stopFast(deadline);
    }

    /**
     * Whether the upstream's WAL goes on where that of this standby ends, and why it does not stream. Asks as the standby's receiver does, and
     * changes nothing. That the upstream cannot be asked is an answer, too.
     */
    ActionResult<UpstreamAnswer> askUpstream(Upstream upstream, Duration deadline);

    /**
     * Clones into a fresh directory; what stood there is moved aside when the copy is whole, and never deleted. Does not start it. A clone that
     * cannot begin leaves the server running; one that fails later leaves the data as they were, to be started again.
     *
     * @param deadline how long the clone may go without progress
     * @param begins is called when nothing speaks against it any more, before the server is stopped
     */
    ActionResult<Void> cloneFrom(Upstream upstream, Duration deadline, Runnable begins);

    /** The same for who needs not know when it begins. */
    default ActionResult<Void> cloneFrom(Upstream upstream, Duration deadline) {
        return cloneFrom(upstream, deadline, () -> {});
    }

    /**
     * Makes a diverged directory a fit standby of the upstream: fenced start and full local replay if it was not shut down cleanly,
     * fast stop, pg_rewind, managed settings restored, and started with that upstream until it is consistent, also where there was
     * nothing to take back. One that cannot begin leaves the server running. A failure after the rewind has begun leaves UNFINISHED. Fails
     * where {@link #follow} would for the promise. {@link RejoinSteps#resumeRewind} continues an unfinished rewind, unless the failure is
     * {@link ActionResult.Extent#FOR_DATA}.
     *
     * @param deadline how long any step may go without progress
     */
    ActionResult<Void> rewindTo(Upstream upstream, Duration deadline);

    /** Ends every process of this data directory at once and restores the fence; true when none is left. Data of others are left alone. */
    boolean endAtOnce(Duration deadline);
}

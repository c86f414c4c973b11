package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.NodeMemory;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Decides whether the local server should be polled frequently because a change is expected. Confined to the loop
 * thread.
 */
final class PollingRate {
    /**
     * How long to poll frequently while clients wait to be admitted. Available standbys confirm within a second or two,
     * but absent ones may take days.
     */
    static final Duration MAX_FOR_ADMISSION = Duration.ofSeconds(5);

    /**
     * How long to poll frequently before this node's promise. A node that has not promised by then may be unable to,
     * and the lease may stay unassigned for days.
     */
    static final Duration MAX_FOR_PROMISE = Duration.ofSeconds(5);

    /**
     * How long to poll frequently for processes without a postmaster to exit. While the cluster is paused, they are not
     * killed.
     */
    static final Duration MAX_FOR_EXIT = Duration.ofSeconds(1);

    private final NodeId self;
    private final Stopwatch awaitsAdmission;
    private final Stopwatch awaitsPromise;

    PollingRate(NodeId self, LongSupplier nanoTime) {
        this.self = self;
        awaitsAdmission = new Stopwatch(nanoTime);
        awaitsPromise = new Stopwatch(nanoTime);
    }

    /**
     * Returns true if the server should be polled frequently now. Must be called in every loop iteration.
     *
     * @param server the latest observation of the server; empty before the first one
     */
    boolean needsFastPolling(ClusterState state, Optional<ServerObservation> server, NodeMemory memory) {
        awaitsAdmission.track(server.filter(observation -> awaitsAdmission(state, observation))
                .isPresent());
        boolean isAdmissionNear =
                awaitsAdmission.isRunning() && awaitsAdmission.elapsed().compareTo(MAX_FOR_ADMISSION) < 0;
        boolean isExitNear = memory.orphaned()
                .filter(time -> time.compareTo(MAX_FOR_EXIT) < 0)
                .isPresent();
        awaitsPromise.track(state.lease().isEmpty()
                && !state.isFollowing()
                && memory.promise().isEmpty());
        boolean isPromiseAwaited =
                awaitsPromise.isRunning() && awaitsPromise.elapsed().compareTo(MAX_FOR_PROMISE) < 0;
        // A stopped server need not be polled, because the start operation reports when it is done. Every operation
        // ends with an observation.
        boolean isUp =
                server.filter(seen -> seen.process() != ServerProcess.DOWN).isPresent();
        return isUp
                && memory.operation().isEmpty()
                && (isExitNear || isPromiseAwaited || isAdmissionNear || ReportUrgency.isPositionAwaited(state, self));
    }

    /** Returns true if this node has just been promoted and clients are waiting for its standbys to confirm. */
    private boolean awaitsAdmission(ClusterState state, ServerObservation observation) {
        boolean isOwn =
                state.primary().filter(primary -> primary.holder().equals(self)).isPresent();
        return isOwn && observation.process() != ServerProcess.DOWN && !observation.admitsClients();
    }
}

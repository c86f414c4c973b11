package io.quorate.agent.loop;

import io.quorate.agent.observation.NodeMemory;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Whether a change of the own server is awaited that is worth many looks. Owned by the loop thread. */
final class PollingRate {
    /** Standbys that are there confirm within a second or two; for those that are not, it may be days. */
    static final Duration LONGEST_FOR_ADMISSION = Duration.ofSeconds(5);

    /** A node that has not promised by then may be unable to, and a vacancy may last for days. */
    static final Duration LONGEST_FOR_PROMISE = Duration.ofSeconds(5);

    /** Of processes without a postmaster. In a pause nobody ends them. */
    static final Duration LONGEST_FOR_END = Duration.ofSeconds(1);

    private final NodeId self;
    private final Stopwatch awaitsAdmission;
    private final Stopwatch awaitsPromise;

    PollingRate(NodeId self, LongSupplier nanoTime) {
        this.self = self;
        awaitsAdmission = new Stopwatch(nanoTime);
        awaitsPromise = new Stopwatch(nanoTime);
    }

    /**
     * Asked in every turn.
     *
     * @param server as it was seen last; empty before the first look
     */
    boolean isDue(ClusterState state, Optional<ServerObservation> server, NodeMemory memory) {
        awaitsAdmission.track(
                server.filter(seen -> awaitsAdmission(state, seen)).isPresent());
        boolean isAdmissionNear =
                awaitsAdmission.isRunning() && awaitsAdmission.elapsed().compareTo(LONGEST_FOR_ADMISSION) < 0;
        boolean isEndNear = memory.orphaned()
                .filter(time -> time.compareTo(LONGEST_FOR_END) < 0)
                .isPresent();
        awaitsPromise.track(state.lease().isEmpty() && memory.cut().isEmpty());
        boolean isPromiseAwaited =
                awaitsPromise.isRunning() && awaitsPromise.elapsed().compareTo(LONGEST_FOR_PROMISE) < 0;
        boolean isTarget =
                state.switchover().filter(asked -> asked.to().equals(self)).isPresent();
        // Nothing is to be seen of a server that is down: its start tells its end. Every operation ends with a look.
        boolean isUp =
                server.filter(seen -> seen.process() != ServerProcess.DOWN).isPresent();
        return isUp
                && memory.operation().isEmpty()
                && (isEndNear
                        || isPromiseAwaited
                        || isAdmissionNear
                        || (isTarget && state.lease().isPresent()));
    }

    /** Clients wait for the standbys of a server that has just been promoted. */
    private boolean awaitsAdmission(ClusterState state, ServerObservation seen) {
        boolean isOwn =
                state.primary().filter(primary -> primary.holder().equals(self)).isPresent();
        return isOwn && seen.process() != ServerProcess.DOWN && !seen.admitsClients();
    }
}

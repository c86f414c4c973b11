package io.quorate.agent.core.loop;

import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.fencing.LeaseClock;
import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.loop.eager.SuspicionMonitor;
import io.quorate.agent.core.observation.AdoptionObstacle;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The dependencies of the control loop. The composition root creates them, and tests supply fakes.
 *
 * @param margin computes the lease margin, and whether the node may become the primary with it
 * @param adoptionObstacle supplies the current reason why this node's existing data must not be used to bootstrap a
 *     cluster
 * @param bootstrapCommand the command to propose if this node becomes the Raft leader before the cluster has been created
 * @param nanoTime the monotonic clock of this process
 * @param runningTime the same clock without the stalls of this process, for the time limits of servers
 * @param exit called with the reason when the agent must exit, after the server has been killed
 */
public record NodeParts(
        NodeId self,
        boolean isWitness,
        String agentIncarnation,
        String agentVersion,
        ClusterCommand bootstrapCommand,
        ClusterLog log,
        Proposals proposals,
        PostgresServer server,
        ServerProcesses processes,
        LeaseClock clock,
        LeaseGuard guard,
        LeaseMargin margin,
        CrashPolicy crashPolicy,
        Supplier<Optional<AdoptionObstacle>> adoptionObstacle,
        StatusSink statuses,
        Journal journal,
        LongSupplier nanoTime,
        LongSupplier runningTime,
        LoopThreads threads,
        Consumer<String> exit) {

    /** Returns a copy with a different guard. */
    NodeParts with(LeaseGuard otherGuard) {
        return new NodeParts(
                self,
                isWitness,
                agentIncarnation,
                agentVersion,
                bootstrapCommand,
                log,
                proposals,
                server,
                processes,
                clock,
                otherGuard,
                margin,
                crashPolicy,
                adoptionObstacle,
                statuses,
                journal,
                nanoTime,
                runningTime,
                threads,
                exit);
    }

    /**
     * Creates the failure detector.
     *
     * @param loop submits tasks to the loop thread
     */
    SuspicionMonitor newSuspicionMonitor(Executor loop) {
        return new SuspicionMonitor(
                self, server.suspicionSteps(), statuses::others, threads.single("primary-probe"), loop, nanoTime);
    }
}

package io.quorate.agent.loop;

import io.quorate.agent.events.Journal;
import io.quorate.agent.fencing.LeaseClock;
import io.quorate.agent.fencing.LeaseGuard;
import io.quorate.agent.fencing.LeaseMargin;
import io.quorate.agent.loop.eager.DoubtWatch;
import io.quorate.agent.observation.CrashPolicy;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.PostgresServer;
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
 * What the loop works with; made by the composition root, or of fakes by a test.
 *
 * @param margin what it keeps of its lease, and whether it may become primary with that
 * @param adoptionObstacle why the data that this node brings must not found a cluster, as things stand
 * @param founding what to propose when this node leads a group whose cluster is not founded yet
 * @param nanoTime monotonic time of this process
 * @param exit called when the agent must leave: the reason; the server has been ended
 */
public record NodeParts(
        NodeId self,
        boolean isWitness,
        String agentIncarnation,
        String agentVersion,
        ClusterCommand founding,
        ClusterLog log,
        Proposals proposals,
        PostgresServer server,
        ServerProcesses processes,
        LeaseClock clock,
        LeaseGuard guard,
        LeaseMargin margin,
        CrashPolicy crashPolicy,
        Supplier<Optional<String>> adoptionObstacle,
        StatusSink statuses,
        Journal journal,
        LongSupplier nanoTime,
        LoopThreads threads,
        Consumer<String> exit) {

    /** The same with another hand on the guard. */
    NodeParts with(LeaseGuard hand) {
        return new NodeParts(
                self,
                isWitness,
                agentIncarnation,
                agentVersion,
                founding,
                log,
                proposals,
                server,
                processes,
                clock,
                hand,
                margin,
                crashPolicy,
                adoptionObstacle,
                statuses,
                journal,
                nanoTime,
                threads,
                exit);
    }

    /** @param loop takes work to the loop thread */
    DoubtWatch doubtWatch(Executor loop) {
        return new DoubtWatch(
                self, server.doubtSteps(), statuses::others, threads.single("primary-probe"), loop, nanoTime);
    }
}

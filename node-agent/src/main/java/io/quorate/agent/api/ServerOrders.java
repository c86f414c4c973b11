package io.quorate.agent.api;

import io.quorate.agent.observation.ServerRequest;
import io.quorate.agent.operations.OperationHandle;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.ServerStatistics.PendingRestart;
import io.quorate.common.CloneOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Passes an operator's request for this node's PostgreSQL to the control loop. */
@FunctionalInterface
public interface ServerOrders {
    /** Submits the request without blocking, and returns a future that completes when its operation has ended. */
    CompletableFuture<ActionResult<List<PendingRestart>>> submit(
            ServerRequest order, CloneOptions options, OperationHandle entry);
}

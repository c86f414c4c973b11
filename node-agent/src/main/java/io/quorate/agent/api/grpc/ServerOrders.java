package io.quorate.agent.api.grpc;

import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.operations.OperationHandle;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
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

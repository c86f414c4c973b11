package io.quorate.agent.network.rpc;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.quorate.agent.core.observation.ClusterView;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Repeats a refused dry run while this node lacks the status of another. A node judges a request for its server by its
 * own view, and after a network partition it may reach the coordinator, which reports a healthy cluster, a moment
 * before it hears from the other nodes.
 */
public final class DryRunRetry {
    private static final Duration INTERVAL = Duration.ofMillis(200);
    private static final int RETRIES = 15;

    private final ClusterViews views;

    public DryRunRetry(ClusterViews views) {
        this.views = views;
    }

    /** Runs the call without blocking. A real request is not repeated, because each refusal is an event. */
    public <T> CompletableFuture<T> call(boolean isDryRun, Supplier<CompletableFuture<T>> call) {
        return attempt(call, isDryRun ? RETRIES : 0);
    }

    private <T> CompletableFuture<T> attempt(Supplier<CompletableFuture<T>> call, int retries) {
        ClusterView view = views.now();
        try {
            return call.get();
        } catch (StatusRuntimeException e) {
            if (retries == 0 || Refusals.reason(e).isEmpty() || isComplete(view)) {
                throw e;
            }
            Executor later = Context.currentContextExecutor(
                    CompletableFuture.delayedExecutor(INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
            return CompletableFuture.completedFuture(retries - 1).thenComposeAsync(left -> attempt(call, left), later);
        }
    }

    private static boolean isComplete(ClusterView view) {
        return view.primary().isPresent()
                && view.state().members().keySet().stream().allMatch(view::isReachable);
    }
}

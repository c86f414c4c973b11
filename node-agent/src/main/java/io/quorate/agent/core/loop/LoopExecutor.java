package io.quorate.agent.core.loop;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Submits a task to the loop thread and wakes it. May be called from any thread, and never blocks. */
@FunctionalInterface
interface LoopExecutor {
    void post(Runnable change);

    /**
     * Passes the result of the future to {@code onLoop} on the loop thread. The future must never complete
     * exceptionally.
     */
    default <T> void onCompletion(CompletableFuture<T> future, Consumer<T> onLoop) {
        var _ = future.thenAccept(value -> post(() -> onLoop.accept(value)));
    }
}

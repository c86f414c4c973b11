package io.quorate.agent.feature.settings;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.consensus.model.PostgresSettings;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Tests the backup repository of proposed settings on its own thread, because a slow repository must not delay other
 * changes of the settings. A new test replaces a running one, which may be waiting for a mistyped address. Thread-safe.
 */
final class RepositoryTrial implements AutoCloseable {
    private Optional<Thread> running = Optional.empty();

    /** Starts the test. The future completes with the problems that it has found. */
    synchronized CompletableFuture<List<String>> start(NodeSettings node, PostgresSettings proposed) {
        close();
        CompletableFuture<List<String>> problems = new CompletableFuture<>();
        Thread thread = DaemonThreads.create("repository-trial", () -> {
            try {
                problems.complete(node.repositoryProblems(proposed));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                problems.complete(
                        List.of(
                                "the test of the backup repository was interrupted by a later change of the repository, or by a stop of the agent"));
            } catch (RuntimeException e) {
                problems.completeExceptionally(e);
            }
        });
        running = Optional.of(thread);
        thread.start();
        return problems;
    }

    @Override
    public synchronized void close() {
        running.ifPresent(Thread::interrupt);
    }
}

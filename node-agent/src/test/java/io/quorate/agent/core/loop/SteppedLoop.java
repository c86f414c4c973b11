package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** An {@link AgentLoop} without threads, which runs one iteration per call. */
public final class SteppedLoop {
    private final AgentLoop loop;
    private Optional<Long> postmaster = Optional.empty();

    public SteppedLoop(NodeParts parts) {
        this.loop = new AgentLoop(parts);
    }

    public void begin() {
        loop.begin();
    }

    /** Runs one iteration, and returns false if the loop has terminated. */
    public boolean step() {
        return loop.step();
    }

    public boolean isDueSoon() {
        return loop.isDueSoon();
    }

    /** Runs an iteration unless the real loop would sleep through the next tick. */
    public void tick() {
        if (loop.isDueSoon()) {
            loop.step();
        }
    }

    /** Prepares for an agent restart. The future completes when the lease has been extended. */
    public CompletableFuture<Void> extendLeaseForRestart() {
        return loop.extendLeaseForRestart();
    }

    public CompletableFuture<ActionResult<List<PendingRestart>>> submit(ServerRequest request) {
        return loop.submit(request);
    }

    public boolean isPollDue(Duration sinceLast) {
        return loop.watch().isDue(sinceLast, postmaster);
    }

    /** Polls the server now, and returns a task that delivers the observation to the loop. */
    public Runnable poll() {
        ServerWatch.PendingObservation poll = loop.watch().poll();
        postmaster = poll.observation().postmaster();
        return poll::deliver;
    }
}

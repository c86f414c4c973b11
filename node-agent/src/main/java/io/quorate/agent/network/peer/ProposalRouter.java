package io.quorate.agent.network.peer;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes a proposal to the Raft leader, either through this node's Raft log or through the leader's agent. This class
 * is thread-safe and never blocks the caller.
 *
 * <p>A proposal is retried with the next leader only while it is certain that nothing has been submitted. Once it may
 * have been submitted, the outcome is the leader's response or {@link ProposalOutcome.Unknown}, which the caller must
 * handle.
 */
public final class ProposalRouter implements Proposals, AutoCloseable {
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);
    private static final int MAX_WAITING = 256;
    private static final Logger LOG = LoggerFactory.getLogger(ProposalRouter.class);

    private final NodeId self;
    private final ClusterLog log;
    private final LeaderCalls leaderCalls;
    private final ScheduledExecutorService thread;
    private List<Attempt> waiting = new ArrayList<>();
    private boolean isRetryDue;

    public ProposalRouter(NodeId self, ClusterLog log, PeerChannels channels, GroupWatch group) {
        this.self = self;
        this.log = log;
        this.leaderCalls = new LeaderCalls(self, channels, group);
        this.thread = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("proposal-router"));
        log.subscribe(change -> run(this::tryWaiting));
    }

    /**
     * Proposes a command to the current leader. The future never completes exceptionally.
     *
     * <p>The result is {@link ProposalOutcome.NotLeader} if no leader was reached by the deadline, in which case
     * nothing was submitted. It is {@link ProposalOutcome.Unknown} if the command was submitted and then the response
     * was lost or the deadline passed.
     */
    @Override
    public CompletableFuture<ProposalOutcome> propose(ClusterCommand command, Duration deadline) {
        Attempt attempt = new Attempt(command, System.nanoTime() + deadline.toNanos(), new CompletableFuture<>());
        if (!run(() -> tryOnce(attempt))) {
            attempt.result.complete(new ProposalOutcome.NotLeader(Optional.empty()));
        }
        return attempt.result;
    }

    /** Stops routing. Proposals that are waiting for a leader complete as not submitted. This method is idempotent. */
    @Override
    public void close() {
        run(() -> {
            waiting.forEach(this::giveUp);
            waiting.clear();
            thread.shutdown();
        });
    }

    private void tryOnce(Attempt attempt) {
        if (thread.isShutdown() || attempt.remaining().isZero()) {
            giveUp(attempt);
            return;
        }
        try {
            CompletableFuture<ProposalOutcome> _ = submit(attempt, log.leadership())
                    .whenComplete((outcome, failure) -> settle(attempt, outcome, failure));
        } catch (RuntimeException e) {
            settle(attempt, null, e);
        }
    }

    private CompletableFuture<ProposalOutcome> submit(Attempt attempt, Leadership leadership) {
        boolean isOwn = leadership.isSelfReady()
                || leadership.leader().filter(self::equals).isPresent();
        if (isOwn) {
            return log.propose(attempt.command, attempt.remaining());
        }
        return leadership
                .leader()
                .map(leader -> leaderCalls.propose(leader, attempt.command, attempt.remaining()))
                .orElseGet(() -> CompletableFuture.completedFuture(new ProposalOutcome.NotLeader(Optional.empty())));
    }

    private void settle(Attempt attempt, @Nullable ProposalOutcome outcome, @Nullable Throwable failure) {
        if (outcome == null) {
            LOG.atError()
                    .setCause(failure)
                    .addKeyValue("command", attempt.command.getClass().getSimpleName())
                    .log("a Raft proposal failed unexpectedly; its outcome is unknown");
            attempt.result.complete(new ProposalOutcome.Unknown("internal error"));
        } else if (outcome instanceof ProposalOutcome.NotLeader) {
            if (!run(() -> await(attempt))) {
                giveUp(attempt);
            }
        } else {
            attempt.result.complete(outcome);
        }
    }

    private void await(Attempt attempt) {
        if (waiting.size() >= MAX_WAITING || thread.isShutdown()) {
            giveUp(attempt);
            return;
        }
        waiting.add(attempt);
        if (!isRetryDue) {
            isRetryDue = true;
            ScheduledFuture<?> _ = thread.schedule(this::retry, RETRY_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void retry() {
        isRetryDue = false;
        tryWaiting();
    }

    private void tryWaiting() {
        List<Attempt> again = waiting;
        waiting = new ArrayList<>();
        again.forEach(this::tryOnce);
    }

    private void giveUp(Attempt attempt) {
        attempt.result.complete(new ProposalOutcome.NotLeader(log.leadership().leader()));
    }

    private boolean run(Runnable task) {
        try {
            thread.execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            LOG.atTrace().setCause(e).log("the proposal router is closed and accepts no more proposals");
            return false;
        }
    }

    private record Attempt(ClusterCommand command, long deadlineNanos, CompletableFuture<ProposalOutcome> result) {
        Duration remaining() {
            return Duration.ofNanos(Math.max(0, deadlineNanos - System.nanoTime()));
        }
    }
}

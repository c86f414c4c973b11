package io.quorate.agent.core.loop;

import io.quorate.consensus.command.ClusterCommand.Observe;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * Determines when this node's Raft log has caught up after a start, which is when a command that it proposed through
 * the leader has been applied locally. Until then the local state may be stale, and may wrongly show that no node holds
 * the lease. Confined to the loop thread.
 */
final class CatchUp {
    private static final Duration DEADLINE = Duration.ofSeconds(2);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

    private final ClusterLog log;
    private final Proposals proposals;
    private final LoopExecutor wake;
    private final Stopwatch sinceTry;
    private OptionalLong targetIndex = OptionalLong.empty();
    private boolean isProposing;
    private boolean isDone;

    CatchUp(ClusterLog log, Proposals proposals, LoopExecutor wake, LongSupplier nanoTime) {
        this.log = log;
        this.proposals = proposals;
        this.wake = wake;
        this.sinceTry = new Stopwatch(nanoTime);
    }

    boolean isDone() {
        return isDone;
    }

    void update(AppliedState applied) {
        if (isDone) {
            return;
        }
        if (targetIndex.isPresent()) {
            isDone = applied.index() >= targetIndex.getAsLong();
            return;
        }
        boolean isTooSoon = sinceTry.isRunning() && sinceTry.elapsed().compareTo(RETRY_INTERVAL) < 0;
        if (isProposing || isTooSoon || log.leadership().leader().isEmpty()) {
            return;
        }
        isProposing = true;
        sinceTry.restart();
        wake.onCompletion(proposals.propose(new Observe(), DEADLINE), this::onOutcome);
    }

    private void onOutcome(ProposalOutcome outcome) {
        isProposing = false;
        if (outcome instanceof ProposalOutcome.Applied applied) {
            targetIndex = OptionalLong.of(applied.index());
        }
    }
}

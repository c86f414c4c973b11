package io.quorate.agent.network.rpc;

import io.quorate.agent.core.decision.operator.AnswerSource;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Provides views of the cluster as this node knows it. This class is thread-safe. */
public final class ClusterViews {
    private static final int MISSED_REPORTS = 3;
    private static final Duration MIN_REACHABLE_WITHIN = Duration.ofSeconds(2);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final LongSupplier nanoTime;
    private final Duration reachableWithin;
    private volatile Optional<Pending> pending = Optional.empty();

    public ClusterViews(
            NodeId self, ClusterLog log, StatusBoard board, Duration statusInterval, LongSupplier nanoTime) {
        this.self = self;
        this.log = log;
        this.board = board;
        this.nanoTime = nanoTime;
        Duration missed = statusInterval.multipliedBy(MISSED_REPORTS);
        this.reachableWithin = missed.compareTo(MIN_REACHABLE_WITHIN) > 0 ? missed : MIN_REACHABLE_WITHIN;
        log.subscribe(this::notePending);
        notePending(log.applied());
    }

    public ClusterView now() {
        return new ClusterView(log.applied().state(), board.all(), reachableWithin);
    }

    public AnswerSource answerSource(boolean isConfirmed) {
        Optional<Duration> pendingFor =
                pending.map(seen -> Duration.ofNanos(Math.max(0, nanoTime.getAsLong() - seen.since)));
        Leadership seen = log.leadership();
        return new AnswerSource(self, seen.leader(), seen.term(), seen.isSelfReady(), isConfirmed, pendingFor);
    }

    /**
     * Records when this node first saw the pending switchover, because the replicated state does not contain its start
     * time.
     */
    private synchronized void notePending(AppliedState applied) {
        Optional<Long> id = applied.state().switchover().map(Switchover::id);
        if (!pending.map(Pending::id).equals(id)) {
            long now = nanoTime.getAsLong();
            pending = id.map(number -> new Pending(number, now));
        }
    }

    private record Pending(long id, long since) {}
}

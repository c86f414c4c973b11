package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.LostWal;
import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Derives the flush record from the observations of the server. Confined to the loop thread. */
final class FlushTracker {
    /** The record that was last taken from a history file, so that the loop reads that file only once. */
    private Optional<FlushedWal> atFork = Optional.empty();

    /**
     * Returns the record that replaces the known one, if any. On an unreported timeline, that is the position at which
     * this node left the last reported one. The last observed position may be earlier, or inside a discarded record.
     */
    Optional<FlushedWal> next(
            ClusterState state,
            ServerObservation seen,
            Optional<FlushedWal> known,
            Function<Timeline, List<WalPosition>> forksOf) {
        if (!LostWal.isOnUnreportedTimeline(state, seen, known)) {
            atFork = Optional.empty();
            return FlushedWal.advance(known, seen);
        }
        if (known.equals(atFork)) {
            return Optional.empty();
        }
        FlushedWal before = known.orElseThrow();
        Timeline recorded = before.position().timeline();
        WalPosition end = seen.position().orElseThrow();
        WalHistory history = state.walHistory();
        atFork = forksOf.apply(end.timeline()).stream()
                .filter(fork -> fork.timeline().equals(recorded)
                        || history.promotionTo(fork.timeline()).isPresent())
                .reduce((earlier, later) -> later)
                .filter(fork -> !fork.lsn().isAfter(end.lsn()))
                .map(fork -> new FlushedWal(
                        before.incarnation(),
                        before.systemIdentifier(),
                        fork,
                        before.isOwnTimeline() && fork.timeline().equals(recorded),
                        before.acknowledged()));
        return atFork;
    }
}

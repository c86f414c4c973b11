package io.quorate.agent.postgres.rewind;

import io.quorate.agent.postgres.wal.Divergence;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/** Finds the position at which the source's history leaves this node's WAL. */
public final class Fork {
    private Fork() {}

    /**
     * Also finds a fork exactly at {@code end}, because the recorded end of a primary's WAL is the start of its last record.
     *
     * @return nothing if this node's WAL ends before the fork, or is on the source's current timeline
     */
    public static Optional<WalPosition> between(TimelineHistory ours, WalPosition end, TimelineHistory theirs) {
        WalPosition pastEnd = new WalPosition(end.timeline(), new Lsn(end.lsn().value() + 1));
        return Divergence.between(ours, pastEnd, theirs, pastEnd.lsn()).map(Divergence::fork);
    }
}

package io.quorate.agent.core.observation;

import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/**
 * The furthest WAL position that a node has observed as flushed in its own data directory. It applies to one
 * incarnation and one database system, because within those the WAL only grows.
 *
 * @param isOwnTimeline whether this data directory was the primary on the timeline of the position
 * @param acknowledged the latest acknowledged position that this data directory contains
 */
public record FlushedWal(
        Incarnation incarnation,
        long systemIdentifier,
        WalPosition position,
        boolean isOwnTimeline,
        Optional<AcknowledgedWal> acknowledged) {
    public FlushedWal(Incarnation incarnation, long systemIdentifier, WalPosition position, boolean isOwnTimeline) {
        this(incarnation, systemIdentifier, position, isOwnTimeline, Optional.empty());
    }

    /** Returns the record that replaces the known one, or empty if the observation shows nothing further. */
    public static Optional<FlushedWal> advance(Optional<FlushedWal> known, ServerObservation seen) {
        boolean isPrimary = seen.process() == ServerProcess.PRIMARY;
        boolean hasResponded = isPrimary || seen.process() == ServerProcess.IN_RECOVERY;
        if (!hasResponded
                || seen.incarnation().isEmpty()
                || seen.systemIdentifier().isEmpty()
                || seen.position().isEmpty()) {
            return Optional.empty();
        }
        WalPosition position = seen.position().get();
        Optional<FlushedWal> before = known.filter(flushed -> flushed.appliesTo(seen));
        if (before.filter(flushed -> flushed.position.reaches(position)).isPresent()) {
            return Optional.empty();
        }
        boolean isOwn = isPrimary || before.flatMap(FlushedWal::ownTimeline).equals(Optional.of(position.timeline()));
        return Optional.of(new FlushedWal(
                seen.incarnation().get(),
                seen.systemIdentifier().get(),
                position,
                isOwn,
                before.flatMap(FlushedWal::acknowledged)));
    }

    public boolean appliesTo(ServerObservation seen) {
        return seen.incarnation().equals(Optional.of(incarnation))
                && seen.systemIdentifier().equals(Optional.of(systemIdentifier));
    }

    public Optional<Timeline> ownTimeline() {
        return isOwnTimeline ? Optional.of(position.timeline()) : Optional.empty();
    }

    public FlushedWal withAcknowledged(AcknowledgedWal next) {
        return new FlushedWal(incarnation, systemIdentifier, position, isOwnTimeline, Optional.of(next));
    }
}

package io.quorate.consensus.model;

import java.time.Duration;
import java.util.Optional;

/**
 * The right to be primary. A lease contains durations and counters but no timestamps, because only the holder's own
 * clock can determine whether the lease is still valid.
 *
 * @param renewals the number of applied renewals; a lease with 0 renewals has been granted but cannot be used yet
 * @param reason the rule or operator that caused the grant
 * @param position the end of the holder's WAL when it sent its last applied renewal; empty before its first promotion
 * @param possibleLossBytes the amount of WAL that the previous holder is known to have written and that this holder
 *     lacks
 * @param predecessor how the previous lease ended. If this lease ends before its holder is promoted, a successor is
 *     still compared with the WAL that the previous holder wrote.
 * @param incarnation the incarnation of the holder's data directory when it was elected; empty for the first primary
 * @param completeness empty if the grant does not prove that the holder has every acknowledged write
 * @param isSuspected true if the holder is suspected of having failed and an election is in progress; the next renewal
 *     clears this flag
 */
public record Lease(
        NodeId holder,
        Epoch epoch,
        Duration duration,
        long renewals,
        String reason,
        Optional<WalPosition> position,
        long possibleLossBytes,
        Optional<Vacancy> predecessor,
        Optional<Incarnation> incarnation,
        Optional<Completeness> completeness,
        boolean isSuspected,
        ReasonFields fields) {
    /** Creates a record that has only a sentence, as earlier formats do. */
    public Lease(
            NodeId holder,
            Epoch epoch,
            Duration duration,
            long renewals,
            String reason,
            Optional<WalPosition> position,
            long possibleLossBytes,
            Optional<Vacancy> predecessor,
            Optional<Incarnation> incarnation,
            Optional<Completeness> completeness,
            boolean isSuspected) {
        this(
                holder,
                epoch,
                duration,
                renewals,
                reason,
                position,
                possibleLossBytes,
                predecessor,
                incarnation,
                completeness,
                isSuspected,
                StoredSentences.ofGrant(Optional.empty(), reason));
    }

    /** Creates a lease without a predecessor. */
    public Lease(
            NodeId holder,
            Epoch epoch,
            Duration duration,
            long renewals,
            String reason,
            Optional<WalPosition> position,
            long possibleLossBytes) {
        this(
                holder,
                epoch,
                duration,
                renewals,
                reason,
                position,
                possibleLossBytes,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false);
    }

    public boolean isRenewed() {
        return renewals > 0;
    }

    public boolean isHeldBy(NodeId node, Epoch inEpoch) {
        return holder.equals(node) && epoch.equals(inEpoch);
    }

    public Lease renewed(Optional<WalPosition> at, Duration newDuration) {
        return new Lease(
                holder,
                epoch,
                newDuration,
                renewals + 1,
                reason,
                at.or(() -> position),
                possibleLossBytes,
                predecessor,
                incarnation,
                completeness,
                false,
                fields);
    }

    public Lease suspected() {
        return new Lease(
                holder,
                epoch,
                duration,
                renewals,
                reason,
                position,
                possibleLossBytes,
                predecessor,
                incarnation,
                completeness,
                true,
                fields);
    }

    /**
     * Returns a copy of this lease without WAL positions. This is used when the data starts a new WAL history, in which
     * the old positions are meaningless.
     */
    public Lease withoutPositions() {
        return new Lease(
                holder,
                epoch,
                duration,
                renewals,
                reason,
                Optional.empty(),
                possibleLossBytes,
                Optional.empty(),
                incarnation,
                Optional.empty(),
                isSuspected,
                fields);
    }

    /** Returns a copy of this lease with the given WAL position, unless the lease already has a position. */
    public Lease withFirstPosition(WalPosition first) {
        Optional<WalPosition> at = position.or(() -> Optional.of(first));
        return new Lease(
                holder,
                epoch,
                duration,
                renewals,
                reason,
                at,
                possibleLossBytes,
                predecessor,
                incarnation,
                completeness,
                isSuspected,
                fields);
    }
}

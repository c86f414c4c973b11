package io.quorate.consensus.model;

import java.util.Optional;

/**
 * Describes how the last lease ended. It is kept while no node holds the lease, until the next grant.
 *
 * @param epoch the epoch of the lease that ended
 * @param released true if the holder released the lease after making sure that no more writes were possible, or if an
 *     operator declared that its host is off; otherwise the lease expired
 * @param position the WAL position of the last primary: the end of its WAL if {@code positionIsFinal}, otherwise the
 *     position in its last applied renewal. If the holder was never promoted, this is the position that it inherited
 *     from the previous lease.
 * @param successor the node that the holder handed over to
 * @param completeness the {@link Lease#completeness} of the last holder
 */
public record Vacancy(
        Epoch epoch,
        NodeId lastHolder,
        boolean released,
        Optional<WalPosition> position,
        boolean positionIsFinal,
        String reason,
        Optional<NodeId> successor,
        Optional<Completeness> completeness,
        ReasonFields fields) {
    /** Creates a record that has only a sentence, as earlier formats do. */
    public Vacancy(
            Epoch epoch,
            NodeId lastHolder,
            boolean released,
            Optional<WalPosition> position,
            boolean positionIsFinal,
            String reason,
            Optional<NodeId> successor,
            Optional<Completeness> completeness) {
        this(
                epoch,
                lastHolder,
                released,
                position,
                positionIsFinal,
                reason,
                successor,
                completeness,
                StoredSentences.ofVacancy(Optional.empty(), reason));
    }

    /**
     * The reason that is recorded when a lease ends through the next grant, after its holder was suspected of having
     * failed.
     */
    public static final String SUSPECTED_REASON = "doubted";

    private static final String DECLARED_DOWN_PREFIX = "its host was declared down";

    /** Returns the reason with which the coordinator releases a paused lease on the word of an operator. */
    public static String declaredDownReason(String requestedBy) {
        return DECLARED_DOWN_PREFIX + (requestedBy.isEmpty() ? "" : " by " + requestedBy);
    }

    public boolean wasDeclaredDown() {
        return released && fields.has(ReasonFields.Flag.DECLARED_DOWN);
    }

    /** Returns true if the holder took part in ending its lease. An election treats every other end like an expiry. */
    public boolean wasReleasedByHolder() {
        return released && !wasDeclaredDown();
    }

    /** Returns true if the holder released the lease for a stop of the whole cluster, and should get it again. */
    public boolean expectsLastHolder() {
        return successor.equals(Optional.of(lastHolder));
    }

    /**
     * Returns true if the lease ended through an eager failover before it expired. Its holder may have continued to
     * write for a short time.
     */
    public boolean wasSuspected() {
        return !released && fields.has(ReasonFields.Flag.SUSPECTED);
    }
}

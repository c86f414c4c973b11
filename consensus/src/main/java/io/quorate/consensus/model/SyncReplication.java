package io.quorate.consensus.model;

import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Defines whose promises make an election safe, as recorded by the holder of the last established epoch. No write is
 * acknowledged in an epoch that is not established, so this record covers every acknowledged write until the next epoch
 * is established.
 *
 * <p>Suppose that PostgreSQL waits for k of the standbys S, and an election needs q promises from the members V. The
 * invariant {@code k + q > |S union V|} holds at all times, so any k standbys that acknowledged a write and any q
 * standbys that promise have a node in common. (Quorum intersection; D. K. Gifford, "Weighted Voting for Replicated
 * Data", 1979.)
 *
 * @param epoch the last established epoch
 * @param holder the lease holder of that epoch. Its promise alone is always sufficient, because it wrote every
 *     acknowledged commit.
 * @param incarnation the incarnation of the holder's data directory
 * @param members the members (V) with their expected incarnations; empty if the holder has no synchronous standbys
 * @param promises the number of members that must promise (q); 0 if there are no members
 * @param revision starts at 1 and increases with every change within the epoch, so that a delayed change is rejected
 */
public record SyncReplication(
        Epoch epoch,
        NodeId holder,
        Incarnation incarnation,
        Map<NodeId, Incarnation> members,
        int promises,
        long revision) {
    public static final long FIRST_REVISION = 1;

    public SyncReplication {
        members = Collections.unmodifiableMap(new TreeMap<>(members));
        boolean fits = members.isEmpty() ? promises == 0 : promises >= 1 && promises <= members.size();
        if (!fits) {
            throw new IllegalArgumentException(
                    "invalid election quorum: " + promises + " promises from the members " + members.keySet());
        }
        if (members.containsKey(holder)) {
            throw new IllegalArgumentException(
                    "the lease holder " + holder + " cannot be one of its own synchronous standbys");
        }
    }

    /**
     * Returns the initial record of a newly established epoch. The members are the synchronous standbys (V = S), and
     * the required number of promises is the smallest that overlaps with any k acknowledgements.
     */
    public static SyncReplication established(
            Epoch epoch,
            NodeId holder,
            Incarnation incarnation,
            Map<NodeId, Incarnation> standbys,
            int acknowledgements) {
        return new SyncReplication(
                epoch, holder, incarnation, standbys, promisesFor(standbys.size(), acknowledgements), FIRST_REVISION);
    }

    /** Returns the next revision of this record, with the given members and number of promises. */
    public SyncReplication changed(Map<NodeId, Incarnation> nextMembers, int nextPromises) {
        return new SyncReplication(epoch, holder, incarnation, nextMembers, nextPromises, revision + 1);
    }

    /**
     * Returns how many of the members must promise so that at least one of them is among any {@code acknowledgements}
     * members that acknowledged a write.
     */
    public static int promisesFor(int members, int acknowledgements) {
        return members == 0 ? 0 : members - acknowledgements + 1;
    }

    /**
     * Returns true if no standbys are recorded, so that only the holder is guaranteed to have every acknowledged write.
     */
    public boolean isAlone() {
        return members.isEmpty();
    }

    /**
     * Returns true if the promising nodes together have every acknowledged write. The map gives the incarnation with
     * which each node promised.
     */
    public boolean isSatisfiedBy(Map<NodeId, Incarnation> promised) {
        boolean hasHolderPromised = incarnation.equals(promised.get(holder));
        boolean haveEnoughMembersPromised = !isAlone() && countOf(promised) >= promises;
        return hasHolderPromised || haveEnoughMembersPromised;
    }

    /** Returns the number of promises that come from a recorded member with the recorded incarnation. */
    public int countOf(Map<NodeId, Incarnation> promised) {
        int count = 0;
        for (Map.Entry<NodeId, Incarnation> member : members.entrySet()) {
            if (member.getValue().equals(promised.get(member.getKey()))) {
                count++;
            }
        }
        return count;
    }

    /**
     * Returns true if the quorum intersection invariant holds between this record and the standbys that PostgreSQL
     * waits for. It always holds for a record without members, which requires the holder's own promise, and for a
     * server that acknowledges no writes.
     */
    public boolean isSafeWith(SyncSet inEffect) {
        if (isAlone() || !inEffect.canAcknowledge()) {
            return true;
        }
        Set<NodeId> union = new HashSet<>(inEffect.standbys());
        union.addAll(members.keySet());
        return inEffect.acknowledgements() + promises > union.size();
    }

    /** Returns how many of the members have each acknowledged write. */
    public int copies() {
        return isAlone() ? 0 : members.size() - promises + 1;
    }

    /** Returns true if each acknowledged write is on a member other than the given ones. */
    public boolean hasCopyOutside(Predicate<NodeId> nodes) {
        return members.keySet().stream().filter(nodes).count() < copies();
    }
}

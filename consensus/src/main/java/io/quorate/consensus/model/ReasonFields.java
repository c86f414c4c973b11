package io.quorate.consensus.model;

import io.quorate.common.PromotionCause;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * What decisions need to know about a grant, the end of a lease, or a switchover. The sentence that is stored beside these
 * fields is for operators and for earlier versions.
 *
 * @param cause the cause of a grant; otherwise {@link PromotionCause#UNKNOWN}
 * @param reliedOn the former primary without whose promise the election would have had too few
 * @param expectsAllWalOf the standbys that can be ahead of the elected node only if WAL was lost
 * @param isStored false if {@link StoredSentences} has derived the fields, which are then not written
 */
public record ReasonFields(
        PromotionCause cause,
        Set<Flag> flags,
        Optional<NodeId> reliedOn,
        List<NodeId> expectsAllWalOf,
        boolean isStored) {
    public static final ReasonFields NONE = of(PromotionCause.UNKNOWN);

    /** A fact about the decision. */
    public enum Flag {
        /** An operator, and not an agent, has chosen to move the primary. */
        REQUESTED,
        ACCEPTS_SLOT_LOSS,
        DECLARED_DOWN,
        SUSPECTED,
        OPERATION_FAILED,
        ADDRESSES_CHANGED,
        /** The primary has requested a switchover or released its lease because it is degraded. The next grant has the flag too. */
        DEGRADED
    }

    public ReasonFields {
        flags = Collections.unmodifiableSet(new TreeSet<>(flags));
        expectsAllWalOf = List.copyOf(expectsAllWalOf);
    }

    public static ReasonFields of(PromotionCause cause) {
        return new ReasonFields(cause, Set.of(), Optional.empty(), List.of(), true);
    }

    public ReasonFields with(Flag flag) {
        return with(flag, true);
    }

    public ReasonFields with(Flag flag, boolean isTrue) {
        Set<Flag> all = new TreeSet<>(flags);
        all.add(flag);
        return isTrue ? new ReasonFields(cause, all, reliedOn, expectsAllWalOf, isStored) : this;
    }

    public ReasonFields relyingOn(Optional<NodeId> formerPrimary, List<NodeId> standbys) {
        return new ReasonFields(cause, flags, formerPrimary, standbys, isStored);
    }

    public boolean has(Flag flag) {
        return flags.contains(flag);
    }

    /** Returns these fields if the cluster's format can store them. */
    public Optional<ReasonFields> in(ClusterState state) {
        return Optional.of(this).filter(_ -> state.formatVersion() >= Acknowledgements.FORMAT);
    }
}

package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Computes the next safe step from the current set of synchronous standbys to the desired set. It may be called again
 * after every step and every interruption, with a different desired set each time.
 *
 * <p>The invariant is {@code k + q > |S union V|} (see {@link SyncReplication}). It must hold for more than the old and
 * the new set. While PostgreSQL applies a change, each WAL sender lists itself according to the configuration that it
 * has read, and counts all listed standbys against its own k (syncrep.c, SyncRepGetCandidateStandbys). So
 * {@code 1 of a, b} and {@code 2 of a, b, c} may briefly act as {@code 1 of a, b, c}. Therefore the set is changed only
 * <i>within</i> the record in the Raft log: S is a subset of V, and {@code k + q > |V|}. Every mixture of such sets
 * satisfies the invariant, so an interrupted change never has to be undone.
 *
 * <p>The record changes in three ways:
 * <ul>
 * <li><b>widen</b>, if the target is not within the record: V grows, and q grows at least as much. Any promises that
 * satisfy the new record also satisfy the old one, so this needs no verification and no confirmation.
 * <li><b>narrow</b>, to exactly the target: only after the target is verified to be in effect and k of its standbys
 * have confirmed all older WAL.
 * <li><b>alone</b>: the lease holder has all WAL itself, so this has no precondition. Only after this record may
 * PostgreSQL commit without waiting for a standby.
 * </ul>
 *
 * <p>The caller must know the outcome of each Record and Establish step before it asks for the next step. A command
 * that is applied late, after a later step, violates the invariant.
 */
public final class SyncPlan {
    private static final SyncStep KEEP = new SyncStep.Keep();

    private SyncPlan() {}

    /**
     * Returns the next step, without side effects. If nothing can be done, the result is {@link SyncStep.Keep} or
     * {@link SyncStep.AwaitConfirmation}.
     */
    public static SyncStep next(SyncView view) {
        return view.established().map(record -> change(view, record)).orElseGet(() -> establish(view));
    }

    /**
     * Returns true if the server may accept client connections after a promotion or a restart; existing sessions are
     * not affected. This requires that the epoch is established, that the set in effect is within the record, and that
     * enough members have confirmed the recovered WAL that no election can lose data that clients would see.
     */
    public static boolean mayAdmitClients(SyncView view) {
        return view.isVerified()
                && view.established()
                        .filter(record -> isWithin(view.configured(), record))
                        .filter(record -> record.isAlone() || view.isConfirmedBy(record.members(), record.copies()))
                        .isPresent();
    }

    /**
     * Returns the next step towards activating the desired policy. The result is {@link SyncStep.Activate} only if the
     * epoch is established and the set for that policy is verified to be in effect.
     */
    public static SyncStep nextToActivate(SyncView view) {
        SyncStep step = next(view);
        return step instanceof SyncStep.Keep && view.established().isPresent() ? new SyncStep.Activate() : step;
    }

    private static SyncStep establish(SyncView view) {
        if (view.configured().isAsynchronous()) {
            return new SyncStep.Apply(SyncSet.BLOCKED);
        }
        Target target = Target.of(view, view.desired());
        if (target.isAlone()) {
            return SyncStep.Establish.ALONE;
        }
        if (target.lacksStandbys()) {
            return KEEP;
        }
        return applyIfNeeded(view, target.set())
                .or(() -> awaitConfirmationIfNeeded(view, target))
                .orElseGet(() -> new SyncStep.Establish(target.standbys(), target.acknowledgements()));
    }

    private static SyncStep change(SyncView view, SyncReplication record) {
        if (!isWithin(view.configured(), record)) {
            // No step of this plan leads to this state. Blocking is safe, because it acknowledges no commit that the
            // old set would not have acknowledged.
            return new SyncStep.Apply(SyncSet.BLOCKED);
        }
        Map<NodeId, Incarnation> synchronous = new TreeMap<>(view.desired());
        synchronous.keySet().removeAll(withChangedIncarnation(view, record));
        Target target = Target.of(view, synchronous);
        if (target.isAlone()) {
            return record.isAlone() ? applyIfNeeded(view, SyncSet.ASYNCHRONOUS).orElse(KEEP) : SyncStep.Record.ALONE;
        }
        return target.lacksStandbys() ? block(view, record) : reach(view, record, target);
    }

    private static SyncStep reach(SyncView view, SyncReplication record, Target target) {
        if (!isWithin(target.set(), record)) {
            return widened(record, target.standbys(), target.acknowledgements());
        }
        return applyIfNeeded(view, target.set())
                .or(() -> awaitConfirmationIfNeeded(view, target))
                .orElseGet(() -> recordIfChanged(
                        record,
                        target.standbys(),
                        SyncReplication.promisesFor(target.standbys().size(), target.acknowledgements())));
    }

    /**
     * Returns the step for too few standbys under {@link Durability#STRICT}. Commits wait for the recorded standbys,
     * and so block until enough of them return. Standbys that must leave the set are removed.
     */
    private static SyncStep block(SyncView view, SyncReplication record) {
        Set<NodeId> leaving = withChangedIncarnation(view, record);
        leaving.addAll(view.leaving());
        Map<NodeId, Incarnation> staying = new TreeMap<>(record.members());
        staying.keySet().removeAll(leaving);
        SyncSet set = staying.isEmpty() ? SyncSet.BLOCKED : new SyncSet(staying.keySet(), view.acknowledgements());
        if (!isWithin(set, record)) {
            return widened(record, Map.of(), set.acknowledgements());
        }
        // If q is unchanged, any promises from the remaining members that satisfy the new record also satisfied the old
        // one.
        return applyIfNeeded(view, set)
                .orElseGet(() -> record.promises() <= staying.size()
                        ? recordIfChanged(record, staying, record.promises())
                        : recordIfChanged(record, Map.of(), 0));
    }

    /**
     * Returns the members whose data directory has a different incarnation than the recorded one. They must be removed
     * before they are added again.
     */
    private static Set<NodeId> withChangedIncarnation(SyncView view, SyncReplication record) {
        Set<NodeId> changed = new TreeSet<>();
        record.members().forEach((node, incarnation) -> {
            Incarnation desired = view.desired().get(node);
            if (desired != null && !desired.equals(incarnation)) {
                changed.add(node);
            }
        });
        return changed;
    }

    /**
     * Returns true if the set is within the record: all of its standbys are recorded members, and it requires at least
     * as many acknowledgements as the record relies on.
     */
    private static boolean isWithin(SyncSet set, SyncReplication record) {
        if (record.isAlone() || set.equals(SyncSet.BLOCKED)) {
            return true;
        }
        boolean hasOnlyMembers = record.members().keySet().containsAll(set.standbys());
        boolean requiresEnoughCopies = set.acknowledgements() >= record.copies();
        return hasOnlyMembers && requiresEnoughCopies;
    }

    private static SyncStep widened(SyncReplication record, Map<NodeId, Incarnation> added, int acknowledgements) {
        Map<NodeId, Incarnation> members = new TreeMap<>(added);
        members.putAll(record.members());
        int fewest = Math.min(acknowledgements, record.copies());
        return new SyncStep.Record(members, SyncReplication.promisesFor(members.size(), fewest));
    }

    private static Optional<SyncStep> applyIfNeeded(SyncView view, SyncSet set) {
        return view.isInEffect(set) ? Optional.empty() : Optional.of(new SyncStep.Apply(set));
    }

    private static Optional<SyncStep> awaitConfirmationIfNeeded(SyncView view, Target target) {
        return view.isConfirmedBy(target.standbys(), target.acknowledgements())
                ? Optional.empty()
                : Optional.of(new SyncStep.AwaitConfirmation());
    }

    private static SyncStep recordIfChanged(SyncReplication record, Map<NodeId, Incarnation> members, int promises) {
        return record.members().equals(members) && record.promises() == promises
                ? KEEP
                : new SyncStep.Record(members, promises);
    }

    /** The synchronous set that results from applying the durability settings to the desired standbys. */
    private record Target(Map<NodeId, Incarnation> standbys, int acknowledgements) {
        static Target of(SyncView view, Map<NodeId, Incarnation> synchronous) {
            return switch (view.durability()) {
                case ASYNC -> new Target(Map.of(), 0);
                case QUORUM -> new Target(synchronous, Math.min(view.acknowledgements(), synchronous.size()));
                case STRICT -> new Target(synchronous, view.acknowledgements());
            };
        }

        boolean isAlone() {
            return acknowledgements == 0;
        }

        /** Returns true if no commit could be acknowledged. This happens only with {@link Durability#STRICT}. */
        boolean lacksStandbys() {
            return standbys.size() < acknowledgements;
        }

        SyncSet set() {
            return new SyncSet(standbys.keySet(), acknowledgements);
        }
    }
}

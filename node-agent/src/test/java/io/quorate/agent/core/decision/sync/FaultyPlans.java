package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Variants of the real plan with one bug each, which the tests of the plan must detect. */
final class FaultyPlans {
    private FaultyPlans() {}

    /** Records the new set before PostgreSQL waits for it. */
    static SyncStep narrowsFirst(SyncView view) {
        if (SyncPlan.next(view) instanceof SyncStep.Apply apply
                && view.established().isPresent()) {
            Map<NodeId, Incarnation> members = new TreeMap<>(view.desired());
            members.keySet().retainAll(apply.set().standbys());
            if (apply.set().canAcknowledge()
                    && !apply.set().isAsynchronous()
                    && !members.isEmpty()
                    && members.size() == apply.set().standbys().size()) {
                SyncStep.Record narrow = new SyncStep.Record(
                        members,
                        SyncReplication.promisesFor(members.size(), apply.set().acknowledgements()));
                if (!isRecorded(view, narrow)) {
                    return narrow;
                }
            }
        }
        return SyncPlan.next(view);
    }

    /** Assumes that the written set is in effect. */
    static SyncStep trustsWhatIsWritten(SyncView view) {
        return SyncPlan.next(new SyncView(
                view.epoch(),
                view.self(),
                view.recorded(),
                view.configured(),
                true,
                view.isVerified() ? view.confirmed() : view.desired(),
                view.desired(),
                view.leaving(),
                view.durability(),
                view.acknowledgements()));
    }

    /** Assumes that every standby has confirmed. */
    static SyncStep skipsConfirmation(SyncView view) {
        return SyncPlan.next(new SyncView(
                view.epoch(),
                view.self(),
                view.recorded(),
                view.configured(),
                view.isVerified(),
                view.desired(),
                view.desired(),
                view.leaving(),
                view.durability(),
                view.acknowledgements()));
    }

    /** Stops waiting for standbys before that is recorded. */
    static SyncStep stopsWaitingFirst(SyncView view) {
        SyncStep step = SyncPlan.next(view);
        boolean goesAlone = step.equals(SyncStep.Record.ALONE);
        return goesAlone && !view.configured().isAsynchronous() ? new SyncStep.Apply(SyncSet.ASYNCHRONOUS) : step;
    }

    /** Applies any set that satisfies the invariant with the record, ignoring how it mixes with the previous set. */
    static SyncStep checksOnlyTheTarget(SyncView view) {
        SyncStep step = SyncPlan.next(view);
        if (step instanceof SyncStep.Record wide
                && view.established().isPresent()
                && !wide.members().isEmpty()) {
            int count = Math.min(view.acknowledgements(), view.desired().size());
            Set<NodeId> members = new HashSet<>(view.desired().keySet());
            SyncSet target = count == 0 ? SyncSet.ASYNCHRONOUS : new SyncSet(members, count);
            if (!view.isInEffect(target)
                    && count > 0
                    && view.established().orElseThrow().isSafeWith(target)) {
                return new SyncStep.Apply(target);
            }
        }
        return step;
    }

    private static boolean isRecorded(SyncView view, SyncStep.Record step) {
        return view.established()
                .filter(record -> record.members().equals(step.members()) && record.promises() == step.promises())
                .isPresent();
    }
}

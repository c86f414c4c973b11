package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The next safe step that a primary takes towards its desired set of synchronous standbys. {@link SyncPlan} chooses the
 * step.
 */
public sealed interface SyncStep {

    <R> R accept(Handler<R> handler);

    /** Does nothing: either the desired set is in effect, or it cannot be reached and no commit is acknowledged. */
    record Keep() implements SyncStep {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.keep(this);
        }
    }

    /**
     * Writes this set to the configuration, reloads, and verifies that the set is in effect. If the set is already
     * written, only the verification is repeated.
     */
    record Apply(SyncSet set) implements SyncStep {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.apply(this);
        }
    }

    /**
     * Waits, because the set is in effect but too few of its standbys have confirmed the earlier WAL. The caller should
     * check again soon, or change the desired set.
     */
    record AwaitConfirmation() implements SyncStep {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.awaitConfirmation(this);
        }
    }

    /**
     * Records these members and this number of promises in the Raft log for the established epoch.
     *
     * @param members V, without the lease holder; empty if the holder has no synchronous standbys
     * @param promises q, which is 0 only if there are no members
     */
    @SuppressWarnings("JavaLangClash")
    record Record(Map<NodeId, Incarnation> members, int promises) implements SyncStep {
        /** The record without standbys. Only the lease holder can be elected until standbys are recorded again. */
        static final Record ALONE = new Record(Map.of(), 0);

        public Record {
            members = Collections.unmodifiableMap(new TreeMap<>(members));
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.record(this);
        }
    }

    /**
     * Establishes the epoch. Clients may connect only after this step.
     *
     * @param standbys S; empty if the lease holder has no synchronous standbys
     * @param acknowledgements k, which is 0 only if there are no standbys
     */
    record Establish(Map<NodeId, Incarnation> standbys, int acknowledgements) implements SyncStep {
        static final Establish ALONE = new Establish(Map.of(), 0);

        public Establish {
            standbys = Collections.unmodifiableMap(new TreeMap<>(standbys));
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.establish(this);
        }
    }

    /** Records in the Raft log that the desired policy is in effect. It replaces {@link Keep} while a change is pending. */
    record Activate() implements SyncStep {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.activate(this);
        }
    }

    /** A visitor with one method for each kind of step. */
    interface Handler<R> {
        R keep(Keep step);

        R apply(Apply step);

        R awaitConfirmation(AwaitConfirmation step);

        R record(Record step);

        R establish(Establish step);

        R activate(Activate step);
    }
}

package io.quorate.consensus.command;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Completeness;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Vacancy;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Evaluates whether a set of {@link Promise}s is sufficient for a safe election. */
public final class Promises {
    private Promises() {}

    /**
     * Returns true if an epoch was ever established and the promising nodes together have every acknowledged write.
     * This is the case if the promises satisfy the record of the last established epoch
     * ({@link SyncReplication#isSatisfiedBy}). It is also the case if they include the promise of a later lease holder
     * that had every acknowledged write when it was elected, still has the same incarnation and WAL, and never
     * established its epoch, so that no write was acknowledged in that epoch.
     */
    public static boolean coverAllAcknowledgedWrites(ClusterState state, Collection<Promise> promises) {
        Map<NodeId, Incarnation> incarnations = new HashMap<>();
        promises.forEach(promise -> incarnations.put(promise.node(), promise.incarnation()));
        Optional<SyncReplication> record = state.sync();
        if (record.isEmpty()) {
            return false;
        }
        return record.get().isSatisfiedBy(incarnations) || isLastHolderAmong(state, record.get(), promises);
    }

    private static boolean isLastHolderAmong(ClusterState state, SyncReplication record, Collection<Promise> promises) {
        Optional<Vacancy> last =
                state.vacancy().filter(vacancy -> record.epoch().compareTo(vacancy.epoch()) < 0);
        return last.flatMap(Vacancy::completeness).isPresent()
                && promises.stream()
                        .filter(promise -> promise.node().equals(last.get().lastHolder()))
                        .anyMatch(promise -> isStillComplete(
                                state, promise, last.get().completeness().get()));
    }

    /**
     * Returns true if the node still has the incarnation and the WAL that it was elected with. The position must be
     * checked too, because a data directory that was restored to an earlier state may have kept its incarnation.
     */
    private static boolean isStillComplete(ClusterState state, Promise promise, Completeness atElection) {
        return promise.incarnation().equals(atElection.incarnation())
                && state.walHistory().compare(promise.position(), atElection.position()) >= 0;
    }
}

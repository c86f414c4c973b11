package io.quorate.client;

import io.quorate.proto.v1.PlanRecoveryReply;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;

/**
 * A recovery order that all survivors of a lost majority can accept. Nothing has been changed yet.
 *
 * @param lost the names of the lost members
 * @param survivors the API endpoint of each survivor, by name
 * @param best the reply of the survivor with the most recent Raft log, or of a survivor that has already accepted the
 *     order
 */
public record RecoveryPlan(
        String cluster, SortedSet<String> lost, SortedMap<String, Endpoint> survivors, PlanRecoveryReply best) {
    /**
     * Returns a client that contacts only the survivors, in plaintext. The caller must close it.
     *
     * @deprecated Use {@link ClusterClient#ofSurvivors}, which also works with TLS.
     */
    @Deprecated
    public ClusterClient connect() {
        List<Endpoint> endpoints = List.copyOf(survivors.values());
        return new ClusterClient(endpoints);
    }
}

package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The input of {@link SyncPlan}. It describes a primary that holds a valid lease and knows the outcome of every command
 * that it has proposed.
 *
 * @param epoch the epoch of the lease
 * @param self the lease holder
 * @param recorded the record of the last established epoch; if it is empty or belongs to an older epoch, the current
 *     epoch is not established
 * @param configured the set that was last written to the PostgreSQL configuration
 * @param isVerified whether the configured set, and no other, is verified to be in effect: a new connection shows it,
 *     every WAL sender that is or was listed has started since, a checkpoint requested after that has finished, and
 *     every listed standby still has the same data directory incarnation. Writes that a standby acknowledged in another
 *     incarnation may have no copy left, so the set must then be applied again to confirm all older WAL again
 * @param confirmed the standbys, with their data directory incarnations, that have flushed all WAL written before the
 *     configured set took effect, or all recovered WAL if the server was just promoted or restarted
 * @param desired the standbys that should be synchronous now (see {@link StandbySelection}); never includes the holder
 * @param leaving the standbys that must leave the set because they will be cloned or rewound; they are ignored even if
 *     they are desired
 * @param acknowledgements the configured number of acknowledgements, at least 1
 */
public record SyncView(
        Epoch epoch,
        NodeId self,
        Optional<SyncReplication> recorded,
        SyncSet configured,
        boolean isVerified,
        Map<NodeId, Incarnation> confirmed,
        Map<NodeId, Incarnation> desired,
        Set<NodeId> leaving,
        Durability durability,
        int acknowledgements) {
    public SyncView {
        confirmed = Collections.unmodifiableMap(new TreeMap<>(confirmed));
        leaving = Collections.unmodifiableSet(new TreeSet<>(leaving));
        Map<NodeId, Incarnation> staying = new TreeMap<>(desired);
        staying.keySet().removeAll(leaving);
        desired = Collections.unmodifiableMap(staying);
        if (desired.containsKey(self)) {
            throw new IllegalArgumentException(self + " cannot be its own synchronous standby");
        }
        if (acknowledgements < 1) {
            throw new IllegalArgumentException(
                    "invalid value " + acknowledgements + " for acknowledgements: expected at least 1");
        }
    }

    /** Returns a copy of this view in which the configured set is treated as verified to be in effect. */
    public SyncView asVerified() {
        return new SyncView(
                epoch, self, recorded, configured, true, confirmed, desired, leaving, durability, acknowledgements);
    }

    /** Returns the record of the current epoch, or empty if the epoch is not established yet. */
    Optional<SyncReplication> established() {
        return recorded.filter(
                record -> record.epoch().equals(epoch) && record.holder().equals(self));
    }

    /** Returns true if at least {@code count} of the given standbys have confirmed, each in the given incarnation. */
    boolean isConfirmedBy(Map<NodeId, Incarnation> standbys, int count) {
        return standbys.entrySet().stream()
                        .filter(standby -> standby.getValue().equals(confirmed.get(standby.getKey())))
                        .count()
                >= count;
    }

    boolean isInEffect(SyncSet set) {
        return isVerified && configured.equals(set);
    }
}

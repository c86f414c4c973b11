package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The modelled state of a primary at one instant: what is recorded, how PostgreSQL is configured, and under which sets
 * writes may have been acknowledged.
 *
 * @param incarnationsWhenApplied the incarnations of the configured standbys when the set took effect
 * @param inEffect the configurations that PostgreSQL may be using now
 * @param before the configurations that it may have used since the standbys last confirmed everything
 */
record SyncWorld(
        Optional<SyncReplication> recorded,
        SyncSet configured,
        boolean isProven,
        Map<NodeId, Incarnation> confirmed,
        Map<NodeId, Incarnation> incarnationsWhenApplied,
        Mixture inEffect,
        Set<Mixture> before) {
    static final Epoch EPOCH = new Epoch(7);
    static final NodeId SELF = new NodeId("p");
    static final Incarnation OWN = new Incarnation("00000000000000aa");

    /** The desired configuration for one walk. */
    record Desired(
            Map<NodeId, Incarnation> standbys, Set<NodeId> leaving, Durability durability, int acknowledgements) {}

    /**
     * The effective configuration while walsenders have read different sets: any standby in {@code listed} may be
     * counted, with the k of any set (in syncrep.c, each walsender lists itself by its own set and releases waiters by
     * its own k).
     *
     * @param isOnPrimaryOnly true if some data is only on the primary, because it was acknowledged without a standby, or was
     *     recovered and not confirmed
     */
    record Mixture(Set<NodeId> listed, int fewest, boolean isOnPrimaryOnly) {
        static final Mixture NOTHING = new Mixture(Set.of(), Integer.MAX_VALUE, false);
        static final Mixture RECOVERED = new Mixture(Set.of(), Integer.MAX_VALUE, true);

        static Mixture of(SyncSet set) {
            return NOTHING.and(set);
        }

        Mixture and(SyncSet set) {
            if (set.isAsynchronous()) {
                return new Mixture(listed, fewest, true);
            }
            if (set.standbys().isEmpty()) {
                return this;
            }
            Set<NodeId> union = new HashSet<>(listed);
            union.addAll(set.standbys());
            return new Mixture(Set.copyOf(union), Math.min(fewest, set.acknowledgements()), isOnPrimaryOnly);
        }

        boolean isSafeUnder(SyncReplication record) {
            if (record.isAlone()) {
                return true;
            }
            return !isOnPrimaryOnly && (fewest > listed.size() || record.isSafeWith(new SyncSet(listed, fewest)));
        }
    }

    /**
     * Returns the state just after a promotion: nothing is acknowledged, and no standby has confirmed the recovered
     * WAL.
     */
    static SyncWorld promoted(Optional<SyncReplication> older) {
        return new SyncWorld(
                older, SyncSet.BLOCKED, true, Map.of(), Map.of(), Mixture.NOTHING, Set.of(Mixture.RECOVERED));
    }

    /** Returns an established state with no change in progress. */
    static SyncWorld settled(Map<NodeId, Incarnation> standbys, int acknowledgements) {
        SyncSet set = new SyncSet(standbys.keySet(), acknowledgements);
        return new SyncWorld(
                Optional.of(SyncReplication.established(EPOCH, SELF, OWN, standbys, acknowledgements)),
                set,
                true,
                standbys,
                standbys,
                Mixture.of(set),
                Set.of());
    }

    SyncView view(Desired desired) {
        return new SyncView(
                EPOCH,
                SELF,
                recorded,
                configured,
                isProven && hasSameIncarnations(desired),
                isProven ? confirmed : Map.of(),
                desired.standbys(),
                desired.leaving(),
                desired.durability(),
                desired.acknowledgements());
    }

    private boolean hasSameIncarnations(Desired desired) {
        return desired.standbys().entrySet().stream()
                .filter(wished -> configured.standbys().contains(wished.getKey()))
                .allMatch(wished -> wished.getValue().equals(incarnationsWhenApplied.get(wished.getKey())));
    }

    boolean isEstablished() {
        return recorded.filter(record -> record.epoch().equals(EPOCH)).isPresent();
    }

    /**
     * Returns true if every acknowledged write, and every write that may be acknowledged now, survives any election
     * under the recorded set.
     */
    boolean isSafe() {
        return !isEstablished() || survives(recorded.orElseThrow());
    }

    /** Returns true if any election under the record includes one of the standbys that logical consumers wait for. */
    boolean isSafeForConsumers(Set<NodeId> listed) {
        return recorded.filter(record -> isEstablished() && !record.isAlone())
                .map(record -> record.members().keySet().stream()
                                .filter(node -> !listed.contains(node))
                                .count()
                        < record.promises())
                .orElse(true);
    }

    /**
     * Returns an equivalent or worse state that is derived from the record alone. Any q members of V include a copy of
     * each write, so at least |V| - q + 1 members have it, and nothing more is assumed. This state must be safe.
     */
    SyncWorld summarised() {
        Mixture implied = recorded.filter(record -> isEstablished() && !record.isAlone())
                .map(record -> new Mixture(
                        Set.copyOf(record.members().keySet()), record.members().size() - record.promises() + 1, false))
                .orElse(Mixture.RECOVERED);
        return new SyncWorld(
                recorded,
                configured,
                isProven,
                confirmed,
                incarnationsWhenApplied,
                isProven ? inEffect : implied.and(configured),
                before.isEmpty() ? before : Set.of(implied));
    }

    private boolean survives(SyncReplication record) {
        return inEffect.isSafeUnder(record) && before.stream().allMatch(mixture -> mixture.isSafeUnder(record));
    }

    /** Returns the state in which only some walsenders have read the new set. */
    SyncWorld halfApplied(SyncSet set) {
        return new SyncWorld(recorded, set, false, Map.of(), Map.of(), inEffect.and(set), before);
    }

    /**
     * Returns the state after the set has taken effect. Earlier acknowledgements stay as they were, because no standby
     * has confirmed them again.
     */
    SyncWorld applied(SyncSet set, Desired desired) {
        Map<NodeId, Incarnation> incarnations = new TreeMap<>(desired.standbys());
        incarnations.keySet().retainAll(set.standbys());
        Mixture meanwhile = inEffect.and(set);
        Set<Mixture> all = new HashSet<>(before);
        all.add(meanwhile);
        return new SyncWorld(recorded, set, true, Map.of(), incarnations, Mixture.of(set), Set.copyOf(all));
    }

    /** Returns the state after every listed and desired standby has flushed everything. */
    SyncWorld confirmedBy(Desired desired) {
        Map<NodeId, Incarnation> all = new TreeMap<>(desired.standbys());
        all.keySet().retainAll(configured.standbys());
        boolean enough = all.size() >= configured.acknowledgements();
        return new SyncWorld(
                recorded,
                configured,
                isProven,
                all,
                incarnationsWhenApplied,
                inEffect,
                isProven && enough ? Set.of() : before);
    }

    /** Returns the state after PostgreSQL has crashed and restarted under the same lease. */
    SyncWorld restarted() {
        return new SyncWorld(recorded, SyncSet.BLOCKED, false, Map.of(), Map.of(), inEffect, before);
    }

    SyncWorld recorded(Map<NodeId, Incarnation> members, int promises) {
        return with(recorded.orElseThrow().changed(members, promises));
    }

    SyncWorld established(Map<NodeId, Incarnation> standbys, int acknowledgements) {
        return with(SyncReplication.established(EPOCH, SELF, OWN, standbys, acknowledgements));
    }

    /**
     * Returns the state with the given record, always at the first revision. A growing revision would make every state
     * distinct.
     */
    private SyncWorld with(SyncReplication record) {
        SyncReplication timeless = new SyncReplication(
                record.epoch(),
                record.holder(),
                record.incarnation(),
                record.members(),
                record.promises(),
                SyncReplication.FIRST_REVISION);
        return new SyncWorld(
                Optional.of(timeless), configured, isProven, confirmed, incarnationsWhenApplied, inEffect, before);
    }
}

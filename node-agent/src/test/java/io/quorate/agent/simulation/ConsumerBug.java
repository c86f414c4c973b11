package io.quorate.agent.simulation;

import io.quorate.agent.core.decision.sync.SynchronizedSlots;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.util.Set;

/** Seeded bugs like those of {@link SeededBug}, for the list in {@code synchronized_standby_slots}. */
public enum ConsumerBug implements Parts {
    /** The list stays as the start of the server left it. */
    EMPTY_LIST("which the logical consumer has received") {
        @Override
        public Set<NodeId> synchronizedSlots(SimPostgres server, SyncSet set, Set<NodeId> others) {
            return Set.of();
        }
    },

    /** The list is not updated when the set changes on a primary that accepts clients. */
    LIST_NOT_UPDATED("which the logical consumer has received") {
        @Override
        public Set<NodeId> synchronizedSlots(SimPostgres server, SyncSet set, Set<NodeId> others) {
            return server.admitsClients() ? server.slots.listed() : SynchronizedSlots.standbysFor(set, others);
        }
    },

    /** The list keeps a standby that has left the synchronous set. */
    ALL_STANDBYS_LISTED("holds back the logical consumer") {
        @Override
        public Set<NodeId> synchronizedSlots(SimPostgres server, SyncSet set, Set<NodeId> others) {
            return set.isAsynchronous() ? Set.of() : others;
        }
    };

    private final String symptom;

    ConsumerBug(String symptom) {
        this.symptom = symptom;
    }

    /** Returns a part of the message of the violation that the bug must cause. */
    String symptom() {
        return symptom;
    }
}

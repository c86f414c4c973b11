package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import java.sql.SQLException;
import java.util.Optional;

/** Determines whether a logical slot of the primary has lost its position, and then keeps its consumer from continuing. */
final class SlotLoss {
    /**
     * The number of bytes by which a consumer may be ahead without a loss. Some client libraries confirm a position
     * slightly beyond the last one that they have received, which on an idle primary is beyond the end of the WAL.
     */
    private static final long TOLERANCE = 64L << 10;

    private SlotLoss() {}

    /**
     * Describes the loss, if there is one. A consumer that has confirmed a position beyond the end of the WAL has
     * received changes that were lost with the previous primary, and would skip new ones. Its slot is replaced by a
     * placeholder.
     *
     * @param slot a logical slot, or its placeholder
     */
    static Optional<String> of(ServerContext context, ServerSession session, ReplicationSlot slot) throws SQLException {
        if (slot.isLost()) {
            return loss(slot.name(), "was invalidated by PostgreSQL");
        }
        if (slot.isEmpty()) {
            return missing(slot.name());
        }
        if (slot.isWithin(new Lsn(new SkippedWal(session).end().value() + TOLERANCE))) {
            return Optional.empty();
        }
        ReplicationSlot.terminateConsumer(session, slot.name());
        ReplicationSlot.drop(session, slot.name());
        ReplicationSlot.createPlaceholder(context, session, slot.name());
        return loss(
                slot.name(), "was ahead of this primary, at " + slot.position().orElseThrow());
    }

    static Optional<String> missing(String slot) {
        return loss(slot, "has lost its position");
    }

    private static Optional<String> loss(String slot, String what) {
        return Optional.of(
                "slot " + slot + " " + what + ": its consumer has missed changes and needs a new copy of the data");
    }
}

package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.SlotMarks;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Remembers the primary's logical slots that are not permanent, so that the next primary can determine which of them it has
 * lost. A slot that disappears within an epoch was dropped by its user.
 */
public final class SeenSlots {
    private final ServerContext context;
    private final SlotMarks marks;

    public SeenSlots(ServerContext context) {
        this.context = context;
        this.marks = new SlotMarks(context.files().seenSlots(), context.writer());
    }

    Set<String> names() throws IOException {
        return marks.slots();
    }

    /**
     * Treats the slots of the stopped primary as those of an earlier one, because its data is about to be replaced within
     * the epoch. A slot that the new data lacks then gets a placeholder. If the old data stays, nothing is missing.
     */
    public void beforeReplacement() throws IOException {
        SlotFiles present = new SlotFiles(context.files().data(), context.writer());
        for (String name : names()) {
            if (present.names().contains(name)) {
                marks.markInvalid(name);
            }
        }
    }

    /** Creates a placeholder for each slot of an earlier primary that this one lacks. */
    void replaceLost(ServerSession session, Epoch epoch) throws IOException, SQLException {
        for (String name : names()) {
            if (!marks.isValid(name, epoch)) {
                ReplicationSlot.createPlaceholder(context, session, name);
            }
        }
    }

    /** Returns the lost slots for whose placeholders {@link #replaceLost} has found no room. */
    List<String> withoutPlaceholder(Set<String> present, List<PermanentSlot> permanent, Epoch epoch)
            throws IOException {
        List<String> lost = new ArrayList<>();
        for (String name : names()) {
            if (!present.contains(name) && !isAmong(name, permanent) && !marks.isValid(name, epoch)) {
                lost.add(name);
            }
        }
        return lost;
    }

    private static boolean isAmong(String name, List<PermanentSlot> slots) {
        return slots.stream().anyMatch(slot -> slot.name().equals(name));
    }

    /**
     * Records the primary's slots that are not in the settings, and returns the logical ones and the placeholders.
     *
     * @param lost the slots that stay recorded although the primary lacks them
     */
    List<ReplicationSlot> update(
            Map<String, ReplicationSlot> onPrimary, List<PermanentSlot> permanent, Epoch epoch, List<String> lost)
            throws IOException {
        Set<String> before = names();
        List<ReplicationSlot> slots = onPrimary.values().stream()
                .filter(slot -> !isAmong(slot.name(), permanent))
                .filter(slot -> slot.isLogical() || (slot.isEmpty() && before.contains(slot.name())))
                .toList();
        for (ReplicationSlot slot : slots) {
            marks.markValid(slot.name(), epoch);
            before.remove(slot.name());
        }
        lost.forEach(before::remove);
        for (String name : before) {
            marks.forget(name);
        }
        return slots;
    }
}

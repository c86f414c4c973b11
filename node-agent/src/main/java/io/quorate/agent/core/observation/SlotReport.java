package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Epoch;
import java.util.List;
import java.util.Optional;

/**
 * The logical and the permanent replication slots of a primary, or the copies of them on a standby.
 *
 * @param epoch the epoch of the primary whose slots were checked
 * @param walLimitGigabytes the value of {@code max_slot_wal_keep_size} that the node's disk allows; empty if unknown
 */
public record SlotReport(Epoch epoch, List<Slot> slots, Optional<Integer> walLimitGigabytes) {
    public static final SlotReport NONE = new SlotReport(Epoch.NONE, List.of());

    public SlotReport {
        slots = List.copyOf(slots);
    }

    public SlotReport(Epoch epoch, List<Slot> slots) {
        this(epoch, slots, Optional.empty());
    }

    /** Whether a consumer could continue from a slot or a copy. The file slots.proto describes the values. */
    public enum Status {
        PROTECTED,
        NOT_READY,
        NEEDS_RESTART,
        UNPROTECTED,
        LOST
    }

    /**
     * One slot or copy. The database and the plugin are empty for a physical slot.
     *
     * @param detail the reason why a copy is not usable
     */
    public record Slot(String name, String database, String plugin, Status status, String detail) {
        public Slot with(Status other, String reason) {
            return new Slot(name, database, plugin, other, reason);
        }
    }

    public Optional<Slot> find(String name) {
        return slots.stream().filter(slot -> slot.name().equals(name)).findFirst();
    }

    public List<String> names(Status status) {
        return slots.stream()
                .filter(slot -> slot.status() == status)
                .map(Slot::name)
                .toList();
    }
}

package io.quorate.agent.postgres.slots;

import io.quorate.agent.core.observation.SlotReport.Slot;
import io.quorate.agent.core.observation.SlotReport.Status;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Creates and drops the replication slots that the cluster-wide settings list. A lost physical slot is created again,
 * because its consumer notices missing WAL. A lost logical slot stays lost until the operator removes it. Not thread-safe.
 */
final class PermanentSlots {
    /** The timeout for creating a slot. To create a logical slot, PostgreSQL waits for running transactions to finish. */
    private static final Duration CREATION = Duration.ofMinutes(1);

    private final ServerContext context;
    private final FailoverSlots failover;

    /** Describes each physical slot that was created again, until it is removed from the settings or the agent exits. */
    private final Map<String, String> recreated = new TreeMap<>();

    PermanentSlots(ServerContext context, FailoverSlots failover) {
        this.context = context;
        this.failover = failover;
    }

    /**
     * Returns the slots of the version. An old version from the Raft log adds no slot, because the name of a removed slot
     * may now belong to a user's slot, which the next version would then drop.
     */
    List<PermanentSlot> wantedIn(SettingsVersion version) throws IOException {
        boolean isLatest = context.slotMarks().isLatest(version.number());
        Set<String> known = context.slotMarks().slots();
        return version.settings().slots().stream()
                .filter(slot -> isLatest || known.contains(slot.name()))
                .toList();
    }

    /** Drops the slots that were removed from the settings, unless the version is an old one from the Raft log. */
    void dropUnwanted(ServerSession session, SettingsVersion version, boolean isStandby, List<String> problems)
            throws IOException, SQLException {
        if (!context.slotMarks().isLatest(version.number())) {
            return;
        }
        Map<String, ReplicationSlot> present = ReplicationSlot.readAll(session);
        for (String name : context.slotMarks().slots()) {
            ReplicationSlot here = present.get(name);
            if (version.settings().slots().stream()
                    .anyMatch(slot -> slot.name().equals(name) && isNameAvailable(slot, here))) {
                continue;
            }
            recreated.remove(name);
            // PostgreSQL drops a synchronized copy itself.
            if (here != null && !(isStandby && here.isSynced())) {
                ReplicationSlot.drop(session, name);
                if (ReplicationSlot.readAll(session).containsKey(name)) {
                    problems.add("slot " + name
                            + " was removed from the settings and will be dropped when it is no longer in use");
                    continue;
                }
            }
            new SlotCopies(context).unstage(name);
            context.slotMarks().forget(name);
        }
        context.slotMarks().recordVersion(version.number());
    }

    private static boolean isNameAvailable(PermanentSlot slot, @Nullable ReplicationSlot here) {
        return here == null || here.matches(slot) || here.isEmpty();
    }

    /**
     * Reconciles the slots on the primary, and describes those that exist or are lost.
     *
     * @param isNative true if logical slots are to be failover slots, which every agent must support
     */
    List<Slot> reconcile(
            ServerSession session, List<PermanentSlot> wanted, Epoch epoch, boolean isNative, List<String> problems)
            throws IOException, SQLException {
        failover.observeEpoch(epoch);
        List<Slot> slots = new ArrayList<>();
        for (PermanentSlot slot : wanted) {
            Optional<String> obstacle = provide(session, slot, epoch, isNative);
            if (obstacle.isPresent()) {
                problems.add("slot " + slot.name() + " " + obstacle.get());
                continue;
            }
            boolean isNew = !context.slotMarks().slots().contains(slot.name());
            ReplicationSlot here = ReplicationSlot.readAll(session).get(slot.name());
            if (slot.isLogical() && here == null) {
                // No slot was free for the placeholder. The next check drops a slot that the consumer creates again.
                context.slotMarks().markInvalid(slot.name());
            } else {
                context.slotMarks().markValid(slot.name(), epoch);
            }
            Slot healthy = new Slot(
                    slot.name(),
                    slot.database(),
                    slot.plugin(),
                    Status.PROTECTED,
                    recreated.getOrDefault(slot.name(), ""));
            Optional<String> loss =
                    slot.isLogical() ? checkLogical(session, slot, here, isNative, isNew, problems) : Optional.empty();
            slots.add(loss.map(what -> healthy.with(
                            Status.LOST, what + "; run 'clusterctl settings set --remove-slot " + slot.name() + "'"))
                    .orElse(healthy));
        }
        return slots;
    }

    private Optional<String> checkLogical(
            ServerSession session,
            PermanentSlot slot,
            @Nullable ReplicationSlot here,
            boolean isNative,
            boolean isNew,
            List<String> problems)
            throws SQLException {
        if (here == null) {
            return SlotLoss.missing(slot.name());
        }
        Optional<String> loss = SlotLoss.of(context, session, here);
        if (loss.isEmpty() && isNative && !here.isFailover()) {
            try {
                failover.convertIfInUse(session, here, isNew);
            } catch (SQLException e) {
                problems.add("slot " + slot.name() + " could not be made a failover slot yet: " + e.getMessage());
            }
        }
        return loss;
    }

    /** Drops an unusable slot, and creates a missing slot or its placeholder. Returns what prevents that. */
    private Optional<String> provide(ServerSession session, PermanentSlot slot, Epoch epoch, boolean isNative)
            throws IOException, SQLException {
        // A slot that was dropped manually also counts as lost.
        boolean hasExisted = context.slotMarks().slots().contains(slot.name());
        ReplicationSlot here = ReplicationSlot.readAll(session).get(slot.name());
        if (here != null && !here.matches(slot) && !(hasExisted && here.isEmpty())) {
            return Optional.of(
                    "already exists with a different type, database or plugin: drop it, or choose another name");
        }
        if (here != null
                && here.matches(slot)
                && (context.slotMarks().isInvalid(slot.name(), epoch) || (here.isLost() && !slot.isLogical()))) {
            context.slotMarks().markInvalid(slot.name());
            ReplicationSlot.terminateConsumer(session, slot.name());
            ReplicationSlot.drop(session, slot.name());
            if (ReplicationSlot.readAll(session).containsKey(slot.name())) {
                return Optional.of("has lost its position, but is still in use");
            }
        } else if (here != null) {
            return Optional.empty();
        }
        if (hasExisted && slot.isLogical()) {
            ReplicationSlot.createPlaceholder(context, session, slot.name());
            return Optional.empty();
        }
        Optional<String> obstacle = ReplicationSlot.capacityProblem(session).or(() -> create(slot, isNative));
        if (obstacle.isEmpty() && hasExisted) {
            recreated.put(
                    slot.name(),
                    "slot " + slot.name() + " was re-created in epoch " + epoch
                            + ": WAL that its consumer has not received may have been removed");
        }
        return obstacle.map(reason -> "could not be created yet: " + reason);
    }

    /** Creates the slot. Returns the error message on failure, or empty on success. */
    private Optional<String> create(PermanentSlot slot, boolean isNative) {
        try (ServerSession session = context.sessions().open(ReplicationSlot.databaseOf(slot), Deadline.in(CREATION))) {
            if (slot.isLogical()) {
                session.rows(
                        "SELECT slot_name FROM pg_create_logical_replication_slot(?, ?"
                                + (isNative ? ", failover => true)" : ")"),
                        slot.name(),
                        slot.plugin());
            } else {
                session.rows("SELECT slot_name FROM pg_create_physical_replication_slot(?, true)", slot.name());
            }
            return Optional.empty();
        } catch (SQLException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}

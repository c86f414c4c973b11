package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the permanent replication slots, which survive a failover. On the primary, this class creates the slots and
 * re-creates lost ones. A standby keeps copies that follow the primary's slots ({@link StandbySlotCopies}). Not
 * thread-safe.
 */
public final class PermanentSlots {
    private static final String TOPIC = "slots";
    /**
     * The timeout for creating a slot. To create a logical slot, PostgreSQL waits for running transactions to finish.
     */
    private static final Duration CREATION = Duration.ofMinutes(1);

    private final ServerContext context;
    private final StandbySlotCopies copies;
    /**
     * Describes, by slot name, the data that a consumer has lost. An entry stays until the slot is removed from the
     * settings or the agent exits.
     */
    private final Map<String, String> losses = new TreeMap<>();
    /**
     * The last position of each slot that PostgreSQL has invalidated, by slot name. An entry stays until the slot has
     * been re-created.
     */
    private final Map<String, String> invalidated = new TreeMap<>();
    /** The data losses that have not yet been returned to a caller. */
    private final List<String> events = new ArrayList<>();

    public PermanentSlots(ServerContext context) {
        this.context = context;
        this.copies = new StandbySlotCopies(context);
    }

    /**
     * Reconciles the server's replication slots with the settings. This method blocks, but is cheap if there are no
     * permanent slots.
     *
     * @param primary the server that this server replicates from; empty if this server is the primary or there is no
     *     primary
     * @return messages about events that the operator must know of
     * @throws IOException if the slots cannot be reconciled now; the caller should retry
     */
    public List<String> reconcile(SettingsVersion version, Optional<Upstream> primary, Duration limit)
            throws IOException {
        List<PermanentSlot> wanted = version.settings().slots();
        if (wanted.isEmpty() && context.slotMarks().slots().isEmpty()) {
            return List.of();
        }
        Deadline deadline = Deadline.in(limit);
        try (ServerSession session = context.sessions().open(deadline)) {
            reconcile(session, version, primary, deadline);
        } catch (SQLException isDown) {
            // No state is lost: the next call reads the slots and their marks again.
            return List.of();
        }
        List<String> newEvents = List.copyOf(events);
        events.clear();
        return newEvents;
    }

    private void reconcile(
            ServerSession session, SettingsVersion version, Optional<Upstream> primary, Deadline deadline)
            throws IOException {
        List<PermanentSlot> wanted = version.settings().slots();
        List<String> problems = new ArrayList<>();
        try {
            SessionObservation observation = SessionObservation.of(session);
            if (!observation.isInRecovery() && context.slotMarks().isTakeoverInProgress()) {
                return;
            }
            if (context.slotMarks().isLatest(version.number())) {
                dropUnwanted(session, wanted, problems);
                context.slotMarks().recordVersion(version.number());
            }
            if (!observation.isInRecovery()) {
                for (PermanentSlot slot : wanted) {
                    reconcileOnPrimary(session, slot, observation.epoch(), problems);
                }
            } else if (primary.isPresent()) {
                copies.follow(session, wanted, primary.get(), problems, deadline);
            }
        } catch (SQLException | OperationFailed e) {
            throw new IOException("could not synchronize replication slots: " + e.getMessage(), e);
        }
        context.problems()
                .report(
                        TOPIC,
                        Stream.concat(
                                        problems.stream().map(ProblemCode.SLOT_NOT_READY::remark),
                                        losses.values().stream().map(ProblemCode.SLOT_DATA_LOST::remark))
                                .toList());
    }

    private void dropUnwanted(ServerSession session, List<PermanentSlot> wanted, List<String> problems)
            throws IOException, SQLException {
        Map<String, ReplicationSlot> present = ReplicationSlot.readAll(session);
        for (String slot : context.slotMarks().slots()) {
            if (wanted.stream().noneMatch(other -> other.name().equals(slot) && isNameAvailable(other, present))) {
                losses.remove(slot);
                ReplicationSlot.drop(session, slot);
                if (ReplicationSlot.readAll(session).containsKey(slot)) {
                    problems.add("slot " + slot
                            + " was removed from the settings and will be dropped when it is no longer in use");
                } else {
                    new SlotCopies(context).unstage(slot);
                    context.slotMarks().forget(slot);
                }
            }
        }
    }

    private static boolean isNameAvailable(PermanentSlot slot, Map<String, ReplicationSlot> present) {
        ReplicationSlot other = present.get(slot.name());
        return other == null || other.matches(slot);
    }

    private void reconcileOnPrimary(ServerSession session, PermanentSlot slot, Epoch epoch, List<String> problems)
            throws IOException, SQLException {
        boolean isInvalid = context.slotMarks().isInvalid(slot.name(), epoch);
        if (isInvalid) {
            ReplicationSlot.terminateConsumer(session, slot.name());
            ReplicationSlot.drop(session, slot.name());
            context.slotMarks().markInvalid(slot.name());
        }
        Map<String, ReplicationSlot> present = withoutLost(session, slot);
        if (!isNameAvailable(slot, present)) {
            problems.add("slot " + slot.name()
                    + " already exists with a different type, database or plugin: drop it, or choose another name");
            return;
        }
        if (present.containsKey(slot.name())) {
            if (isInvalid) {
                problems.add("slot " + slot.name() + " must be re-created, but is still in use");
                return;
            }
        } else if (!createMissing(session, slot, epoch, problems)) {
            return;
        }
        context.slotMarks().markValid(slot.name(), epoch);
        if (slot.isLogical()) {
            handleConsumerAhead(session, slot, present.get(slot.name()), epoch);
        }
    }

    /**
     * Drops the slot if PostgreSQL has invalidated it, and returns the remaining slots. An invalidated slot is
     * unusable, whatever position it reports.
     */
    private Map<String, ReplicationSlot> withoutLost(ServerSession session, PermanentSlot slot) throws SQLException {
        Map<String, ReplicationSlot> present = ReplicationSlot.readAll(session);
        ReplicationSlot here = present.get(slot.name());
        if (here == null || !here.isLost() || !here.matches(slot)) {
            return present;
        }
        invalidated.put(slot.name(), here.position().map(Lsn::toString).orElse("an unknown position"));
        ReplicationSlot.drop(session, slot.name());
        return ReplicationSlot.readAll(session);
    }

    /**
     * Creates the slot, and records a data loss if the slot existed before. Returns false if the slot cannot be created
     * now.
     */
    private boolean createMissing(ServerSession session, PermanentSlot slot, Epoch epoch, List<String> problems)
            throws IOException, SQLException {
        // A slot that was dropped manually also counts as lost.
        boolean isLost = context.slotMarks().slots().contains(slot.name());
        Optional<String> obstacle = ReplicationSlot.capacityProblem(session).or(() -> create(slot));
        if (obstacle.isPresent()) {
            problems.add("slot " + slot.name() + " could not be created yet: " + obstacle.get());
            return false;
        }
        String from = invalidated.remove(slot.name());
        if (isLost || from != null) {
            String gap = from == null ? "" : gap(session, slot, from);
            String loss = "slot " + slot.name() + " was re-created in epoch " + epoch + gap
                    + (slot.isLogical()
                            ? ": its consumer has missed changes and needs a new copy of the data"
                            : ": WAL that its consumer has not received may have been removed");
            losses.put(slot.name(), loss);
            events.add(loss);
        }
        return true;
    }

    private static String gap(ServerSession session, PermanentSlot slot, String from) throws SQLException {
        String to = Optional.ofNullable(ReplicationSlot.readAll(session).get(slot.name()))
                .flatMap(ReplicationSlot::position)
                .map(Lsn::toString)
                .orElse("now");
        return " because PostgreSQL had invalidated it, and lacks the WAL written from " + from + " to " + to;
    }

    /**
     * Handles a consumer whose position is beyond the end of this server's WAL. Such a consumer received more WAL from
     * the failed primary than a promotion skips, and PostgreSQL sends it nothing before that position. Records the loss
     * and advances the WAL to the consumer's position.
     */
    private void handleConsumerAhead(
            ServerSession session, PermanentSlot slot, @Nullable ReplicationSlot present, Epoch epoch)
            throws SQLException {
        SkippedWal wal = new SkippedWal(session);
        Lsn end = wal.end();
        if (present != null && !present.isWithin(end)) {
            String loss = "the consumer of slot " + slot.name() + " had received WAL up to "
                    + present.position().orElse(end)
                    + " that was lost with the previous primary: it has missed the transactions committed so far in epoch "
                    + epoch + " and needs a new copy of the data";
            if (!loss.equals(losses.put(slot.name(), loss))) {
                events.add(loss);
            }
            wal.skipTo(present.position().orElse(end));
        }
    }

    /** Creates the slot. Returns the error message on failure, or empty on success. */
    private Optional<String> create(PermanentSlot slot) {
        try (ServerSession session = context.sessions().open(ReplicationSlot.databaseOf(slot), Deadline.in(CREATION))) {
            if (slot.isLogical()) {
                session.rows(
                        "SELECT slot_name FROM pg_create_logical_replication_slot(?, ?)", slot.name(), slot.plugin());
            } else {
                session.rows("SELECT slot_name FROM pg_create_physical_replication_slot(?, true)", slot.name());
            }
            return Optional.empty();
        } catch (SQLException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}

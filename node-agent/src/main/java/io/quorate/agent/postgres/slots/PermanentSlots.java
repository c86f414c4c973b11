package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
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
 * The slots that every next primary has, too. On the primary they are made, and made anew when they were lost; a standby has copies that
 * follow ({@link StandbySlotCopies}). Used by one thread.
 */
public final class PermanentSlots {
    private static final String TOPIC = "slots";
    /** Of a logical slot: PostgreSQL waits for the transactions that are under way. */
    private static final Duration CREATION = Duration.ofMinutes(1);

    private final ServerContext on;
    private final StandbySlotCopies copies;
    /** What a consumer has lost, by the slot's name. Until the slot is taken out of the settings, or the agent ends. */
    private final Map<String, String> losses = new TreeMap<>();
    /** Up to where the consumer of a slot had come that PostgreSQL has invalidated, by its name, until there is another one. */
    private final Map<String, String> invalidated = new TreeMap<>();
    /** Losses that no caller knows of yet. */
    private final List<String> events = new ArrayList<>();

    public PermanentSlots(ServerContext on) {
        this.on = on;
        this.copies = new StandbySlotCopies(on);
    }

    /**
     * Cheap when there are none. Blocks.
     *
     * @param primary whom this server follows; empty when it is primary, or there is none
     * @return what happened that somebody has to know of, as sentences
     * @throws IOException when that is not possible now; to be tried again
     */
    public List<String> keep(SettingsVersion version, Optional<Upstream> primary, Duration limit) throws IOException {
        List<PermanentSlot> wanted = version.settings().slots();
        if (wanted.isEmpty() && on.slotMarks().slots().isEmpty()) {
            return List.of();
        }
        Deadline deadline = Deadline.in(limit);
        try (ServerSession session = on.sessions().open(deadline)) {
            keep(session, version, primary, deadline);
        } catch (SQLException isDown) {
            // Nothing is forgotten: the next call finds the slots and the marks as they are.
            return List.of();
        }
        List<String> news = List.copyOf(events);
        events.clear();
        return news;
    }

    private void keep(ServerSession session, SettingsVersion version, Optional<Upstream> primary, Deadline deadline)
            throws IOException {
        List<PermanentSlot> wanted = version.settings().slots();
        List<String> problems = new ArrayList<>();
        try {
            SessionLook look = SessionLook.of(session);
            if (!look.isInRecovery() && on.slotMarks().isInSuccession()) {
                return;
            }
            if (on.slotMarks().isLatest(version.number())) {
                dropUnwanted(session, wanted, problems);
                on.slotMarks().saw(version.number());
            }
            if (!look.isInRecovery()) {
                for (PermanentSlot slot : wanted) {
                    keepHere(session, slot, look.epoch(), problems);
                }
            } else if (primary.isPresent()) {
                copies.follow(session, wanted, primary.get(), problems, deadline);
            }
        } catch (SQLException | OperationFailed e) {
            throw new IOException("the slots cannot be looked after: " + e.getMessage(), e);
        }
        on.problems()
                .report(
                        TOPIC,
                        Stream.concat(
                                        problems.stream().map(ProblemCode.SLOT_NOT_READY::remark),
                                        losses.values().stream().map(ProblemCode.SLOT_DATA_LOST::remark))
                                .toList());
    }

    private void dropUnwanted(ServerSession session, List<PermanentSlot> wanted, List<String> problems)
            throws IOException, SQLException {
        Map<String, ReplicationSlot> present = ReplicationSlot.in(session);
        for (String slot : on.slotMarks().slots()) {
            if (wanted.stream().noneMatch(other -> other.name().equals(slot) && isFreeFor(other, present))) {
                losses.remove(slot);
                ReplicationSlot.drop(session, slot);
                if (ReplicationSlot.in(session).containsKey(slot)) {
                    problems.add("slot " + slot + " is in the settings no more, and dropped when nobody uses it");
                } else {
                    new SlotCopies(on).unstage(slot);
                    on.slotMarks().forget(slot);
                }
            }
        }
    }

    private static boolean isFreeFor(PermanentSlot slot, Map<String, ReplicationSlot> present) {
        ReplicationSlot other = present.get(slot.name());
        return other == null || other.isLike(slot);
    }

    private void keepHere(ServerSession session, PermanentSlot slot, Epoch epoch, List<String> problems)
            throws IOException, SQLException {
        boolean isUnsound = on.slotMarks().isUnsound(slot.name(), epoch);
        if (isUnsound) {
            ReplicationSlot.endConsumer(session, slot.name());
            ReplicationSlot.drop(session, slot.name());
            on.slotMarks().unsound(slot.name());
        }
        Map<String, ReplicationSlot> present = withoutLost(session, slot);
        if (!isFreeFor(slot, present)) {
            problems.add("slot " + slot.name() + " is there already, of another kind: drop it, or take another name");
            return;
        }
        if (present.containsKey(slot.name())) {
            if (isUnsound) {
                problems.add("slot " + slot.name() + " has to be made anew, and is in use");
                return;
            }
        } else if (!makeAnew(session, slot, epoch, problems)) {
            return;
        }
        on.slotMarks().sound(slot.name(), epoch);
        if (slot.isLogical()) {
            leadConsumerBack(session, slot, present.get(slot.name()), epoch);
        }
    }

    /** One that PostgreSQL has invalidated is of no use to anybody, whatever position it shows. */
    private Map<String, ReplicationSlot> withoutLost(ServerSession session, PermanentSlot slot) throws SQLException {
        Map<String, ReplicationSlot> present = ReplicationSlot.in(session);
        ReplicationSlot here = present.get(slot.name());
        if (here == null || !here.isLost() || !here.isLike(slot)) {
            return present;
        }
        invalidated.put(slot.name(), here.position().map(Lsn::toString).orElse("a place that is not known"));
        ReplicationSlot.drop(session, slot.name());
        return ReplicationSlot.in(session);
    }

    /** False when that is not possible now. */
    private boolean makeAnew(ServerSession session, PermanentSlot slot, Epoch epoch, List<String> problems)
            throws IOException, SQLException {
        // Also when somebody has dropped it by hand.
        boolean isLost = on.slotMarks().slots().contains(slot.name());
        Optional<String> obstacle = ReplicationSlot.lackOfRoom(session).or(() -> make(slot));
        if (obstacle.isPresent()) {
            problems.add("slot " + slot.name() + " is not there yet: " + obstacle.get());
            return false;
        }
        String from = invalidated.remove(slot.name());
        if (isLost || from != null) {
            String gap = from == null ? "" : gap(session, slot, from);
            String loss = "slot " + slot.name() + " was made anew in epoch " + epoch + gap
                    + (slot.isLogical()
                            ? ": its consumer lacks changes, and needs a new copy of the data"
                            : ": WAL that its consumer has not received may be gone");
            losses.put(slot.name(), loss);
            events.add(loss);
        }
        return true;
    }

    private static String gap(ServerSession session, PermanentSlot slot, String from) throws SQLException {
        String to = Optional.ofNullable(ReplicationSlot.in(session).get(slot.name()))
                .flatMap(ReplicationSlot::position)
                .map(Lsn::toString)
                .orElse("now");
        return " because PostgreSQL had invalidated it, and lacks what was written from " + from + " to " + to;
    }

    /** It was sent more of the lost primary's WAL than a promotion leaves out, and is sent nothing before that position now. */
    private void leadConsumerBack(
            ServerSession session, PermanentSlot slot, @Nullable ReplicationSlot present, Epoch epoch)
            throws SQLException {
        SkippedWal wal = new SkippedWal(session);
        Lsn end = wal.end();
        if (present != null && !present.isWithin(end)) {
            String loss = "the consumer of slot " + slot.name() + " had received WAL up to "
                    + present.position().orElse(end)
                    + " that was lost with the primary before: it lacks what was committed in epoch "
                    + epoch + " up to now, and needs a new copy of the data";
            if (!loss.equals(losses.put(slot.name(), loss))) {
                events.add(loss);
            }
            wal.skipTo(present.position().orElse(end));
        }
    }

    /** Why not; empty when it is there. */
    private Optional<String> make(PermanentSlot slot) {
        try (ServerSession session = on.sessions().open(ReplicationSlot.databaseOf(slot), Deadline.in(CREATION))) {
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

package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Has a standby's copies of slots follow the primary's, and says which of them a consumer could go on with after a failover.
 *
 * <p>A logical slot needs the rows that the catalogs had when the changes were made. Its copy lies behind it, so the primary may have removed
 * some that only the copy needs. With hot_standby_feedback it keeps them for this standby, from the moment at which its slot for the standby
 * says so; what it had removed by then was of no use to its own slot. So a copy is sound as soon as it needs nothing older than the
 * primary's slot did at that moment, and not before. Another primary begins from the start. Used by one thread.
 */
final class StandbySlotCopies {
    private static final Duration CONNECT = Duration.ofSeconds(2);
    /** Each time PostgreSQL reads again from the eldest transaction on that was under way. */
    private static final Duration ADVANCE = Duration.ofMinutes(1);
    /** The connection, a lack of something, somebody who ended it: no fault of the copy's. */
    private static final Pattern PASSING = Pattern.compile("null|(08|40|53|57).*");

    private static final String IN_USE = "55006";
    /** Looks, five seconds apart: the standby tells its primary what it needs every ten seconds. */
    private static final int PATIENCE = 12;

    /** Bytes of WAL. */
    private static final long LONGEST_STEP = 128L << 20;

    private final ServerContext on;
    private Epoch followed = Epoch.NONE;
    /** What the primary's slot needed when it began to keep rows for this standby. */
    private final Map<String, Integer> kept = new HashMap<>();

    private final Map<String, Integer> looksBehind = new HashMap<>();

    StandbySlotCopies(ServerContext on) {
        this.on = on;
    }

    void follow(
            ServerSession session,
            List<PermanentSlot> wanted,
            Upstream upstream,
            List<String> problems,
            Deadline deadline)
            throws IOException, SQLException, OperationFailed {
        if (!upstream.epoch().equals(followed)) {
            kept.clear();
            followed = upstream.epoch();
        }
        String password = on.secrets().replicationPassword();
        try (ServerSession primary = on.sessions().openUpstream(upstream, password, deadline.atMost(CONNECT))) {
            // First: what the primary's slots need is to be of a later moment.
            Optional<Integer> feedback = Optional.ofNullable(ReplicationSlot.in(primary)
                            .get(UpstreamConfig.slotOf(on.settings().node())))
                    .flatMap(ReplicationSlot::catalogXmin);
            Map<String, ReplicationSlot> originals = ReplicationSlot.in(primary);
            for (PermanentSlot slot : wanted) {
                ReplicationSlot original = originals.get(slot.name());
                // One that is lost is made anew there, and has nothing to copy until then.
                if (original != null && original.isLike(slot) && !original.isLost()) {
                    follow(session, primary, slot, original, feedback, problems);
                }
            }
        }
    }

    /** One that cannot follow keeps no other from it. */
    private void follow(
            ServerSession session,
            ServerSession primary,
            PermanentSlot slot,
            ReplicationSlot original,
            Optional<Integer> feedback,
            List<String> problems)
            throws IOException {
        try {
            ReplicationSlot copy = ReplicationSlot.in(session).get(slot.name());
            if (copy == null) {
                begin(session, primary, slot, original, problems);
            } else if (copy.isLost()) {
                replace(session, slot, "PostgreSQL has invalidated it", problems);
            } else if (!hasWalFor(session, copy)) {
                replace(session, slot, "its WAL is not here", problems);
            } else if (copy.isWithin(Lsn.parse(session.text("SELECT pg_last_wal_replay_lsn()::text")))
                    && advance(slot, original, copy, problems)) {
                mark(slot, original, copy, feedback, problems);
            }
        } catch (SQLException e) {
            isBehind(slot, "it does not follow the primary's (" + e.getMessage() + ")", problems);
        }
    }

    private boolean hasWalFor(ServerSession session, ReplicationSlot slot) throws IOException, SQLException {
        if (slot.start().isEmpty()) {
            // Not used yet; or PostgreSQL has given it up.
            return slot.position().isEmpty();
        }
        return new WalSegments(on.files().wal()).reachBackTo(slot.start().get(), WalSegments.bytes(session));
    }

    private void begin(
            ServerSession session,
            ServerSession primary,
            PermanentSlot slot,
            ReplicationSlot original,
            List<String> problems)
            throws IOException, SQLException {
        Optional<String> obstacle = ReplicationSlot.lackOfRoom(session);
        if (obstacle.isEmpty() && slot.isLogical() && !hasWalFor(session, original)) {
            obstacle = Optional.of("its consumer is so far behind that this node has not all of its WAL");
        }
        if (obstacle.isPresent()) {
            on.slotMarks().unsound(slot.name(), followed);
            new SlotCopies(on).unstage(slot.name());
            problems.add("slot " + slot.name() + " has no copy here: " + obstacle.get());
        } else if (slot.isLogical()) {
            kept.remove(slot.name());
            new SlotCopies(on).stage(primary, slot.name(), followed);
        } else {
            session.rows("SELECT slot_name FROM pg_create_physical_replication_slot(?, true)", slot.name());
            on.slotMarks().unsound(slot.name(), followed);
        }
    }

    private void replace(ServerSession session, PermanentSlot slot, String reason, List<String> problems)
            throws IOException, SQLException {
        problems.add("slot " + slot.name() + " has to be copied again: " + reason);
        on.slotMarks().unsound(slot.name(), followed);
        if (on.slotMarks().isUnsound(slot.name())) {
            ReplicationSlot.drop(session, slot.name());
        }
    }

    /** False when nothing can be said of the copy, or it was of no use, and is dropped. */
    private boolean advance(PermanentSlot slot, ReplicationSlot original, ReplicationSlot copy, List<String> problems)
            throws IOException, SQLException {
        if (original.position().isEmpty()
                || copy.position()
                        .filter(position -> !original.position().get().isAfter(position))
                        .isPresent()) {
            return true;
        }
        // In steps: one that takes longer than there is time for would begin again and again.
        long step = copy.position().map(Lsn::value).orElse(0L) + LONGEST_STEP;
        Lsn target = new Lsn(Math.min(original.position().get().value(), step));
        try (ServerSession session = on.sessions().open(ReplicationSlot.databaseOf(slot), Deadline.in(ADVANCE))) {
            return advance(session, slot, target, problems);
        }
    }

    private boolean advance(ServerSession session, PermanentSlot slot, Lsn target, List<String> problems)
            throws IOException, SQLException {
        try {
            session.rows(
                    "SELECT end_lsn::text FROM pg_replication_slot_advance(?, ?::pg_lsn)",
                    slot.name(),
                    target.toString());
            return true;
        } catch (SQLException e) {
            String state = String.valueOf(e.getSQLState());
            if (PASSING.matcher(state).matches()) {
                throw e;
            }
            if (state.equals(IN_USE)) {
                // Who receives from it here moves it, too.
                return !slot.isLogical();
            }
            replace(session, slot, String.valueOf(e.getMessage()), problems);
            return false;
        }
    }

    private void mark(
            PermanentSlot slot,
            ReplicationSlot original,
            ReplicationSlot copy,
            Optional<Integer> feedback,
            List<String> problems)
            throws IOException {
        // The primary goes on keeping what this standby has asked it for, also while an agent or a server starts again.
        boolean staysSound = on.slotMarks().isSound(slot.name(), followed) && feedback.isPresent();
        boolean isSound = slot.isLogical()
                ? staysSound || isSound(slot.name(), original, copy, feedback)
                : isBehind(copy, original);
        if (isSound) {
            on.slotMarks().sound(slot.name(), followed);
            looksBehind.remove(slot.name());
            return;
        }
        on.slotMarks().unsound(slot.name(), followed);
        isBehind(
                slot,
                "it is not sound: if this node became primary, the slot would be made anew, and its consumer lack changes",
                problems);
    }

    /** Told when it lasts. */
    private void isBehind(PermanentSlot slot, String reason, List<String> problems) {
        if (looksBehind.merge(slot.name(), 1, Integer::sum) > PATIENCE) {
            problems.add("the copy of slot " + slot.name() + " is of no use yet: " + reason);
        }
    }

    /** What the original still needs is there for the copy's consumer, too. */
    private static boolean isBehind(ReplicationSlot copy, ReplicationSlot original) {
        return copy.position().isPresent()
                && original.position().filter(copy::isWithin).isPresent();
    }

    private boolean isSound(String slot, ReplicationSlot original, ReplicationSlot copy, Optional<Integer> feedback) {
        if (!isBehind(copy, original)
                || copy.catalogXmin().isEmpty()
                || original.catalogXmin().isEmpty()) {
            return false;
        }
        int needed = copy.catalogXmin().get();
        if (feedback.filter(xid -> !ReplicationSlot.isBefore(needed, xid)).isEmpty()) {
            return false;
        }
        int since = kept.computeIfAbsent(slot, unused -> original.catalogXmin().get());
        return !ReplicationSlot.isBefore(needed, since);
    }
}

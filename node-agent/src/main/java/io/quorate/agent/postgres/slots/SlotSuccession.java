package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a promotion does with the slots that are the same on all nodes, before any client is let in: copies that are not sound are dropped, and
 * {@link PermanentSlots} makes them anew.
 */
public final class SlotSuccession implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SlotSuccession.class);

    /** No failover waits longer for slots. What takes longer costs a logical slot: its consumer then needs a new copy of the data. */
    private static final Duration LIMIT = Duration.ofSeconds(5);

    /**
     * Bytes of WAL. A consumer may have been sent commits that no standby had. It asks for what comes after them, by their position, and would
     * not be sent what this server writes before that.
     */
    private static final long LEAD = 16L << 20;

    private final ServerContext on;
    /** That the server belongs to until it is promoted. */
    private final Epoch before;

    /** Before the promotion. Until this is closed, {@link PermanentSlots} leaves the slots of a primary alone. */
    public SlotSuccession(ServerContext on) throws IOException {
        this.on = on;
        this.before = EpochSetting.lastIn(on.files().epoch());
        on.slotMarks().inSuccession(true);
    }

    @Override
    public void close() {
        on.slotMarks().inSuccession(false);
    }

    /** After it. What fails here fails no promotion: the marks say which slots are not sound. */
    public void run(Epoch epoch, Deadline deadline) {
        try {
            List<PermanentSlot> wanted = on.shared().recorded().settings().slots();
            if (!wanted.isEmpty()) {
                on.slotMarks().succeed(before, epoch, wanted);
                settle(wanted, epoch, deadline.atMost(LIMIT));
            }
        } catch (IOException | SQLException | RuntimeException e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .setCause(e)
                    .log("the slots of the primary before are not looked after yet");
        }
    }

    private void settle(List<PermanentSlot> wanted, Epoch epoch, Deadline deadline) throws IOException, SQLException {
        List<String> taken = new ArrayList<>();
        try (ServerSession session = on.sessions().open(deadline)) {
            for (PermanentSlot slot : wanted) {
                boolean isUnsound = on.slotMarks().isUnsound(slot.name());
                if (isUnsound || slot.isLogical()) {
                    free(session, slot, isUnsound, deadline);
                }
                if (!isUnsound && slot.isLogical() && on.slotMarks().isSound(slot.name(), before)) {
                    taken.add(slot.name());
                }
            }
            // A primary that is promoted again in its own epoch has all that it sent.
            if (!taken.isEmpty() && !before.equals(epoch)) {
                new SkippedWal(session).skip(LEAD);
            }
        }
        for (String slot : taken) {
            on.slotMarks().sound(slot, epoch);
        }
    }

    /** Also from this agent, which may be moving it. One that is left though it is not sound is dropped later, by its mark. */
    private void free(ServerSession session, PermanentSlot slot, boolean isUnsound, Deadline deadline) {
        try {
            if (!deadline.hasPassed()) {
                ReplicationSlot.endConsumer(session, slot.name());
                if (isUnsound) {
                    ReplicationSlot.drop(session, slot.name());
                }
            }
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("slot", slot.name())
                    .addKeyValue("reason", e.getMessage())
                    .log("a slot could not be freed");
        }
    }
}

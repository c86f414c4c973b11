package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.Promotion;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes over the replication slots during a promotion, before the server accepts client connections. Slot copies that
 * are not valid for failover are dropped, and each lost logical slot gets a placeholder.
 */
public final class SlotTakeover implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SlotTakeover.class);

    /**
     * The longest time that a failover waits for slots. A logical slot that is not taken over in this time is lost, and
     * its consumer then needs a new copy of the data.
     */
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private static final Duration CONTROL_DATA = Duration.ofSeconds(1);

    /**
     * The number of WAL bytes to skip after a promotion. A consumer may have received commits that no standby had. It
     * requests changes after that position, so it would never receive what this server writes before that position.
     */
    private static final long SKIP_BYTES = 16L << 20;

    private final ServerContext context;
    /** The epoch that the server belongs to until it is promoted. */
    private final Epoch previousEpoch;

    /** True if the previous primary is known to have run without logical decoding, so that it had no logical slot. */
    private final boolean wasWithoutDecoding;

    /**
     * Starts the takeover, and must be called before the promotion. Until this object is closed, {@link ConsumerSlots}
     * does not touch the slots of a primary.
     */
    public SlotTakeover(ServerContext context) throws IOException, InterruptedException {
        this.context = context;
        this.previousEpoch = EpochSetting.lastIn(context.files().epoch());
        this.wasWithoutDecoding = isWithoutDecoding(context);
        context.slotMarks().setTakeoverInProgress(true);
    }

    /** Reads the primary's WAL level, which a promotion overwrites. Does so only if a logical slot has no mark. */
    private static boolean isWithoutDecoding(ServerContext context) throws InterruptedException {
        Path data = context.files().data();
        try {
            Set<String> known = context.slotMarks().slots();
            return context.shared().recorded().settings().slots().stream()
                            .anyMatch(slot -> slot.isLogical() && !known.contains(slot.name()))
                    && DataDirectoryProbe.majorVersion(data)
                            .filter(major -> !MajorVersions.decodesAtReplicaLevel(major))
                            .isPresent()
                    && context.programs()
                            .controlData(data, Deadline.in(CONTROL_DATA))
                            .walLevel()
                            .equals("replica");
        } catch (IOException | OperationFailed | RuntimeException unknown) {
            // A slot must not prevent a promotion. It then counts as lost, which is reported.
            return false;
        }
    }

    /**
     * Returns the permanent slots that may have been lost. A slot without a mark is new if this node was the primary
     * itself, or if the previous primary could not create it.
     */
    private List<PermanentSlot> slotsAtRisk() throws IOException {
        Set<String> known = context.slotMarks().slots();
        boolean wasPrimary =
                previousPrimary().equals(Optional.of(context.settings().node()));
        return context.shared().recorded().settings().slots().stream()
                .filter(slot ->
                        known.contains(slot.name()) || !(wasPrimary || (slot.isLogical() && wasWithoutDecoding)))
                .toList();
    }

    private Optional<NodeId> previousPrimary() {
        return context.cluster().get().stream()
                .flatMap(state -> state.history().stream())
                .filter(promotion -> promotion.epoch().equals(previousEpoch))
                .map(Promotion::holder)
                .findFirst();
    }

    /**
     * Drops the copies from which a consumer could miss transactions, so that they count as lost. A primary that starts
     * again has its own slots, although they are flagged as synchronized.
     */
    private void dropUnverifiedCopies(Deadline deadline) throws IOException, SQLException {
        SynchronizedCopies verification = new SynchronizedCopies(context);
        if (previousPrimary()
                        .filter(node -> !node.equals(context.settings().node()))
                        .isEmpty()
                || !verification.mayBeAffected()
                || !ConsumerSlots.hasSlots(context)) {
            return;
        }
        try (ServerSession session = context.sessions().openQuickly(deadline)) {
            for (ReplicationSlot copy : ReplicationSlot.readAll(session).values()) {
                if (verification.isUnverified(session, copy)) {
                    if (context.slotMarks().slots().contains(copy.name())) {
                        context.slotMarks().markInvalid(copy.name());
                    }
                    ReplicationSlot.drop(session, copy.name());
                }
            }
        }
    }

    @Override
    public void close() {
        context.slotMarks().setTakeoverInProgress(false);
    }

    /**
     * Takes over the slots after the promotion. A failure here does not fail the promotion, because the slot marks
     * record which slots are not valid.
     */
    public void run(Epoch epoch, Deadline deadline) {
        try {
            List<PermanentSlot> wanted = slotsAtRisk();
            List<String> invalid = new ArrayList<>();
            for (PermanentSlot slot : wanted) {
                if (context.slotMarks().isInvalid(slot.name())) {
                    invalid.add(slot.name());
                }
            }
            if (!wanted.isEmpty()) {
                context.slotMarks().takeOver(previousEpoch, epoch, wanted);
            }
            Deadline limit = deadline.atMost(LIMIT);
            dropUnverifiedCopies(limit);
            if (!wanted.isEmpty() || !new SeenSlots(context).names().isEmpty()) {
                takeOver(wanted, invalid, epoch, limit);
            }
        } catch (IOException | SQLException | RuntimeException e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .setCause(e)
                    .log("could not take over the replication slots of the previous primary yet");
        }
    }

    /**
     * Takes over the slots.
     *
     * @param invalid the permanent slots that were marked invalid. PostgreSQL checks a synchronized copy itself, so that
     *     needs no mark of the previous epoch
     */
    private void takeOver(List<PermanentSlot> wanted, List<String> invalid, Epoch epoch, Deadline deadline)
            throws IOException, SQLException {
        List<String> taken = new ArrayList<>();
        try (ServerSession session = context.sessions().open(deadline)) {
            Map<String, ReplicationSlot> present = ReplicationSlot.readAll(session);
            for (PermanentSlot slot : wanted) {
                ReplicationSlot copy = present.get(slot.name());
                if (copy != null && copy.isSynced() && copy.isUsableFailoverSlot() && !invalid.contains(slot.name())) {
                    context.slotMarks().markValid(slot.name(), previousEpoch);
                }
                boolean isInvalid = context.slotMarks().isInvalid(slot.name());
                if (isInvalid || slot.isLogical()) {
                    free(session, slot, isInvalid, deadline);
                }
                if (slot.isLogical()) {
                    ReplicationSlot.createPlaceholder(context, session, slot.name());
                    if (context.slotMarks().isValid(slot.name(), previousEpoch)) {
                        taken.add(slot.name());
                    }
                }
            }
            new SeenSlots(context).replaceLost(session, epoch);
            // Advance the WAL position, because a logical consumer may be ahead of this server and would miss new
            // commits. A primary that is promoted again in its own epoch still has all the WAL that it sent.
            boolean hasConsumer =
                    !taken.isEmpty() || present.values().stream().anyMatch(ReplicationSlot::isUsableFailoverSlot);
            if (hasConsumer && !previousEpoch.equals(epoch) && !hasAllEarlierWal(epoch)) {
                new SkippedWal(session).skip(SKIP_BYTES);
            }
        }
        for (String slot : taken) {
            context.slotMarks().markValid(slot, epoch);
        }
    }

    /** Returns true after a switchover, in which this node has received the previous primary's WAL up to its shutdown. */
    private boolean hasAllEarlierWal(Epoch epoch) {
        Optional<NodeId> self = Optional.of(context.settings().node());
        return context.cluster()
                .get()
                .flatMap(ClusterState::lease)
                .filter(lease -> lease.epoch().equals(epoch) && lease.possibleLossBytes() == 0)
                .flatMap(Lease::predecessor)
                .filter(end -> end.positionIsFinal() && end.successor().equals(self))
                .isPresent();
    }

    /**
     * Terminates the session that uses the slot, which may be this agent advancing it, and drops the slot if it is not
     * valid. If that fails, the slot's mark causes it to be dropped later.
     */
    private void free(ServerSession session, PermanentSlot slot, boolean isInvalid, Deadline deadline) {
        try {
            if (!deadline.hasPassed()) {
                ReplicationSlot.terminateConsumer(session, slot.name());
                if (isInvalid) {
                    ReplicationSlot.drop(session, slot.name());
                }
            }
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("slot", slot.name())
                    .addKeyValue("reason", e.getMessage())
                    .log("could not release a replication slot");
        }
    }
}

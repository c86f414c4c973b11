package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.SlotMarks;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the primary's logical slots that are not permanent, so that the next primary can determine which of them it has
 * lost. A slot that disappears within an epoch was dropped by its user. {@link Epoch#NONE} marks a name that this node
 * has not seen on a primary.
 */
public final class SeenSlots {
    /** Orders the changes in a standby cluster, which two threads make through their own instances. */
    private static final Object FOLLOWING = new Object();

    private final ServerContext context;
    private final SlotMarks marks;

    public SeenSlots(ServerContext context) {
        this.context = context;
        this.marks = new SlotMarks(context.files().seenSlots(), context.writer());
    }

    public Set<String> names() throws IOException {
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

    /**
     * Records the logical slots of a source host, which the promotion of this cluster loses. Each new host or timeline of the
     * source begins an epoch, so a slot that the source has lost itself stays recorded, as do those from before a demotion.
     *
     * @param isPrimary false for a standby, on which a missing slot does not show that its user has dropped it
     */
    public void followSource(ServerSession source, boolean isPrimary, Epoch epoch, Deadline deadline)
            throws IOException, SQLException {
        Map<String, ReplicationSlot> present = ReplicationSlot.readAll(source);
        Set<String> known = names();
        for (ReplicationSlot slot : present.values()) {
            if (slot.isLogical() || (slot.isEmpty() && known.contains(slot.name()))) {
                context.writer().makeDirectory(context.files().state());
                synchronized (FOLLOWING) {
                    marks.markValid(slot.name(), isPrimary ? epoch : Epoch.NONE);
                }
            }
        }
        for (String name : known) {
            if (isPrimary && !present.containsKey(name) && marks.isValid(name, epoch)) {
                synchronized (FOLLOWING) {
                    dropPlaceholder(name, deadline);
                    marks.forget(name);
                }
            }
        }
    }

    /**
     * Blocks the recorded names on a node that follows a source, so that a consumer that is moved early cannot create its
     * slot there. This waits until the node has dropped the slots from before a demotion.
     */
    void blockWhileFollowing(ServerSession session) throws IOException, SQLException {
        Epoch followed = SessionObservation.of(session).epoch();
        if (context.cluster()
                        .standby()
                        .filter(standby -> followed.number() > standby.since().number())
                        .isPresent()
                && FailoverSlots.canDecode(session)) {
            synchronized (FOLLOWING) {
                for (String name : names()) {
                    ReplicationSlot.createPlaceholder(context, session, name);
                }
            }
        }
    }

    /** Returns a warning if a promotion of this server could not give each recorded name a placeholder. */
    public Optional<String> capacityWarning(ServerSession session) throws IOException, SQLException {
        Set<String> all = names();
        all.addAll(ReplicationSlot.readAll(session).keySet());
        int count = ReplicationSlot.countForeign(all);
        return count + ReplicationSlot.standbys(context) > ReplicationSlot.maximum(session)
                ? Optional.of("max_replication_slots is too low for the source's logical slots: raise it to "
                        + (count + SettingsRules.OWN_SLOTS) + " and restart the nodes before you move the consumers")
                : Optional.empty();
    }

    private void dropPlaceholder(String name, Deadline deadline) throws IOException, SQLException {
        if (new SlotFiles(context.files().data(), context.writer()).isPhysical(name)) {
            try (ServerSession session = context.sessions().open(deadline)) {
                ReplicationSlot own = ReplicationSlot.readAll(session).get(name);
                if (own != null && own.isEmpty()) {
                    ReplicationSlot.drop(session, name);
                }
            }
        }
    }

    /** Records the logical slots of the stopped server before a demotion drops them, and returns the names to block. */
    public Set<String> beforeDemotion() throws IOException {
        SlotFiles present = new SlotFiles(context.files().data(), context.writer());
        Set<String> lost = names();
        lost.retainAll(present.names());
        for (String name : present.logicalSlots()) {
            lost.add(name);
            if (!isAmong(name, context.shared().recorded().settings().slots())) {
                synchronized (FOLLOWING) {
                    marks.markValid(name, Epoch.NONE);
                }
            }
        }
        return lost;
    }

    /** Creates placeholders on a demoted server, because from version 16 on a consumer can create its slot on a standby. */
    public void block(Set<String> lost, Deadline deadline) throws SQLException {
        for (String name : lost) {
            try (ServerSession session = context.sessions().open(deadline)) {
                ReplicationSlot.createPlaceholder(context, session, name);
            }
        }
    }

    /**
     * Creates a placeholder for each slot of an earlier primary that this one lacks. If no slot was free for a placeholder,
     * the consumer may since have created its slot again, behind the gap. Such a slot is dropped.
     */
    void replaceLost(ServerSession session, Epoch epoch) throws IOException, SQLException {
        for (String name : names()) {
            if (marks.isValid(name, epoch)) {
                continue;
            }
            if (isRecreated(ReplicationSlot.readAll(session).get(name), epoch)) {
                ReplicationSlot.terminateConsumer(session, name);
                ReplicationSlot.drop(session, name);
            }
            ReplicationSlot.createPlaceholder(context, session, name);
            if (!ReplicationSlot.readAll(session).containsKey(name)) {
                marks.markMissing(name, epoch);
            }
        }
    }

    private boolean isRecreated(@Nullable ReplicationSlot slot, Epoch epoch) throws IOException {
        return slot != null && slot.isLogical() && marks.isMissing(slot.name(), epoch);
    }

    /** Returns the lost slots for whose placeholders {@link #replaceLost} has found no room. */
    List<String> withoutPlaceholder(Map<String, ReplicationSlot> present, List<PermanentSlot> permanent, Epoch epoch)
            throws IOException {
        List<String> lost = new ArrayList<>();
        for (String name : names()) {
            if ((!present.containsKey(name) || isRecreated(present.get(name), epoch))
                    && !isAmong(name, permanent)
                    && !marks.isValid(name, epoch)) {
                lost.add(name);
            }
        }
        return lost;
    }

    /**
     * Records on a standby the losses that the primary has reported, and returns those without a placeholder. A report can be
     * outdated, so a missing placeholder counts only while the primary has no free slot for it.
     */
    List<String> learnLosses(
            ServerSession primary,
            Map<String, ReplicationSlot> onPrimary,
            List<PermanentSlot> permanent,
            List<String> reported)
            throws IOException, SQLException {
        List<String> unblocked = new ArrayList<>();
        for (String name : reported) {
            ReplicationSlot slot = onPrimary.get(name);
            if (!isAmong(name, permanent)
                    && (slot == null ? !ReplicationSlot.fitsPlaceholder(context, primary) : slot.isEmpty())) {
                marks.markValid(name, Epoch.NONE);
                if (slot == null) {
                    unblocked.add(name);
                }
            }
        }
        return unblocked;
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
                .filter(slot -> !isAmong(slot.name(), permanent) && !lost.contains(slot.name()))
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

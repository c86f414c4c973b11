package io.quorate.agent.postgres.slots;

import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.observation.SlotReport.Slot;
import io.quorate.agent.core.observation.SlotReport.Status;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Maintains and reports the replication slots of consumers outside the cluster. A slot is protected if it is permanent,
 * or a failover slot. The primary has the slots, and a standby has copies ({@link StandbySlotCopies}). Not thread-safe.
 */
public final class ConsumerSlots {
    private static final String TOPIC = "slots";

    private final ServerContext context;
    private final FailoverSlots failover;
    private final SeenSlots seen;
    private final PermanentSlots permanent;
    private final StandbySlotCopies copies;

    /** The losses that have been returned as events, and still exist. */
    private Set<String> announced = Set.of();

    public ConsumerSlots(ServerContext context) {
        this.context = context;
        this.failover = new FailoverSlots(context);
        this.seen = new SeenSlots(context);
        this.permanent = new PermanentSlots(context, failover);
        this.copies = new StandbySlotCopies(context, failover, seen);
    }

    /** Returns the names of the primary's protected slots that still have their position. */
    public static List<String> protectedNames(ServerContext context, Deadline deadline)
            throws IOException, SQLException {
        if (!hasSlots(context)) {
            return List.of();
        }
        List<PermanentSlot> wanted = context.shared().recorded().settings().slots();
        try (ServerSession session = context.sessions().open(deadline)) {
            return ReplicationSlot.readAll(session).values().stream()
                    .filter(slot -> slot.isUsableFailoverSlot()
                            || (!slot.isLost()
                                    && wanted.stream()
                                            .anyMatch(each -> each.name().equals(slot.name()) && slot.matches(each))))
                    .map(ReplicationSlot::name)
                    .toList();
        }
    }

    /** Returns the names of the primary's logical slots that still have their position, and that no standby copies. */
    public static List<String> unprotectedNames(ServerContext context, List<PermanentSlot> permanent, Deadline deadline)
            throws IOException, SQLException {
        if (!hasSlots(context)) {
            return List.of();
        }
        try (ServerSession session = context.sessions().open(deadline)) {
            return ReplicationSlot.readAll(session).values().stream()
                    .filter(slot -> slot.isLogical() && !slot.isLost() && !slot.isFailover() && !slot.isTemporary())
                    .map(ReplicationSlot::name)
                    .filter(name ->
                            permanent.stream().noneMatch(each -> each.name().equals(name)))
                    .toList();
        }
    }

    /** Returns the names of the server's logical slots that still have their position. */
    public static List<String> logicalNames(ServerSession session) throws SQLException {
        return ReplicationSlot.readAll(session).values().stream()
                .filter(slot -> slot.isLogical() && !slot.isLost())
                .map(ReplicationSlot::name)
                .toList();
    }

    /** Returns true if the data directory has slots other than those of the nodes. This needs no session. */
    public static boolean hasSlots(ServerContext context) throws IOException {
        try {
            return !new SlotFiles(context.files().data(), context.writer())
                    .userSlots()
                    .isEmpty();
        } catch (NoSuchFileException noDataDirectory) {
            return false;
        }
    }

    /**
     * Reconciles the server's replication slots with the settings and with the primary. This method blocks, but opens no
     * session if there are no slots.
     *
     * @param primary the server that this server replicates from; empty if this server is the primary or there is no
     *     primary
     * @param others the last report of each other data node; empty for an agent that has sent none
     * @return messages about lost slots that have not been returned before
     * @throws IOException if the slots cannot be reconciled now; the caller should retry
     */
    public List<String> reconcile(
            SettingsVersion version, Optional<Upstream> primary, List<Optional<SlotReport>> others, Duration limit)
            throws IOException {
        boolean isFollowing = context.cluster().isFollowing();
        Optional<ServerSession> opened =
                (isFollowing ? seen.names().isEmpty() : isIdle(version, others)) ? Optional.empty() : open(limit);
        if (opened.isEmpty()) {
            context.problems().slots(SlotReport.NONE);
            return isFollowing ? report(List.of(), List.of()) : List.of();
        }
        List<String> problems = new ArrayList<>();
        List<String> losses = new ArrayList<>();
        try (ServerSession session = opened.get()) {
            if (isFollowing) {
                context.problems().slots(SlotReport.NONE);
                seen.blockWhileFollowing(session);
                return report(problems, losses);
            }
            SessionObservation observation = SessionObservation.of(session);
            if (!observation.isInRecovery() && context.slotMarks().isTakeoverInProgress()) {
                return List.of();
            }
            List<PermanentSlot> wanted = permanent.wantedIn(version);
            permanent.dropUnwanted(session, version, observation.isInRecovery(), problems);
            if (!observation.isInRecovery()) {
                Epoch epoch = observation.epoch();
                boolean isNative = failover.areSupported() && others.stream().allMatch(Optional::isPresent);
                List<Slot> slots = new ArrayList<>(permanent.reconcile(session, wanted, epoch, isNative, problems));
                slots.addAll(otherSlots(session, wanted, epoch));
                context.problems().slots(new SlotReport(epoch, slots));
                slots.stream()
                        .map(Slot::detail)
                        .filter(detail -> !detail.isEmpty())
                        .forEach(losses::add);
                configurePrimary(session, epoch, others);
            } else if (primary.isPresent()) {
                List<String> lost = others.stream()
                        .flatMap(Optional::stream)
                        .filter(report -> report.epoch().equals(primary.get().epoch()))
                        .flatMap(report -> report.names(Status.LOST).stream())
                        .toList();
                context.problems()
                        .slots(copies.follow(session, observation, wanted, lost, primary.get(), Deadline.in(limit)));
                if (observation.replayDelay().isPresent()
                        && ReplicationSlot.readAll(session).values().stream().anyMatch(ReplicationSlot::isSynced)) {
                    problems.add(
                            "this delayed standby has copies of failover slots, which retain WAL: run 'clusterctl restart "
                                    + context.settings().node() + "' to remove them");
                }
            }
        } catch (SQLException | OperationFailed e) {
            throw new IOException("could not synchronize replication slots: " + e.getMessage(), e);
        }
        return report(problems, losses);
    }

    private boolean isIdle(SettingsVersion version, List<Optional<SlotReport>> others) throws IOException {
        boolean isIdle = version.settings().slots().isEmpty()
                && others.stream()
                        .flatMap(Optional::stream)
                        .allMatch(report -> report.slots().isEmpty())
                && context.slotMarks().slots().isEmpty()
                && seen.names().isEmpty()
                && !failover.isSynchronizing()
                && !hasSlots(context);
        if (isIdle) {
            var _ = report(List.of(), List.of());
        }
        return isIdle;
    }

    private Optional<ServerSession> open(Duration limit) {
        try {
            return Optional.of(context.sessions().open(Deadline.in(limit)));
        } catch (SQLException isDown) {
            // No state is lost: the next call reads the slots and their marks again.
            return Optional.empty();
        }
    }

    /** Describes the primary's logical slots that are not permanent. */
    private List<Slot> otherSlots(ServerSession session, List<PermanentSlot> wanted, Epoch epoch)
            throws IOException, SQLException {
        seen.replaceLost(session, epoch);
        List<Slot> slots = new ArrayList<>();
        Map<String, ReplicationSlot> present = ReplicationSlot.readAll(session);
        List<String> lost = seen.withoutPlaceholder(present, wanted, epoch);
        for (String name : lost) {
            slots.add(
                    new Slot(
                            name,
                            "",
                            "",
                            Status.LOST,
                            SlotLoss.missing(name).orElseThrow()
                                    + "; increase max_replication_slots or drop an unused slot, so that its name can be blocked"));
        }
        for (ReplicationSlot slot : seen.update(present, wanted, epoch, lost)) {
            Optional<String> loss = slot.isFailover() || !slot.isLogical() || slot.isLost()
                    ? SlotLoss.of(context, session, slot)
                    : Optional.empty();
            slots.add(loss.map(what -> slot.describe(
                            Status.LOST, what + "; drop the slot with pg_drop_replication_slot or DROP SUBSCRIPTION"))
                    .orElseGet(() -> slot.describe(slot.isFailover() ? Status.PROTECTED : Status.UNPROTECTED, "")));
        }
        return slots;
    }

    private void configurePrimary(ServerSession session, Epoch epoch, List<Optional<SlotReport>> others)
            throws IOException, SQLException {
        if (!failover.areSupported()) {
            return;
        }
        List<ReplicationSlot> slots = ReplicationSlot.readAll(session).values().stream()
                .filter(ReplicationSlot::isUsableFailoverSlot)
                .toList();
        failover.setSynchronizing(session, !slots.isEmpty());
        // An agent of an earlier version may have chosen the synchronous standbys without this list.
        if (context.live().writeStandbySlots(epoch)) {
            FailoverSlots.reload(session);
        }
        // A slot releases old catalog rows only at such a record, which PostgreSQL writes every 15 s.
        if (slots.stream().anyMatch(ReplicationSlot::isActive)
                && others.stream()
                        .flatMap(Optional::stream)
                        .anyMatch(report -> !report.names(Status.NOT_READY).isEmpty())) {
            session.execute("SELECT pg_log_standby_snapshot()");
        }
    }

    private List<String> report(List<String> problems, List<String> losses) {
        context.problems()
                .report(
                        TOPIC,
                        Stream.concat(
                                        problems.stream().map(ProblemCode.SLOT_NOT_READY::remark),
                                        losses.stream().map(ProblemCode.SLOT_DATA_LOST::remark))
                                .toList());
        List<String> events =
                losses.stream().filter(loss -> !announced.contains(loss)).toList();
        announced = Set.copyOf(losses);
        return events;
    }
}

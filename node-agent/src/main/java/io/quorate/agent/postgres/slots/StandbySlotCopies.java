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
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps a standby's copies of the primary's protected slots, and determines whether a consumer could resume from them
 * after a failover. PostgreSQL synchronizes the copy of a failover slot. The agent advances any other copy itself, and
 * records in {@link SlotMarks} whether it is valid. Not thread-safe.
 */
final class StandbySlotCopies {
    private static final Duration CONNECT = Duration.ofSeconds(2);

    /**
     * The number of checks for which a new copy is left to PostgreSQL. The configuration is reloaded at each of them,
     * because the worker sleeps for up to 30 s, and the standby sends its feedback only every 10 s.
     */
    private static final int EAGER_CHECKS = 10;

    private static final String AWAITS_CONSUMER =
            "PostgreSQL completes the copy when the consumer has confirmed newer changes";
    private static final String AWAITS_WAL_LEVEL =
            "wal_level is not logical on this node; run 'clusterctl restart --pending'";

    private final ServerContext context;
    private final FailoverSlots failover;
    private final SeenSlots seen;

    /** The number of consecutive checks in which each copy was not usable. */
    private final Map<String, Integer> failedChecks = new HashMap<>();

    /** The names for which the present primary had a placeholder at the last check. */
    private final Set<String> placeholders = new HashSet<>();

    private RetainedRows rows = new RetainedRows();
    private Epoch followed = Epoch.NONE;
    private long feedbackLosses;

    StandbySlotCopies(ServerContext context, FailoverSlots failover, SeenSlots seen) {
        this.context = context;
        this.failover = failover;
        this.seen = seen;
    }

    /** The sessions of one check, and the {@code catalog_xmin} that the primary retains for this standby. */
    private record Check(ServerSession session, ServerSession primary, Optional<Integer> feedback, boolean isDelayed) {}

    SlotReport follow(
            ServerSession session,
            SessionObservation observation,
            List<PermanentSlot> wanted,
            List<String> lost,
            Upstream upstream,
            Deadline deadline)
            throws IOException, SQLException, OperationFailed {
        long losses = context.slotMarks().feedbackLosses();
        if (!upstream.epoch().equals(followed) || losses != feedbackLosses) {
            feedbackLosses = losses;
            rows = new RetainedRows();
            failedChecks.clear();
            placeholders.clear();
            followed = upstream.epoch();
        }
        String password = context.secrets().replicationPassword();
        List<Slot> copies;
        try (ServerSession primary = context.sessions().openUpstream(upstream, password, deadline.atMost(CONNECT))) {
            // Read the feedback first: the state of the primary's slots must be from a later moment.
            Optional<Integer> feedback = Optional.ofNullable(
                            ReplicationSlot.readAll(primary).get(context.ownSlot()))
                    .flatMap(ReplicationSlot::catalogXmin);
            Map<String, ReplicationSlot> originals = ReplicationSlot.readAll(primary);
            copies = followAll(
                    new Check(
                            session,
                            primary,
                            feedback,
                            observation.replayDelay().isPresent()),
                    originals,
                    wanted,
                    lost);
            // The worker must also run to drop a copy. The feedback of a delayed standby would hold back vacuum for too
            // long.
            boolean isNeeded = originals.values().stream().anyMatch(ReplicationSlot::isUsableFailoverSlot)
                    || ReplicationSlot.readAll(session).values().stream().anyMatch(ReplicationSlot::isSynced);
            failover.setSynchronizing(
                    session, isNeeded && observation.replayDelay().isEmpty() && FailoverSlots.canDecode(session));
        }
        SlotReport report = new SlotReport(followed, copies);
        List<String> waiting = copies.stream()
                .filter(copy -> copy.status() != Status.PROTECTED)
                .map(Slot::name)
                .toList();
        failedChecks.keySet().retainAll(waiting);
        waiting.forEach(name -> failedChecks.merge(name, 1, Integer::sum));
        if (report.names(Status.NOT_READY).stream().anyMatch(this::isEager)) {
            FailoverSlots.reload(session);
        }
        return report;
    }

    private boolean isEager(String slot) {
        return failedChecks.getOrDefault(slot, 0) < EAGER_CHECKS;
    }

    private List<Slot> followAll(
            Check check, Map<String, ReplicationSlot> originals, List<PermanentSlot> wanted, List<String> lost)
            throws IOException, SQLException {
        List<Slot> copies = new ArrayList<>();
        for (PermanentSlot slot : wanted) {
            ReplicationSlot original = originals.get(slot.name());
            if (original != null && original.matches(slot) && !original.isLost()) {
                copies.add(follow(check, original, Optional.of(slot)));
            } else if (original != null && slot.isLogical()) {
                discard(check.session(), slot.name());
            }
        }
        List<String> unblocked = seen.learnLosses(check.primary(), originals, wanted, lost);
        dropLeftovers(check.session(), originals);
        for (ReplicationSlot original : seen.update(originals, wanted, followed, unblocked)) {
            if (original.isUsableFailoverSlot()) {
                copies.add(follow(check, original, Optional.empty()));
            }
        }
        return copies;
    }

    /**
     * Drops what is left from this node's time as primary. The next takeover creates a placeholder again if it is needed.
     * An unprotected slot stays until the operator has dropped its placeholder on the primary, because a switchover back
     * would revive it. After that, it would only retain WAL and catalog rows.
     */
    private void dropLeftovers(ServerSession session, Map<String, ReplicationSlot> originals)
            throws IOException, SQLException {
        Map<String, ReplicationSlot> present = ReplicationSlot.readAll(session);
        for (String name : seen.names()) {
            ReplicationSlot original = originals.get(name);
            boolean isGivenUp = false;
            if (original != null && original.isEmpty()) {
                placeholders.add(name);
            } else {
                isGivenUp = placeholders.remove(name);
            }
            ReplicationSlot own = present.get(name);
            if (own != null && (own.isEmpty() || (isGivenUp && !own.isSynced()))) {
                ReplicationSlot.drop(session, name);
            }
        }
    }

    /** Synchronizes the copy of one slot. An SQL error for this slot does not affect the other slots. */
    private Slot follow(Check check, ReplicationSlot original, Optional<PermanentSlot> permanent) throws IOException {
        String name = original.name();
        Optional<String> obstacle;
        try {
            ReplicationSlot copy = ReplicationSlot.readAll(check.session()).get(name);
            if (copy == null || copy.isTemporary()) {
                rows.forget(name);
                obstacle = Optional.of(
                        permanent.isPresent()
                                ? create(check, permanent.get(), original, copy != null)
                                : FailoverSlots.canDecode(check.session()) ? AWAITS_CONSUMER : AWAITS_WAL_LEVEL);
            } else if (copy.isSynced()) {
                obstacle = followSynchronized(check, original, copy, permanent.isPresent());
            } else if ((original.isFailover() && !isAwaited(name, permanent))
                    || !copy.plugin().equals(original.plugin())) {
                // The worker stops at an ordinary slot of the same name.
                ReplicationSlot.drop(check.session(), name);
                obstacle = Optional.of("an ordinary slot of that name on this node must be replaced");
            } else {
                obstacle = followOwn(check, permanent.orElseThrow(), original, copy);
            }
        } catch (SQLException e) {
            obstacle = Optional.of("could not synchronize the copy: " + e.getMessage());
        }
        if (obstacle.isEmpty()) {
            new SlotCopies(context).unstage(name);
            return original.describe(Status.PROTECTED, "");
        }
        return SlotCopies.staged(context.files()).contains(name)
                ? original.describe(Status.NEEDS_RESTART, "the standby loads its copy at its next restart")
                : original.describe(Status.NOT_READY, obstacle.get());
    }

    /**
     * Returns true if a pending switchover to this node relies on the agent's copy. The primary may have seen that the
     * copy is usable, and would then not wait for its replacement.
     */
    private boolean isAwaited(String name, Optional<PermanentSlot> permanent) throws IOException {
        return permanent.isPresent()
                && context.slotMarks().isValid(name, followed)
                && context.cluster()
                        .get()
                        .flatMap(ClusterState::switchover)
                        .filter(pending ->
                                pending.to().equals(context.settings().node()))
                        .isPresent();
    }

    /** Creates or stages the copy of a permanent slot, and returns why it is not usable yet. */
    private String create(Check check, PermanentSlot slot, ReplicationSlot original, boolean hasBegun)
            throws IOException, SQLException {
        Optional<String> obstacle = hasBegun ? Optional.empty() : ReplicationSlot.capacityProblem(check.session());
        if (check.isDelayed() && original.isFailover()) {
            obstacle = Optional.of("a delayed standby gets no copies of failover slots");
        }
        if (obstacle.isEmpty() && slot.isLogical() && !hasWalFor(check.session(), original)) {
            obstacle = Optional.of("its consumer lags so far behind that this node lacks some of the required WAL");
        }
        // A slot that is in use is about to become a failover slot.
        boolean isLeftToServer = slot.isLogical()
                && isEager(slot.name())
                && (original.isFailover() || (original.isActive() && failover.areSupported()));
        if (obstacle.isPresent() || isLeftToServer) {
            new SlotCopies(context).unstage(slot.name());
            if (!original.isFailover()) {
                context.slotMarks().markInvalid(slot.name(), followed);
            }
            return obstacle.orElse(AWAITS_CONSUMER);
        }
        context.slotMarks().markInvalid(slot.name(), followed);
        if (slot.isLogical()) {
            new SlotCopies(context).stage(check.primary(), slot.name());
        } else {
            check.session().rows("SELECT slot_name FROM pg_create_physical_replication_slot(?, true)", slot.name());
        }
        return "the copy is being created";
    }

    private Optional<String> followSynchronized(
            Check check, ReplicationSlot original, ReplicationSlot copy, boolean isPermanent)
            throws IOException, SQLException {
        if (copy.isLost() || !original.isFailover()) {
            rows.forget(copy.name());
            return Optional.of("PostgreSQL is replacing the copy");
        }
        if (!isBehind(copy, original) && !original.isActive()) {
            FailoverSlots.catchUpWith(check.primary(), copy);
        }
        SynchronizedCopies verification = new SynchronizedCopies(context);
        if (verification.isUnverified(check.session(), copy)) {
            verification.complete(check.primary(), original, copy);
            if (verification.isUnverified(check.session(), copy)) {
                return Optional.of(AWAITS_CONSUMER);
            }
        }
        return validate(check, original, copy, isPermanent);
    }

    private Optional<String> followOwn(Check check, PermanentSlot slot, ReplicationSlot original, ReplicationSlot copy)
            throws IOException, SQLException {
        Optional<String> damage = Optional.empty();
        if (copy.isLost()) {
            damage = Optional.of("PostgreSQL has invalidated it");
        } else if (!hasWalFor(check.session(), copy)) {
            damage = Optional.of("this node lacks the WAL that it needs");
        } else if (copy.isWithin(Lsn.parse(check.session().text("SELECT pg_last_wal_replay_lsn()::text")))) {
            damage = new CopyAdvance(context).towards(slot, original, copy);
        }
        if (damage.isPresent()) {
            discard(check.session(), slot.name());
            return Optional.of("the copy must be made again, because " + damage.get());
        }
        // A copy that was valid before can be ahead only at a position that the consumer confirmed to an earlier
        // primary. A physical slot that was never used has no position to lose.
        if (!isBehind(copy, original)
                && !original.isEmpty()
                && !(copy.position().isPresent() && context.slotMarks().wasValid(slot.name()))) {
            context.slotMarks().markInvalid(slot.name(), followed);
            return Optional.of("the consumer has not yet reached the position at which the copy begins");
        }
        return validate(check, original, copy, true);
    }

    /** Returns why the primary may remove, or may have removed, catalog rows that the copy needs. */
    private Optional<String> validate(Check check, ReplicationSlot original, ReplicationSlot copy, boolean isPermanent)
            throws IOException {
        // The primary keeps retaining what this standby has requested, even across a restart of an agent or a server.
        boolean wasValid = isPermanent && context.slotMarks().isValid(copy.name(), followed);
        boolean isValid = !copy.isLogical()
                || (((wasValid && check.feedback().isPresent()) || rows.suffice(original, copy, check.feedback()))
                        // A catch-up from the archive may have begun while the copy was being advanced.
                        && feedbackLosses == context.slotMarks().feedbackLosses());
        if (isValid && isPermanent) {
            context.slotMarks().markValid(copy.name(), followed);
        } else if (!copy.isSynced() && (wasValid || !context.slotMarks().wasValid(copy.name()))) {
            context.slotMarks().markInvalid(copy.name(), followed);
        }
        return isValid
                ? Optional.empty()
                : Optional.of("the primary has not yet confirmed that it keeps the catalog rows that the copy needs");
    }

    /** Drops the agent's copy of a permanent slot, unless this node has been promoted with it in the meantime. */
    private void discard(ServerSession session, String name) throws IOException, SQLException {
        context.slotMarks().markInvalid(name, followed);
        new SlotCopies(context).unstage(name);
        ReplicationSlot copy = ReplicationSlot.readAll(session).get(name);
        if (copy != null && !copy.isSynced() && context.slotMarks().isInvalid(name)) {
            ReplicationSlot.drop(session, name);
        }
    }

    private boolean hasWalFor(ServerSession session, ReplicationSlot slot) throws IOException, SQLException {
        if (slot.start().isEmpty()) {
            // The slot has not been used yet, or PostgreSQL has invalidated it.
            return slot.position().isEmpty();
        }
        return new WalSegments(context.files().wal()).reachBackTo(slot.start().get(), WalSegments.segmentSize(session));
    }

    /** Returns true if the copy is not ahead of the original, so that it retains everything that the consumer still needs. */
    private static boolean isBehind(ReplicationSlot copy, ReplicationSlot original) {
        return copy.position().isPresent()
                && original.position().filter(copy::isWithin).isPresent();
    }
}

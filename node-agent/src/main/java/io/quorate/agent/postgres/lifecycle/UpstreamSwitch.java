package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ForeignSettings;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ReplicationTimeouts;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.config.SyncList;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.SeenSlots;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.agent.postgres.slots.StandbySlots;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/** Points a running standby at an upstream. {@link WalReceiverStop} disconnects it from one. */
public final class UpstreamSwitch {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration AFTER_RESTART = Duration.ofSeconds(10);

    private final ServerContext context;

    public UpstreamSwitch(ServerContext context) {
        this.context = context;
    }

    /**
     * Returns when the server has loaded its new upstream, which may be before it streams. Restarts a standby that has
     * a {@link CrossingRecord}.
     */
    public void follow(Upstream upstream, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Optional<String> conflict = context.conflictWithSource();
        if (conflict.isPresent()) {
            throw new OperationFailed(conflict.get());
        }
        try {
            boolean hasRestarted = dropSlotsAfterDemotion(deadline) || dropConflictDetectionSlot(deadline);
            CrossingRecord record = followUnlessBlocked(upstream, hasRestarted ? Deadline.in(AFTER_RESTART) : deadline);
            if (record.exists()) {
                record.discard();
                if (followUnlessBlocked(upstream, Deadline.in(AFTER_RESTART)).exists()) {
                    throw new OperationFailed("could not discard the incomplete record at the end of the WAL");
                }
            }
        } catch (RefusedByServer refusal) {
            new FollowWithoutSession(context).run(upstream, deadline);
        }
    }

    /**
     * Points the standby at the upstream, unless a crossing record blocks it. The upstream is unchanged if the returned
     * record exists.
     */
    private CrossingRecord followUnlessBlocked(Upstream upstream, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        try (ServerSession session = context.sessions().openQuickly(deadline)) {
            SessionObservation observation = requireStandby(session);
            if (isPointedAt(observation, upstream)) {
                // A promise is reported only after the upstream was removed, and no upstream is configured in violation
                // of one. So every reported promise allows this upstream.
                context.live().promise().replaceIfCorrupt(upstream.epoch());
            }
            context.live().promise().requireAllowed(upstream);
            if (upstream.isStandby()
                    && session.isTrue(
                            "SELECT current_setting('sync_replication_slots', true) IS NOT DISTINCT FROM 'on'")) {
                throw new OperationFailed("cannot stream from " + upstream.node()
                        + " while failover slots are being synchronized with the primary");
            }
            WalPosition end = position(deadline);
            CrossingRecord record = CrossingRecord.find(context, session, upstream, end, deadline);
            if (record.exists()) {
                return record;
            }
            context.history().removeOrphans(end.timeline());
            ManagedFiles managed = new ManagedFiles(context);
            managed.writePassFile();
            managed.cleanAutoConfig(context.files().data());
            boolean hasChanged = new ForeignSettings(context).resetForStandby();
            hasChanged |= context.live().writeUpstream(upstream);
            hasChanged |= context.live().writeStandbys(SyncList.blocked());
            if (observation.receiver().isStopped() && areClientsWaiting()) {
                new ReplicationTimeouts(context).skipZeroFilling();
            }
            ClientAdmission admission = new ClientAdmission(context);
            boolean isWithheld = context.live().areReadsWithheld();
            try {
                // Use the same reload, so that a client that sees the standby streaming can also connect.
                hasChanged |= !isWithheld && admission.write(session, observation);
            } finally {
                // Reload even if the pg_hba.conf rules cannot be read, because writes may be waiting for this standby.
                if (hasChanged || !isInEffect(observation, upstream)) {
                    context.live().reload(session, deadline);
                }
                StandbySlots.dropIdle(session);
            }
            if (!isWithheld) {
                admission.requireReadable(session, deadline);
            } else if (observation.admitsClients()) {
                // A session that cannot be terminated ends with the restart that closes the TCP port.
                var _ = admission.refuse(session, deadline);
            }
            return record;
        }
    }

    /**
     * Drops the slots once after each demotion, and returns true if that needed a restart. The source does not keep the rows that
     * they need, and nothing would advance them. PostgreSQL cannot drop a synchronized slot while it runs.
     */
    private boolean dropSlotsAfterDemotion(Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Path done = context.files().state().resolve("slots_dropped_after_epoch.txt");
        String epoch = context.cluster()
                .standby()
                .map(standby -> standby.since() + "\n")
                .orElse("");
        if (!context.cluster().isFollowing()
                || (Files.exists(done) && RawText.read(done).equals(epoch))) {
            return false;
        }
        SlotFiles slots = new SlotFiles(context.files().data(), context.writer());
        boolean hasSlots = !slots.userSlots().isEmpty();
        context.writer().write(context.files().slotSynchronization(), "");
        SeenSlots seen = new SeenSlots(context);
        Set<String> lost = Set.of();
        if (hasSlots) {
            new ServerStop(context).run(deadline);
            lost = seen.beforeDemotion();
            slots.dropAll();
            new ServerStart(context).run(Deadline.in(StandbyRestart.REPLAY_STALL_TIMEOUT));
        }
        context.writer().write(done, epoch);
        seen.block(lost, Deadline.in(AFTER_RESTART));
        return hasSlots;
    }

    /**
     * Restarts the server without {@link SlotFiles#CONFLICT_DETECTION}, and returns true if it had that slot. A start drops
     * the slot only if it is already known that this node will be a standby.
     */
    private boolean dropConflictDetectionSlot(Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        SlotFiles slots = new SlotFiles(context.files().data(), context.writer());
        if (!slots.hasConflictDetectionSlot()) {
            return false;
        }
        try (ServerSession session = context.sessions().openQuickly(deadline)) {
            var _ = requireStandby(session);
        }
        new ServerStop(context).run(deadline);
        slots.drop(SlotFiles.CONFLICT_DETECTION);
        new ServerStart(context).run(Deadline.in(StandbyRestart.REPLAY_STALL_TIMEOUT));
        return true;
    }

    /** Returns true if the primary has changed, and the new one accepts no clients until standbys have confirmed its WAL. */
    private boolean areClientsWaiting() {
        return context.cluster()
                .get()
                .filter(state -> state.history().size() > 1
                        && state.primary().isPresent()
                        && state.established().isEmpty())
                .isPresent();
    }

    private static boolean isInEffect(SessionObservation observation, Upstream upstream) {
        return isPointedAt(observation, upstream) && observation.list().equals(SyncList.blocked());
    }

    private static boolean isPointedAt(SessionObservation observation, Upstream upstream) {
        return observation.receiver().upstream().equals(Optional.of(upstream.node()))
                && observation.epoch().equals(upstream.epoch());
    }

    static SessionObservation requireStandby(ServerSession session) throws SQLException, OperationFailed {
        SessionObservation observation = SessionObservation.of(session);
        if (!observation.isInRecovery()) {
            throw new OperationFailed("the server is not in recovery, so it has no upstream to change");
        }
        return observation;
    }

    private WalPosition position(Deadline deadline) throws SQLException {
        return context.sessions().standbyWalEnd(deadline.atMost(QUERY_TIMEOUT));
    }
}

package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.config.SyncList;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.StandbySlots;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** Points a running standby at an upstream. {@link ReceiverCut} disconnects it from one. */
public final class UpstreamSwitch {
    private static final Duration ONE_ANSWER = Duration.ofSeconds(2);
    private static final Duration AFTER_RESTART = Duration.ofSeconds(10);

    private final ServerContext on;

    public UpstreamSwitch(ServerContext on) {
        this.on = on;
    }

    /**
     * Returns when the server has loaded its new upstream, which may be before it streams. Restarts a standby that has
     * a {@link CrossingRecord}.
     */
    public void follow(Upstream upstream, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        try {
            CrossingRecord record = followUnlessBlocked(upstream, deadline);
            if (record.exists()) {
                record.discard();
                if (followUnlessBlocked(upstream, Deadline.in(AFTER_RESTART)).exists()) {
                    throw new OperationFailed("could not discard the incomplete record at the end of the WAL");
                }
            }
        } catch (RefusedByServer refusal) {
            new UnseenFollow(on).run(upstream, deadline);
        }
    }

    /**
     * Points the standby at the upstream, unless a crossing record blocks it. The upstream is unchanged if the returned
     * record exists.
     */
    private CrossingRecord followUnlessBlocked(Upstream upstream, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        try (ServerSession session = on.sessions().openQuickly(deadline)) {
            SessionLook look = requireStandby(session);
            if (isPointedAt(look, upstream)) {
                // A promise is reported only after the upstream was removed, and no upstream is configured in violation
                // of one. So every reported promise allows this upstream.
                on.live().promise().replaceGarbled(upstream.epoch());
            }
            on.live().promise().requireAllowed(upstream);
            WalPosition end = position(deadline);
            CrossingRecord record = CrossingRecord.find(on, session, upstream, end, deadline);
            if (record.exists()) {
                return record;
            }
            on.history().removeOrphans(end.timeline());
            ManagedFiles managed = new ManagedFiles(on);
            managed.writePassFile();
            managed.cleanAutoConfig(on.files().data());
            boolean hasChanged = on.live().writeUpstream(upstream);
            hasChanged |= on.live().writeStandbys(SyncList.blocked());
            ClientAdmission admission = new ClientAdmission(on);
            try {
                // Use the same reload, so that a client that sees the standby streaming can also connect.
                hasChanged |= admission.write(look);
            } finally {
                // Reload even if the pg_hba.conf rules cannot be read, because writes may be waiting for this standby.
                if (hasChanged || !isInForce(look, upstream)) {
                    on.live().reload(session, deadline);
                }
                StandbySlots.dropIdle(session);
            }
            admission.requireReadable(session, deadline);
            return record;
        }
    }

    private static boolean isInForce(SessionLook look, Upstream upstream) {
        return isPointedAt(look, upstream) && look.list().equals(SyncList.blocked());
    }

    private static boolean isPointedAt(SessionLook look, Upstream upstream) {
        return look.receiver().upstream().equals(Optional.of(upstream.node()))
                && look.epoch().equals(upstream.epoch());
    }

    static SessionLook requireStandby(ServerSession session) throws SQLException, OperationFailed {
        SessionLook look = SessionLook.of(session);
        if (!look.isInRecovery()) {
            throw new OperationFailed("the server is not in recovery, so it has no upstream to change");
        }
        return look;
    }

    private WalPosition position(Deadline deadline) throws SQLException {
        return on.sessions().endOfStandby(deadline.atMost(ONE_ANSWER));
    }
}

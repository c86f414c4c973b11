package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.core.server.WalSteps;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rewind.WalFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Implements {@link WalSteps} for the PostgreSQL server on this machine. */
public final class LocalWalSteps implements WalSteps {
    private static final Logger LOG = LoggerFactory.getLogger(LocalWalSteps.class);
    private static final String CHECK = "check the WAL";
    private static final Duration POLL = Duration.ofMillis(10);

    private final ServerContext context;

    public LocalWalSteps(ServerContext context) {
        this.context = context;
    }

    @Override
    public Optional<FlushedWal> flushed() {
        return context.incarnation().flushedWal().latest();
    }

    @Override
    public void recordFlushed(FlushedWal flushed) {
        context.incarnation().flushedWal().record(flushed);
    }

    @Override
    public List<WalPosition> forksOf(Timeline timeline) {
        try {
            return context.history().read(timeline).forks().stream()
                    .map(fork -> new WalPosition(fork.timeline(), fork.lsn()))
                    .toList();
        } catch (IOException | IllegalArgumentException e) {
            LOG.atDebug().log("could not read the history of timeline {}: {}", timeline, e.toString());
            return List.of();
        }
    }

    @Override
    public Optional<Incarnation> damagedIncarnation() {
        return context.incarnation().damagedId().map(Incarnation::new);
    }

    @Override
    public ActionResult<Void> markDamaged() {
        return Attempts.runAndCatch("mark the data directory as damaged", Duration.ZERO, _ -> {
            context.incarnation().renewAsDamaged();
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Void> acceptDamage() {
        return Attempts.runAndCatch("accept the loss of WAL", Duration.ZERO, _ -> {
            context.incarnation().acceptDamage();
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Void> finishReplay(BooleanSupplier isLeaseSafe, Duration stallLimit) {
        return Attempts.runAndCatch("promote", stallLimit, limit -> {
            new PromotableStandby(context).prepare(isLeaseSafe, limit);
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Optional<WalPosition>> recoveryEnd(Duration stableFor, Duration deadline) {
        return Attempts.runAndCatch(CHECK, deadline, limit -> {
            try (ServerSession session = context.sessions().openQuickly(limit)) {
                return ActionResult.done(awaitRecoveryEnd(session, stableFor, limit));
            }
        });
    }

    private Optional<WalPosition> awaitRecoveryEnd(ServerSession session, Duration stableFor, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        if (!stableFor.isZero()) {
            // The signal makes the startup process search pg_wal again, however long wal_retrieve_retry_interval is.
            session.execute("SELECT pg_reload_conf()");
        }
        Optional<Lsn> end = Optional.empty();
        Deadline stable = Deadline.in(stableFor);
        while (!deadline.hasPassed()) {
            boolean isSleeping = session.isTrue(WalReceiverStop.IS_SLEEPING);
            SessionObservation seen = UpstreamSwitch.requireStandby(session);
            if (seen.isReplayDelayed()
                    || seen.isReplayPaused()
                    || seen.receiver().isStreaming()) {
                return Optional.empty();
            }
            if (!seen.replayLsn().equals(end)) {
                end = seen.replayLsn();
                stable = Deadline.in(stableFor);
            } else if (isSleeping && end.isPresent() && stable.hasPassed()) {
                return Optional.of(new WalPosition(
                        context.sessions().standbyWalEnd(deadline).timeline(), end.get()));
            }
            Thread.sleep(POLL.toMillis());
        }
        throw new OperationFailed("PostgreSQL is still replaying its local WAL");
    }

    @Override
    public ActionResult<Boolean> isInsideRecord(WalPosition start, Lsn flushed, Duration deadline) {
        return Attempts.runAndCatch(CHECK, deadline, limit -> {
            try (ServerSession session = context.sessions().openQuickly(limit)) {
                WalFiles wal = new WalFiles(context.files().wal(), WalSegments.segmentSize(session));
                return ActionResult.done(wal.isInsideRecord(start, flushed));
            }
        });
    }

    @Override
    public ActionResult<Map<NodeId, WalPosition>> positionsOf(List<Upstream> standbys, Duration deadline) {
        return Attempts.runAndCatch(CHECK, deadline, limit -> {
            Map<NodeId, WalPosition> positions = new ConcurrentHashMap<>();
            List<Thread> queries = standbys.stream()
                    .map(standby -> DaemonThreads.create("standby-position", () -> query(standby, limit, positions)))
                    .toList();
            queries.forEach(Thread::start);
            for (Thread query : queries) {
                TimeUnit.NANOSECONDS.timedJoin(query, limit.remaining().toNanos());
            }
            return ActionResult.done(new TreeMap<>(positions));
        });
    }

    private void query(Upstream standby, Deadline deadline, Map<NodeId, WalPosition> positions) {
        try {
            positions.put(standby.node(), new UpstreamProbe(context, standby, deadline).walEnd());
        } catch (SQLException | OperationFailed e) {
            // SQLSTATE classes 28, 42 and 53: a failed login, a missing privilege, and too many connections.
            boolean isRejected = e instanceof SQLException refusal
                    && String.valueOf(refusal.getSQLState()).matches("(28|42|53)...");
            LOG.atLevel(isRejected ? Level.WARN : Level.INFO)
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", e.getMessage())
                    .log("could not ask {} for its WAL position", standby.node());
        }
    }
}

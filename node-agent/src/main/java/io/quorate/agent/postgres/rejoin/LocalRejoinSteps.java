package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.RetainedCommits;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.RejoinSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.lifecycle.Attempts;
import io.quorate.agent.postgres.lifecycle.CrossingRecord;
import io.quorate.agent.postgres.lifecycle.ServerStart;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.lifecycle.UpstreamProbe;
import io.quorate.agent.postgres.rewind.WalFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.StandbySlots;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link RejoinSteps} for the PostgreSQL server on this machine. */
public final class LocalRejoinSteps implements RejoinSteps {
    private static final Logger LOG = LoggerFactory.getLogger(LocalRejoinSteps.class);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration POLL = Duration.ofMillis(200);

    /**
     * How long to wait before restarting a standby. A primary with any load writes past an incomplete record in this
     * time, which avoids the restart if the record is within one segment.
     */
    private static final Duration BEFORE_RESTART = Duration.ofMillis(1500);

    private final ServerContext context;
    private final Takeover takeover;
    private final UndecidedRelations undecidedRelations;
    private final BooleanSupplier isPortClosed;

    /**
     * Verifies that this node may change the data directory, and kills programs that an earlier agent left running in
     * it.
     */
    @FunctionalInterface
    public interface Takeover {
        void run() throws IOException, OperationFailed, InterruptedException;
    }

    public LocalRejoinSteps(
            ServerContext context,
            Takeover takeover,
            UndecidedRelations undecidedRelations,
            BooleanSupplier isPortClosed) {
        this.undecidedRelations = undecidedRelations;
        this.isPortClosed = isPortClosed;
        this.context = context;
        this.takeover = takeover;
    }

    @Override
    public ActionResult<Void> releaseWal(Map<NodeId, Lsn> positions, Duration deadline) {
        return Attempts.runAndCatch("advance the slots of cascaded standbys", deadline, limit -> {
            try (ServerSession session = context.sessions().openQuickly(limit)) {
                StandbySlots.advanceCascaded(
                        session, positions, context.cluster().moves());
            }
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Void> reserveWal(Set<NodeId> standbys, Duration deadline) {
        return Attempts.runAndCatch("create replication slots", deadline, limit -> {
            try (ServerSession session = context.sessions().openQuickly(limit)) {
                StandbySlots.createMissing(session, standbys, context.cluster().moves());
            }
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Void> requireSafeTimelineSwitch(BooleanSupplier isLeaseSafe, Duration stallLimit) {
        return Attempts.runAndCatch("promote", stallLimit, limit -> {
            CrossingRecord.requireNone(context, isLeaseSafe, limit);
            return ActionResult.done();
        });
    }

    @Override
    public boolean canResumeRewind() {
        return context.rejoin().resumeState().isPresent();
    }

    @Override
    public List<RetainedCommits> retainedCommits() {
        return context.problems().retainedCommits();
    }

    @Override
    public ActionResult<Void> resumeRewind(Upstream upstream, Duration stallLimit) {
        return Attempts.runAndCatch("rewind", stallLimit, limit -> {
            context.live().promise().requireAllowed(upstream);
            takeover.run();
            new RewindRun(context, upstream, undecidedRelations, stallLimit).resume();
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Void> discardIncompleteRecord(Upstream upstream, Duration stallLimit) {
        return Attempts.runAndCatch("discard an incomplete WAL record", stallLimit, limit -> {
            Deadline grace = Deadline.in(BEFORE_RESTART);
            UpstreamProbe probe = probe(upstream);
            Optional<WalPosition> record = probe.blockingRecord();
            while (record.isPresent() && !probe.crossesSegments() && !grace.hasPassed()) {
                Thread.sleep(POLL.toMillis());
                probe = probe(upstream);
                record = probe.blockingRecord();
            }
            if (record.isPresent()) {
                takeover.run();
                new ServerStop(context).run(limit);
                long segmentBytes = context.programs()
                        .controlData(context.files().data(), Deadline.in(stallLimit))
                        .walSegmentBytes();
                context.incarnation().flushedWal().limitTo(record.get());
                new WalFiles(context.files().wal(), segmentBytes).discardFrom(record.get());
                LOG.atInfo()
                        .addKeyValue("node", context.settings().node())
                        .addKeyValue("lsn", record.get().lsn())
                        .log(
                                "stopped the standby and discarded an incomplete WAL record that the primary does not have");
            }
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<WalPosition> restartWithoutTcp(Duration stallLimit) {
        return Attempts.runAndCatch("restart", stallLimit, limit -> {
            takeover.run();
            new ServerStop(context).run(limit);
            return ActionResult.done(new ServerStart(context).runWithoutTcp(limit.restarted()));
        });
    }

    @Override
    public boolean isPortClosed() {
        return isPortClosed.getAsBoolean();
    }

    private UpstreamProbe probe(Upstream upstream) {
        return new UpstreamProbe(context, upstream, Deadline.in(PROBE_TIMEOUT));
    }
}

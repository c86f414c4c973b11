package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ForeignSettings;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DatabaseDirectories;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Problems.ProgressNote;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.lifecycle.ServerStart;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.RecoveryWatch;
import io.quorate.agent.postgres.rewind.SavedFiles;
import io.quorate.agent.postgres.rewind.StepTimes;
import io.quorate.agent.postgres.rewind.WalFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyPosition;
import io.quorate.agent.postgres.slots.SlotCopies;
import io.quorate.agent.postgres.wal.Divergence;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts PostgreSQL after pg_rewind, with the source as its upstream, and waits until it is a usable standby. */
final class RewindRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(RewindRecovery.class);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration POLL = Duration.ofMillis(100);

    /** How long a consistent server may make no progress towards the source's timeline. It keeps running afterwards. */
    private static final Duration JOIN_STALL = Duration.ofSeconds(30);

    /**
     * The time limit for copying the logical slots. It is short because the WAL that they need came with the rewind.
     */
    private static final Duration SLOT_COPY_TIMEOUT = Duration.ofSeconds(10);

    private final ServerContext context;
    private final Upstream upstream;
    private final Duration stallLimit;
    private final ProgressNote note;

    RewindRecovery(ServerContext context, Upstream upstream, Duration stallLimit, ProgressNote note) {
        this.context = context;
        this.upstream = upstream;
        this.stallLimit = stallLimit;
        this.note = note;
    }

    /**
     * Recovers a rewound data directory. It is consistent only when the WAL up to the end of the copy has been replayed. Until then, and until it has been compared with the primary, the marker
     * stays, and a failure leaves no server running. A node with that marker takes no part in an election.
     */
    void complete(StepTimes times) throws IOException, SQLException, OperationFailed, InterruptedException {
        boolean isComplete = false;
        try {
            new SavedFiles(context).discard();
            DatabaseDirectories.addVersionFiles(context.files().data(), context.writer());
            new SlotCopies(context).stage(upstream, Deadline.in(SLOT_COPY_TIMEOUT));
            start();
            context.rejoin().reached(Boundary.CONSISTENT);
            times.begin("comparison");
            note.show("comparing the data with " + upstream.node());
            new RewindResultCheck(context, upstream, stallLimit).run();
            context.incarnation().renew();
            context.rejoin().reached(Boundary.INCARNATION_WRITTEN);
            context.rejoin().end();
            isComplete = true;
        } finally {
            killUnless(isComplete);
        }
    }

    /** Brings a data directory in which pg_rewind found nothing to rewind onto the source's timeline, or a later one. */
    void join(Optional<Divergence> divergence, Timeline sourceTimeline)
            throws IOException, OperationFailed, InterruptedException {
        if (divergence.isPresent()) {
            discardUnreplayed(divergence.get(), sourceTimeline);
        }
        boolean isConsistent = false;
        try {
            start();
            isConsistent = true;
        } finally {
            killUnless(isConsistent);
        }
        Deadline.afterStall(JOIN_STALL, this::position)
                .await(
                        "for WAL of timeline " + sourceTimeline,
                        POLL,
                        () -> position()
                                .filter(at -> !sourceTimeline.isAfter(at.timeline()))
                                .isPresent());
    }

    /**
     * Discards WAL that the standby has received but not replayed, which pg_rewind ignores. The next start would replay
     * it, and the standby would then have diverged. Copies of that WAL have already been retained.
     */
    private void discardUnreplayed(Divergence divergence, Timeline sourceTimeline)
            throws IOException, OperationFailed, InterruptedException {
        WalPosition fork = divergence.fork();
        WalPosition replayed = new ServerStop(context).endOfWal(Deadline.in(stallLimit));
        // Only unreplayed WAL of a common timeline can be discarded without pg_rewind.
        if (divergence.hasOwnTimeline()
                || fork.timeline().equals(sourceTimeline)
                || replayed.lsn().isAfter(fork.lsn())) {
            throw new CloneRequired("pg_rewind reported that no rewind is required, although this node's WAL ends at "
                    + divergence.end() + ", which node " + upstream.node() + " never had. This node will be cloned");
        }
        var _ = context.incarnation().renew();
        new WalFiles(context.files().wal(), control().walSegmentBytes()).discardFrom(fork);
    }

    private void start() throws IOException, OperationFailed, InterruptedException {
        RecoveryWatch watch = new RecoveryWatch(context, upstream, control(), note);
        var _ = new ForeignSettings(context).resetForStandby();
        new ServerStart(context).runAfterRewind(upstream, watch, Deadline.in(stallLimit));
    }

    private ControlData control() throws OperationFailed, InterruptedException {
        return context.programs().controlData(context.files().data(), Deadline.in(stallLimit));
    }

    /**
     * Kills a server that is not consistent. If it kept running, the agent would wait for it and could not change its
     * upstream.
     */
    private void killUnless(boolean isConsistent) {
        if (!isConsistent && !context.processes().killAll(KILL_TIMEOUT)) {
            LOG.atError()
                    .addKeyValue("node", context.settings().node())
                    .log("could not kill PostgreSQL after its recovery from a rewind failed");
        }
    }

    private Optional<WalPosition> position() {
        try (ServerSession session = context.sessions().openReplication(Deadline.in(CONNECT))) {
            return Optional.of(StandbyPosition.of(session));
        } catch (SQLException e) {
            LOG.atDebug().setCause(e).log("could not read the WAL position of the standby");
            return Optional.empty();
        }
    }
}

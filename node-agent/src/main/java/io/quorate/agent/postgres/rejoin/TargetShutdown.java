package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.lifecycle.ServerStart;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the target of a rewind in a state in which its control file covers every change in its data files.
 *
 * <p>pg_rewind undoes only the changes up to the last checkpoint or the minimum recovery point. The data files of a crashed primary can contain
 * later changes until it has replayed all its WAL, and PostgreSQL records "shut down in recovery" even if it is stopped before that. The control
 * file does not distinguish such a server from a standby, so every server in recovery must be seen to have reached the end of its local WAL.
 *
 * <p>A checkpointer or background writer that was active during crash recovery never advances the minimum recovery point again, not even in a
 * clean shutdown. A server whose point is below its replay position is therefore started and stopped once more, which records that position.
 */
final class TargetShutdown {
    private static final Logger LOG = LoggerFactory.getLogger(TargetShutdown.class);
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration POLL = Duration.ofMillis(20);

    private final ServerContext context;
    private final Duration stallLimit;

    TargetShutdown(ServerContext context, Duration stallLimit) {
        this.context = context;
        this.stallLimit = stallLimit;
    }

    /**
     * Stops PostgreSQL, and first starts it to complete its replay if that is necessary.
     *
     * @throws CloneRequired if replay does not reach the end of the local WAL
     */
    ServerSnapshot run() throws IOException, OperationFailed, InterruptedException {
        Optional<SessionObservation> seen = replayState().filter(TargetShutdown::hasReachedEnd);
        ServerSnapshot before = stop();
        ControlData control = control();
        if (control.isShutDownAsPrimary()) {
            return before;
        }
        if (seen.isEmpty() || !isShutDownAsStandby(control)) {
            seen = Optional.of(replay(TargetShutdown::hasReachedEnd));
            before = stop();
            control = control();
        }
        Lsn replayed = seen.flatMap(SessionObservation::replayLsn).orElseThrow();
        if (latestPossibleReplay(seen.get(), replayed).isAfter(recoveryPoint(control))) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .log(
                            "restarting PostgreSQL before the rewind: its minimum recovery point {} does not cover the WAL that it has replayed",
                            recoveryPoint(control));
            var _ = replay(state -> state.replayLsn()
                    .filter(position -> !replayed.isAfter(position))
                    .isPresent());
            before = stop();
            if (replayed.isAfter(recoveryPoint(control()))) {
                throw new CloneRequired("cannot rewind: the minimum recovery point stays below the replay position "
                        + replayed + ", so pg_rewind could miss changes in the data files. This node will be cloned");
            }
        }
        return before;
    }

    /** Starts PostgreSQL, and returns its state once replay has come far enough. */
    private SessionObservation replay(Predicate<SessionObservation> isFarEnough)
            throws IOException, OperationFailed, InterruptedException {
        new ServerStart(context).runWithoutTcp(step());
        SessionObservation replay = awaitReplayOrDelay(isFarEnough);
        if (!isFarEnough.test(replay)) {
            new ServerStop(context).run(step());
            throw new CloneRequired("cannot rewind: recovery_min_apply_delay has stopped replay before the end of the"
                    + " local WAL, so pg_rewind could miss changes in the data files. This node will be cloned");
        }
        return replay;
    }

    /** Returns how far replay can have advanced between the observation and the shutdown. */
    private static Lsn latestPossibleReplay(SessionObservation seen, Lsn replayed) {
        boolean isWaiting = seen.isLocalReplayFinished() || seen.isReplayDelayed() || seen.isReplayPaused();
        return seen.receivedLsn()
                .filter(received -> !isWaiting && received.isAfter(replayed))
                .orElse(replayed);
    }

    private static Lsn recoveryPoint(ControlData control) throws OperationFailed {
        if (!isShutDownAsStandby(control)) {
            throw new OperationFailed("cannot rewind: PostgreSQL did not record the end of its replay in pg_control,"
                    + " whose state is '" + control.state() + "'");
        }
        return control.recoveryEnd().orElseThrow().lsn();
    }

    /**
     * Returns whether replay has reached the end of the WAL that was on disk when PostgreSQL started. PostgreSQL starts a WAL receiver only at that
     * point. WAL that has been received since then may be unreplayed, because it cannot have changed the data files.
     */
    private static boolean hasReachedEnd(SessionObservation replay) {
        return replay.replayLsn().isPresent()
                && (replay.isLocalReplayFinished() || replay.receivedLsn().isPresent());
    }

    /** A server that is stopped during crash recovery has no minimum recovery point. */
    private static boolean isShutDownAsStandby(ControlData control) {
        return control.isCleanlyShutDown() && control.recoveryEnd().isPresent();
    }

    /** Polls, because the startup process leaves its wait event whenever it checks for more WAL. */
    private SessionObservation awaitReplayOrDelay(Predicate<SessionObservation> isFarEnough)
            throws OperationFailed, InterruptedException {
        Deadline deadline = step();
        while (!deadline.hasPassed() && context.processes().postmaster().isPresent()) {
            Optional<SessionObservation> replay =
                    replayState().filter(state -> isFarEnough.test(state) || state.isReplayDelayed());
            if (replay.isPresent()) {
                return replay.get();
            }
            Thread.sleep(POLL.toMillis());
        }
        throw new CloneRequired("cannot rewind: could not confirm that PostgreSQL has replayed all local WAL."
                + " This node will be cloned");
    }

    /** Returns nothing if PostgreSQL is not running or does not answer. */
    private Optional<SessionObservation> replayState() {
        if (context.processes().postmaster().isEmpty()) {
            return Optional.empty();
        }
        try (ServerSession session = context.sessions().open(step().atMost(CONNECT))) {
            return Optional.of(SessionObservation.of(session));
        } catch (SQLException e) {
            LOG.atDebug().setCause(e).log("could not read the replay state before the rewind");
            return Optional.empty();
        }
    }

    private ServerSnapshot stop() throws IOException, OperationFailed, InterruptedException {
        ServerSnapshot before = ServerSnapshot.of(context, step());
        new ServerStop(context).run(step());
        return before;
    }

    private ControlData control() throws OperationFailed, InterruptedException {
        return context.programs().controlData(context.files().data(), step());
    }

    private Deadline step() {
        return Deadline.in(stallLimit);
    }
}

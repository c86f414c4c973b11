package io.quorate.agent.postgres.catchup;

import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Problems.ProgressNote;
import io.quorate.agent.postgres.fetch.ArchiveReader;
import io.quorate.agent.postgres.fetch.SegmentUnavailable;
import io.quorate.agent.postgres.lifecycle.Attempts;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Starts and stops the catch-up of this node's standby. The catch-up has its own thread, so that an election never
 * waits for the archive. Decision 0004 explains why PostgreSQL's {@code restore_command} is not used. Except for
 * {@link #stop}, the methods are called from the operation thread.
 */
public final class ArchiveCatchUp {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveCatchUp.class);
    private static final Duration POLL = Duration.ofMillis(50);

    private final ServerContext context;

    /** The last catch-up, for as long as it runs, has failed, or has fetched WAL that may not be replayed yet. */
    private volatile Optional<Worker> last = Optional.empty();

    private record Failure(String reason, Lsn validBefore) {}

    public ArchiveCatchUp(ServerContext context) {
        this.context = context;
    }

    /**
     * Starts a catch-up if the primary has removed WAL that the standby needs, and returns the verdict for the rules.
     * The verdict {@link Verdict#WAL_GONE} remains only if there is no archive, or if the archive has failed too.
     */
    public UpstreamAnswer startIfNeeded(Upstream upstream, UpstreamAnswer answer, Deadline deadline)
            throws IOException, SQLException, OperationFailed {
        if (answer.verdict() != Verdict.WAL_GONE
                || ArchiveReader.command(context).isEmpty()) {
            return answer;
        }
        Optional<Worker> current = last.filter(worker -> !worker.isStopped);
        // Read this before the failure, which a worker records before it exits.
        boolean isRunning = current.filter(worker -> worker.thread.isAlive()).isPresent();
        Optional<Failure> failure = current.flatMap(worker -> worker.failure)
                .filter(each -> each.validBefore().isAfter(answer.position().lsn()));
        if (failure.isPresent()) {
            return answer.with(
                    Verdict.WAL_GONE, answer.reason() + "; " + failure.get().reason());
        }
        // A standby without an upstream may have reported its position for an election.
        if (!isRunning && context.live().upstream().equals(Optional.of(upstream.node()))) {
            Worker worker = new Worker(new CatchUpRun(context, upstream, answer.position(), deadline));
            new CatchUpStart(context).write(answer.position().lsn());
            last = Optional.of(worker);
            worker.thread.start();
        }
        return answer.with(
                Verdict.FROM_ARCHIVE,
                "it is catching up from the WAL archive, because " + upstream.node()
                        + " no longer has the WAL that it needs");
    }

    /** Stops the catch-up and kills its commands. When this method returns, no more WAL is added. */
    public void stop() {
        last.ifPresent(Worker::stop);
    }

    /**
     * Stops the catch-up and the WAL receiver, and returns a position that includes all fetched WAL.
     *
     * @param stopReceiver the idempotent step that records the promise and reads the position
     */
    public WalPosition stopForPromise(Attempts.Step<WalPosition> stopReceiver, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        stop();
        // This also disconnects the readers that would block the replay.
        WalPosition end = stopReceiver.run(deadline);
        Optional<Worker> unfinished = last.filter(worker -> !worker.isFinished);
        if (unfinished.isEmpty() && !new CatchUpStart(context).isAt(end.lsn())) {
            return end;
        }
        while (!isReplayed(unfinished, deadline)) {
            if (deadline.hasPassed()) {
                throw new OperationFailed("the WAL from the archive was not fully replayed before the deadline");
            }
            Thread.sleep(POLL.toMillis());
        }
        last = Optional.empty();
        return stopReceiver.run(deadline);
    }

    private boolean isReplayed(Optional<Worker> unfinished, Deadline deadline) throws IOException, SQLException {
        if (unfinished.isPresent()) {
            return unfinished.get().catchUp.isReplayed(deadline);
        }
        // An earlier agent fetched the WAL, so PostgreSQL has had the time to find the files.
        try (ServerSession session = context.sessions().open(deadline)) {
            return SessionObservation.of(session).isLocalReplayFinished();
        }
    }

    private final class Worker {
        private final CatchUpRun catchUp;
        private final Thread thread = DaemonThreads.create("archive-catch-up", this::run);
        private volatile Optional<Failure> failure = Optional.empty();
        private volatile boolean isStopped;
        private volatile boolean isFinished;

        Worker(CatchUpRun catchUp) {
            this.catchUp = catchUp;
        }

        void stop() {
            isStopped = true;
            catchUp.close();
            thread.interrupt();
        }

        private void run() {
            try (ProgressNote note = context.problems().progressOf("catch-up")) {
                catchUp.run(note::show);
                isFinished = !isStopped;
                log(Level.INFO, "finished: the primary has the remaining WAL");
            } catch (SegmentUnavailable e) {
                failure = Optional.of(new Failure(String.valueOf(e.getMessage()), catchUp.endOfNextSegment()));
                log(Level.WARN, "failed: " + e.getMessage());
            } catch (IOException | SQLException | OperationFailed e) {
                // The next query of the primary starts the catch-up again.
                log(isStopped ? Level.INFO : Level.WARN, "was interrupted: " + e);
            } catch (InterruptedException e) {
                log(Level.INFO, "was stopped");
                Thread.currentThread().interrupt();
            }
        }

        private void log(Level level, String outcome) {
            LOG.atLevel(level)
                    .addKeyValue("node", context.settings().node())
                    .log("the catch-up from the WAL archive {}", outcome);
        }
    }
}

package io.quorate.agent.postgres.monitor;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.RunningTime;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a primary whose writes hang; see {@link WriteProgress}. It never blocks an observation: a probe has its own
 * session and thread ({@code write-probe}), and only one runs at a time. A server that makes progress or has nothing to
 * write is not probed. This class is thread-safe.
 */
final class WriteWatch {
    private static final Logger LOG = LoggerFactory.getLogger(WriteWatch.class);

    /**
     * The probe statement. It waits for the disk but never for standbys, because the agent's sessions commit locally.
     */
    private static final String PROBE = "SELECT pg_logical_emit_message(true, 'quorate', 'probe')";

    /**
     * How long a hung probe keeps its session. A backend that waits for its disk cannot be canceled, and such backends
     * must not accumulate.
     */
    private static final Duration LONGEST_PROBE = Duration.ofMinutes(10);

    /** The file written to test the WAL disk directly. PostgreSQL ignores files that it does not know. */
    private static final String PROBE_FILE = "quorate.probe";

    private static final Lsn START = new Lsn(0);
    private static final Lsn LATER = new Lsn(1);

    private final ServerContext context;
    private final SlowServer slow;
    private WriteProgress progress = new WriteProgress();
    private Optional<WriteProgress> probed = Optional.empty();
    private long watched;
    private boolean isStuck;
    private volatile boolean isWalWaiting;

    WriteWatch(ServerContext context, SlowServer slow) {
        this.context = context;
        this.slow = slow;
    }

    /** Records an observation of a primary. Returns true if its writes hang. */
    synchronized boolean observe(long postmaster, Lsn inserted, Lsn flushed) {
        if (postmaster != watched) {
            forget();
            watched = postmaster;
        }
        long now = RunningTime.nanoTime();
        progress.observe(inserted, flushed, now);
        if (progress.isProbeDue(now)) {
            progress.probing(now);
            startProbe();
        }
        isWalWaiting = progress.waitingFor(now).isPresent();
        updateState(hangs(now), flushed);
        return isStuck;
    }

    /**
     * Returns true if the writes hang. The server is sampled from the first suspicion on, because progress shows only
     * in successive samples. Once the writes count as hung, only a flush clears that state.
     */
    private boolean hangs(long now) {
        boolean isOverdue = progress.isStuck(now);
        boolean isExcused = progress.waitingFor(now)
                .filter(waited -> !isStuck && waited.compareTo(WriteProgress.SUSPICIOUS) >= 0)
                .filter(waited -> slow.excusesFlush(waited, isOverdue))
                .isPresent();
        return isOverdue && !isExcused;
    }

    /** Returns true if the latest response showed WAL that had not been flushed. */
    boolean isWalWaiting() {
        return isWalWaiting;
    }

    /**
     * Returns true if the writes hang on a primary that cannot be queried. It is treated as if it always had unflushed
     * WAL.
     */
    boolean isStuckWithoutSession(long postmaster) {
        return observe(postmaster, LATER, START);
    }

    /** Resets the state because the server is not a primary or has exited. A probe that is still running is ignored. */
    synchronized void forget() {
        progress = new WriteProgress();
        probed = Optional.empty();
        isStuck = false;
        isWalWaiting = false;
    }

    private void updateState(boolean stuck, Lsn flushed) {
        if (stuck && !isStuck) {
            LOG.atWarn().addKeyValue("lsn", flushed).log("the primary cannot flush WAL");
        } else if (isStuck && !stuck) {
            LOG.atInfo().addKeyValue("lsn", flushed).log("the primary is flushing WAL again");
        }
        isStuck = stuck;
    }

    /** Starts a probe, unless one is still running, whose result then applies. */
    private void startProbe() {
        if (probed.isPresent()) {
            return;
        }
        WriteProgress target = progress;
        probed = Optional.of(target);
        Thread thread = DaemonThreads.create("write-probe", () -> run(target));
        thread.start();
    }

    private void run(WriteProgress target) {
        boolean isAnswered = false;
        try (ServerSession session = context.sessions().open(Deadline.in(LONGEST_PROBE))) {
            if (session.tryWithTransactionId(PROBE)) {
                isAnswered = true;
            } else {
                session.requestWalFlush();
                isAnswered = writesToDisk();
            }
        } catch (RefusedByServer refusal) {
            isAnswered = writesToDisk();
        } catch (SQLException e) {
            LOG.atDebug().setCause(e).log("a write probe failed");
        } finally {
            ended(target, isAnswered);
        }
    }

    /** Writes a file to the WAL directory. If the disk hangs, this method does not return. */
    private boolean writesToDisk() {
        Path file = context.files().wal().resolve(PROBE_FILE);
        try {
            context.writer().write(file, "");
            Files.delete(file);
            return true;
        } catch (IOException e) {
            LOG.atDebug().setCause(e).log("could not write a probe file in the WAL directory");
            return false;
        }
    }

    private synchronized void ended(WriteProgress target, boolean isAnswered) {
        if (isAnswered) {
            target.answered();
        } else {
            target.failed(RunningTime.nanoTime());
        }
        // If the state was reset in the meantime, the current probe is a different one and is kept.
        probed = probed.filter(current -> current != target);
    }
}

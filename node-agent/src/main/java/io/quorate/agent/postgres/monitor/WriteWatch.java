package io.quorate.agent.postgres.monitor;

import io.quorate.agent.os.DaemonThreads;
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
 * Notices a primary whose writes hang, see {@link WriteProgress}. It never blocks a look: a probe has a session and a thread ({@code
 * write-probe}) of its own, one at a time, and none is made of a server that shows progress or has nothing to write. Thread-safe.
 */
final class WriteWatch {
    private static final Logger LOG = LoggerFactory.getLogger(WriteWatch.class);

    /** Waits for the disk and never for standbys: the agent's sessions commit locally. */
    private static final String PROBE = "SELECT pg_logical_emit_message(true, 'quorate', 'probe')";

    /** A probe that hangs keeps its session: a backend that waits for its disk cannot be cancelled, and must not become many. */
    private static final Duration LONGEST_PROBE = Duration.ofMinutes(10);

    /** Whether the disk of the WAL hangs shows there, too: a file that PostgreSQL does not know, and passes over. */
    private static final String PROBE_FILE = "quorate.probe";

    private static final Lsn START = new Lsn(0);
    private static final Lsn LATER = new Lsn(1);

    private final ServerContext on;
    private final SlowServer slow;
    private WriteProgress progress = new WriteProgress();
    private Optional<WriteProgress> probed = Optional.empty();
    private long watched;
    private boolean isStuck;
    private volatile boolean isWalWaiting;

    WriteWatch(ServerContext on, SlowServer slow) {
        this.on = on;
        this.slow = slow;
    }

    /** What a look has shown of a primary; true when its writes hang. */
    synchronized boolean saw(long postmaster, Lsn inserted, Lsn flushed) {
        if (postmaster != watched) {
            forget();
            watched = postmaster;
        }
        long now = System.nanoTime();
        progress.saw(inserted, flushed, now);
        if (progress.isProbeDue(now)) {
            progress.probing(now);
            startProbe();
        }
        isWalWaiting = progress.waitingFor(now).isPresent();
        tell(hangs(now), flushed);
        return isStuck;
    }

    /**
     * Samples the server from the first suspicion on, because progress shows only in successive samples. Once the writes count as hung, only a
     * flush ends that.
     */
    private boolean hangs(long now) {
        boolean isOverdue = progress.isStuck(now);
        boolean isExcused = progress.waitingFor(now)
                .filter(waited -> !isStuck && waited.compareTo(WriteProgress.SUSPICIOUS) >= 0)
                .filter(waited -> slow.excusesFlush(waited, isOverdue))
                .isPresent();
        return isOverdue && !isExcused;
    }

    /** Returns whether the latest answer showed WAL that had not been flushed. */
    boolean isWalWaiting() {
        return isWalWaiting;
    }

    /** The same of a primary that shows nothing: as if some of its WAL waited all the time. */
    boolean isStuckUnseen(long postmaster) {
        return saw(postmaster, LATER, START);
    }

    /** The server is no primary, or has gone: a probe that is still under way counts no more. */
    synchronized void forget() {
        progress = new WriteProgress();
        probed = Optional.empty();
        isStuck = false;
        isWalWaiting = false;
    }

    private void tell(boolean stuck, Lsn flushed) {
        if (stuck && !isStuck) {
            LOG.atWarn().addKeyValue("lsn", flushed).log("the primary cannot flush WAL");
        } else if (isStuck && !stuck) {
            LOG.atInfo().addKeyValue("lsn", flushed).log("the primary flushes WAL again");
        }
        isStuck = stuck;
    }

    /** One that is still under way is the answer to this question as well. */
    private void startProbe() {
        if (probed.isPresent()) {
            return;
        }
        WriteProgress of = progress;
        probed = Optional.of(of);
        Thread thread = DaemonThreads.create("write-probe", () -> run(of));
        thread.start();
    }

    private void run(WriteProgress of) {
        boolean isAnswered = false;
        try (ServerSession session = on.sessions().open(Deadline.in(LONGEST_PROBE))) {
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
            ended(of, isAnswered);
        }
    }

    /** Shows a disk that hangs, by not returning. */
    private boolean writesToDisk() {
        Path file = on.files().wal().resolve(PROBE_FILE);
        try {
            on.writer().write(file, "");
            Files.delete(file);
            return true;
        } catch (IOException e) {
            LOG.atDebug().setCause(e).log("a write probe beside the server failed");
            return false;
        }
    }

    private synchronized void ended(WriteProgress of, boolean isAnswered) {
        if (isAnswered) {
            of.answered();
        } else {
            of.failed(System.nanoTime());
        }
        // After the server was forgotten this is somebody else's probe.
        probed = probed.filter(current -> current != of);
    }
}

package io.quorate.agent.postgres.monitor;

import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerLog;
import io.quorate.agent.postgres.progress.RecoveryWatch;
import io.quorate.agent.postgres.rejoin.KeptReport;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Observes the server on a separate thread, so that a hung server or disk does not block the caller. After the time
 * limit, the server is reported as unresponsive. This class is thread-safe.
 */
public final class ServerObserver implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerObserver.class);
    private static final Duration LIMIT = Duration.ofMillis(950);

    /**
     * The time limit for the first observation, which also loads the JDBC driver and has no earlier result to fall back
     * on.
     */
    private static final Duration FIRST_LIMIT = Duration.ofSeconds(5);

    private static final Duration LOG_CHECK = Duration.ofMinutes(1);
    private static final Duration KEPT_CHECK = Duration.ofSeconds(10);

    private final ServerLook look;
    private final RecoveryWatch recovery;
    private final ServerLog serverLog;
    private final KeptReport kept;
    private final StreamingComplaint complaint;
    private Deadline nextLogCheck = Deadline.in(LOG_CHECK);
    private Deadline nextKeptCheck = Deadline.in(Duration.ZERO);
    private final ExecutorService worker;
    private final AtomicLong generation = new AtomicLong();
    private volatile Optional<ServerObservation> last = Optional.empty();

    public ServerObserver(ServerContext on, OwnData own) {
        this.look = new ServerLook(on, own);
        this.recovery = new RecoveryWatch(on);
        this.serverLog = new ServerLog(on.files());
        this.kept = KeptReport.of(on);
        this.complaint = new StreamingComplaint(serverLog, on.problems(), StreamingComplaint.INTERVAL);
        this.worker = Executors.newSingleThreadExecutor(DaemonThreads.named("postgres-observer"));
    }

    /** See {@link io.quorate.agent.postgres.PostgresServer#observe}. */
    public ServerObservation observe() {
        generation.incrementAndGet();
        return poll();
    }

    /** See {@link io.quorate.agent.postgres.PostgresServer#poll}. */
    public ServerObservation poll() {
        ServerObservation seen = awaitLook();
        recovery.observe(seen.process() == ServerProcess.STARTING);
        return seen;
    }

    public boolean isRecoveryAdvancing() {
        return recovery.isAdvancing();
    }

    private ServerObservation awaitLook() {
        Future<ServerObservation> answer;
        try {
            answer = worker.submit(this::look);
        } catch (RejectedExecutionException closed) {
            return look.silent(last);
        }
        Duration limit = last.isPresent() ? LIMIT : FIRST_LIMIT;
        try {
            ServerObservation seen = answer.get(limit.toMillis(), TimeUnit.MILLISECONDS);
            last = Optional.of(seen);
            return seen;
        } catch (TimeoutException e) {
            return look.late(last, generation.get());
        } catch (ExecutionException e) {
            LOG.atError().setCause(e.getCause()).log("could not observe the server");
            return look.silent(last);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return look.silent(last);
        } finally {
            // An observation that has not begun yet is no longer needed. One that hangs ends through its own timeouts.
            answer.cancel(false);
        }
    }

    private ServerObservation look() throws IOException, InterruptedException {
        if (nextLogCheck.hasPassed()) {
            nextLogCheck = Deadline.in(LOG_CHECK);
            serverLog.keepBounded();
        }
        if (nextKeptCheck.hasPassed()) {
            nextKeptCheck = Deadline.in(KEPT_CHECK);
            kept.refresh();
        }
        ServerObservation seen = look.take(generation.get());
        complaint.look(seen);
        return seen;
    }

    @Override
    public void close() {
        worker.shutdown();
        look.close();
    }
}

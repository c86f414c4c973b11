package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerLog;
import io.quorate.agent.postgres.datadir.ServerOutput;
import io.quorate.agent.postgres.progress.RecoveryWatch;
import io.quorate.agent.postgres.rejoin.RetainedDataReport;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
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

    private static final Duration RETAINED_DATA_CHECK = Duration.ofSeconds(10);

    private final ServerObservationReader look;
    private final RecoveryWatch recovery;
    private final TaskRunner logMaintenance;
    private final RetainedDataReport retainedData;
    private final StreamingErrorReporter streamingError;
    private final AtomicBoolean isLogMaintained = new AtomicBoolean();
    private Deadline nextRetainedDataCheck = Deadline.in(Duration.ZERO);
    private final ExecutorService worker;
    private final AtomicLong generation = new AtomicLong();
    private volatile Optional<ServerObservation> last = Optional.empty();

    public ServerObserver(ServerContext context, DataDirectoryOwnership own) {
        this.look = new ServerObservationReader(context, own);
        this.recovery = new RecoveryWatch(context);
        ServerLog serverLog = new ServerLog(context.files(), context.settings().log());
        ServerOutput output =
                new ServerOutput(context.files(), context.settings().log());
        this.logMaintenance = TaskRunner.of(Task.SERVER_LOG, () -> output.maintain(context.problems()));
        this.retainedData = RetainedDataReport.of(context);
        this.streamingError =
                new StreamingErrorReporter(serverLog, context.problems(), StreamingErrorReporter.INTERVAL);
        this.worker = Executors.newSingleThreadExecutor(DaemonThreads.named("postgres-observer"));
    }

    /** See {@link io.quorate.agent.core.server.PostgresServer#observe}. */
    public ServerObservation observe() {
        generation.incrementAndGet();
        return poll();
    }

    /** See {@link io.quorate.agent.core.server.PostgresServer#poll}. */
    public ServerObservation poll() {
        ServerObservation seen = awaitObservation();
        recovery.observe(seen.process() == ServerProcess.STARTING);
        return seen;
    }

    public boolean isRecoveryAdvancing() {
        return recovery.isAdvancing();
    }

    private ServerObservation awaitObservation() {
        Future<ServerObservation> answer;
        try {
            answer = worker.submit(this::takeObservation);
        } catch (RejectedExecutionException closed) {
            return look.unresponsiveFallback(last);
        }
        Duration limit = last.isPresent() ? LIMIT : FIRST_LIMIT;
        try {
            ServerObservation seen = Deadline.in(limit).await(answer);
            last = Optional.of(seen);
            return seen;
        } catch (TimeoutException e) {
            return look.late(last, generation.get());
        } catch (ExecutionException e) {
            LOG.atError().setCause(e.getCause()).log("could not observe the server");
            return look.unresponsiveFallback(last);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return look.unresponsiveFallback(last);
        } finally {
            // An observation that has not begun yet is no longer needed. One that hangs ends through its own timeouts.
            answer.cancel(false);
        }
    }

    private ServerObservation takeObservation() throws IOException, InterruptedException {
        if (!isLogMaintained.getAndSet(true)) {
            // A rotation copies the whole file, which must neither delay nor fail an observation.
            logMaintenance.start();
        }
        if (nextRetainedDataCheck.hasPassed()) {
            nextRetainedDataCheck = Deadline.in(RETAINED_DATA_CHECK);
            retainedData.refresh();
        }
        ServerObservation seen = look.observe(generation.get());
        streamingError.update(seen);
        return seen;
    }

    @Override
    public void close() {
        worker.shutdown();
        isLogMaintained.set(true);
        logMaintenance.stopAfterCurrentRun();
        look.close();
    }
}

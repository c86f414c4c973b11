package io.quorate.agent.postgres.progress;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs spread checkpoints on a primary at the rate that {@link CheckpointPace} chooses. Only the checkpointer is signalled to read each new
 * {@code checkpoint_completion_target}, so client sessions do not reload their configuration. Closing restores the configured value.
 */
final class PacedCheckpoint implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PacedCheckpoint.class);

    private static final String TARGET = "checkpoint_completion_target";
    private static final String CHECKPOINTER = " FROM pg_stat_activity WHERE backend_type = 'checkpointer'";

    /**
     * A statement that waits for the WAL flush as a client's commit does. The agent's sessions do not wait for
     * standbys.
     */
    private static final String FLUSH = "SELECT pg_logical_emit_message(true, 'quorate', 'probe')";

    private static final Duration TOLERATED_LATENCY = Duration.ofMillis(100);
    private static final Duration LARGEST_BASELINE = Duration.ofMillis(200);
    private static final Duration INTERVAL = Duration.ofMillis(100);
    private static final Duration RESTORE_LIMIT = Duration.ofSeconds(10);
    private static final int BASELINE_FLUSHES = 3;
    private static final int VERSION_WITH_BACKUP_START = 15;

    private final ServerContext context;
    private final ServerSession session;
    private final Deadline deadline;
    private final ServerSession.Poll requireWanted;
    private final String checkpointer;
    private final double configuredTarget;
    private final Duration latencyLimit;

    PacedCheckpoint(ServerContext context, ServerSession session, Deadline deadline, ServerSession.Poll requireWanted)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        this.context = context;
        this.session = session;
        this.deadline = deadline;
        this.requireWanted = requireWanted;
        this.checkpointer = session.text("SELECT pid" + CHECKPOINTER);
        this.configuredTarget = Double.parseDouble(session.text("SHOW " + TARGET));
        Duration baseline = flushLatency(requireWanted);
        for (int i = 1; i < BASELINE_FLUSHES; i++) {
            Duration latency = flushLatency(requireWanted);
            baseline = latency.compareTo(baseline) < 0 ? latency : baseline;
        }
        this.latencyLimit =
                TOLERATED_LATENCY.plus(baseline.compareTo(LARGEST_BASELINE) < 0 ? baseline : LARGEST_BASELINE);
    }

    /** Returns false if the target was set with ALTER SYSTEM or on the command line, which override the agent's configuration files. */
    static boolean isPossible(ServerSession session) throws SQLException {
        boolean isOverridden = session.isTrue(
                "SELECT source = 'command line' OR coalesce(sourcefile LIKE ?, false) FROM pg_settings WHERE name = ?",
                "%/" + ServerFiles.AUTO_CONFIG,
                TARGET);
        if (isOverridden) {
            LOG.atWarn()
                    .log(
                            "running an immediate checkpoint, because {} is set with ALTER SYSTEM or on the command line",
                            TARGET);
        }
        return !isOverridden;
    }

    /** Speeds up a checkpoint that is already running, because a new one cannot start before it completes. */
    void finishRunning(long dirtyBytes) throws IOException, SQLException, OperationFailed, InterruptedException {
        CheckpointPace pace = new CheckpointPace(configuredTarget, dirtyBytes, latencyLimit);
        long began = System.nanoTime();
        String lastCompleted = lastCompleted();
        while (session.isTrue("SELECT wait_event IS DISTINCT FROM 'CheckpointerMain'" + CHECKPOINTER)
                && lastCompleted().equals(lastCompleted)) {
            if (deadline.hasPassed()) {
                throw new OperationFailed("the running checkpoint did not finish " + deadline.describe());
            }
            adjust(pace, began);
            Thread.sleep(INTERVAL.toMillis());
        }
    }

    private String lastCompleted() throws SQLException {
        return session.text("SELECT checkpoint_lsn FROM pg_control_checkpoint()");
    }

    /**
     * Runs one spread checkpoint. Starting a base backup is the only way to request one; the backup is aborted when its
     * session is closed.
     */
    void run(long dirtyBytes) throws IOException, SQLException, OperationFailed, InterruptedException {
        boolean hasNewName =
                DataDirectoryProbe.majorVersion(context.files().data()).orElse(0) >= VERSION_WITH_BACKUP_START;
        String start = hasNewName
                ? "SELECT pg_backup_start('quorate checkpoint', false)"
                : "SELECT pg_start_backup('quorate checkpoint', false, false)";
        CheckpointPace pace = new CheckpointPace(configuredTarget, dirtyBytes, latencyLimit);
        long began = System.nanoTime();
        setTarget(configuredTarget);
        try (ServerSession backup = context.sessions().openNew(deadline)) {
            backup.executeLong(start, deadline, () -> adjust(pace, began));
        }
    }

    private void adjust(CheckpointPace pace, long beganNanos)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        requireWanted.run();
        Deadline tolerated = Deadline.in(pace.latencyLimit());
        AtomicBoolean isPaused = new AtomicBoolean();
        Duration latency = flushLatency(() -> {
            requireWanted.run();
            // The queue would never drain if the checkpointer kept writing at its present rate while the flush waits.
            if (tolerated.hasPassed() && !isPaused.getAndSet(true)) {
                setTarget(configuredTarget);
            }
        });
        setTarget(pace.next(latency, Duration.ofNanos(System.nanoTime() - beganNanos)));
    }

    private Duration flushLatency(ServerSession.Poll whileWaiting)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        long start = System.nanoTime();
        try {
            session.executeLong(FLUSH, deadline, whileWaiting);
        } catch (SQLException e) {
            // At the wraparound limit no client can commit either, so the checkpoint delays none.
            if (!ServerSession.isTransactionIdRefused(e)) {
                throw e;
            }
        }
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /**
     * Sets the target and signals the checkpointer. It also sets {@code checkpoint_flush_after}, without which the
     * kernel would collect the writes and send them to the disk all at once.
     */
    private void setTarget(double target) throws IOException, OperationFailed, InterruptedException {
        context.live()
                .writeTemporary(ConfigText.setting(TARGET, String.format(Locale.ROOT, "%.9f", target))
                        + ConfigText.setting("checkpoint_flush_after", "256kB"));
        ProgramRun run = context.programs().signal("HUP", checkpointer);
        if (!run.isSuccess()) {
            throw new OperationFailed("could not signal the checkpointer: sh " + run.summary());
        }
    }

    /** Reloads the whole server, because another reload may have passed the temporary values to every process. */
    @Override
    public void close() throws IOException, OperationFailed {
        context.live().writeTemporary("");
        try {
            context.programs().reload(Deadline.in(RESTORE_LIMIT));
        } catch (InterruptedException e) {
            // The next reload restores the configured values.
            Thread.currentThread().interrupt();
        }
    }
}

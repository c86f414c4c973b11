package io.quorate.agent.postgres.progress;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.repair.PreloadedLibraries;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Writes out the dirty buffers of a server that clients are using. An immediate checkpoint can saturate the disk, so that WAL flushes and the
 * Raft log wait behind it until the lease expires. Paced checkpoints therefore run first, for as long as each leaves clearly less to write than
 * the one before. An immediate checkpoint then writes the rest. Thread-safe.
 */
public final class Checkpoints {
    /** The amount of dirty data that needs no pacing. Writing it takes about a second on the slowest disks in use. */
    private static final long SMALL_BYTES = 16 << 20;

    private static final double REQUIRED_REDUCTION = 0.7;

    /**
     * Estimates the dirty buffers from the WAL since the last checkpoint, which contains an image of every page that was changed. Returns 0 on a
     * standby, where a restartpoint cannot be paced.
     */
    private static final String DIRTY_BYTES = "SELECT CASE WHEN pg_is_in_recovery() THEN 0 ELSE least("
            + "pg_current_wal_insert_lsn() - redo_lsn, pg_size_bytes(current_setting('shared_buffers')))::bigint END"
            + " FROM pg_control_checkpoint()";

    private static final String IS_ON_CURRENT_TIMELINE = "SELECT upper(lpad(to_hex(timeline_id), 8, '0'))"
            + " = left(pg_walfile_name(pg_current_wal_insert_lsn()), 8) FROM pg_control_checkpoint()";

    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(30);

    private final ServerContext context;
    private final AtomicLong stops = new AtomicLong();
    private final ReentrantLock running = new ReentrantLock();

    public Checkpoints(ServerContext context) {
        this.context = context;
    }

    /**
     * Runs the checkpoint before a planned stop, and cancels a {@link #runAfterPromotion} that is still running. Fails
     * if the server would not start again.
     *
     * @param stall the deadline, which is extended for as long as the checkpointer works
     * @param isWanted polled several times a second; false fails the operation, and PostgreSQL completes a running
     *     checkpoint at its own pace
     */
    public void runBeforeStop(Deadline stall, BooleanSupplier isWanted, boolean isPaced)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        try (ServerSession session = context.sessions().openQuickly(stall)) {
            List<String> obstacles = PreloadedLibraries.obstaclesToStart(session);
            if (!obstacles.isEmpty()) {
                throw new OperationFailed(String.join("; ", obstacles));
            }
        }
        stops.incrementAndGet();
        run(stall, isWanted, new ClientWatch(context)::requireClientsCanWrite, isPaced);
    }

    /** Runs the first checkpoint on a new timeline, unless the checkpoint before a stop takes its place. */
    public void runAfterPromotion(Deadline stall)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        long before = stops.get();
        run(stall, () -> stops.get() == before, () -> {}, true);
    }

    private void run(Deadline stall, BooleanSupplier isWanted, ServerSession.Poll check, boolean isPaced)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        ServerSession.Poll requireWanted = () -> {
            if (!isWanted.getAsBoolean()) {
                throw new OperationFailed("cancelled before it completed");
            }
            check.run();
        };
        running.lockInterruptibly();
        try (ServerWork work = ServerWork.of(context, "checkpoint");
                ServerSession session = context.sessions().open(stall.restarted())) {
            Deadline deadline = work.extend(stall);
            if (isPaced) {
                writeMostBuffers(session, deadline, requireWanted);
            }
            session.executeLong("CHECKPOINT", deadline, requireWanted);
        } finally {
            running.unlock();
        }
    }

    private void writeMostBuffers(ServerSession session, Deadline deadline, ServerSession.Poll requireWanted)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        long dirty = Long.parseLong(session.text(DIRTY_BYTES));
        if (dirty <= SMALL_BYTES || !PacedCheckpoint.isPossible(session)) {
            return;
        }
        try (PacedCheckpoint paced = new PacedCheckpoint(context, session, deadline, requireWanted)) {
            paced.finishRunning(dirty);
            double limit = Double.POSITIVE_INFINITY;
            dirty = Long.parseLong(session.text(DIRTY_BYTES));
            while (dirty > SMALL_BYTES && dirty < limit) {
                paced.run(dirty);
                limit = dirty * REQUIRED_REDUCTION;
                dirty = Long.parseLong(session.text(DIRTY_BYTES));
            }
        }
    }

    /** Returns true if a primary has completed a checkpoint since its promotion, so that pg_control names its timeline. */
    public static boolean existsOnCurrentTimeline(ServerSession primary) throws SQLException {
        return primary.isTrue(IS_ON_CURRENT_TIMELINE);
    }

    /**
     * Waits for the primary's first checkpoint after its promotion, for as long as the checkpointer makes progress. It
     * requests no checkpoint, because an immediate one could saturate the disk.
     *
     * @param progress receives a message if the checkpoint has not completed yet
     */
    public static void awaitFirstAfterPromotion(ServerContext context, Deadline stall, Consumer<String> progress)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (isFirstComplete(context)) {
            return;
        }
        String awaited = "the first checkpoint after the promotion";
        progress.accept("waiting for " + awaited);
        try (ServerWork work = ServerWork.of(context, "checkpoint")) {
            Deadline deadline = work.extend(stall);
            while (!isFirstComplete(context)) {
                if (deadline.hasPassed()) {
                    throw new OperationFailed(awaited + " has not finished " + deadline.describe());
                }
                Thread.sleep(POLL.toMillis());
            }
        }
    }

    private static boolean isFirstComplete(ServerContext context) throws SQLException {
        try (ServerSession session = context.sessions().open(Deadline.in(QUERY_TIMEOUT))) {
            return existsOnCurrentTimeline(session);
        }
    }

    /** Runs an immediate checkpoint for as long as it makes progress. */
    public static void runImmediate(ServerContext context, ServerSession session, Deadline stall)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        try (ServerWork work = ServerWork.of(context, "checkpoint")) {
            session.executeLong("CHECKPOINT", work.extend(stall), () -> {});
        }
    }
}

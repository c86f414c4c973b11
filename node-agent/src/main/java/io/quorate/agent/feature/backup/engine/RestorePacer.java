package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ProcessWork;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures and limits the rate at which a restore writes. pgBackRest has no rate limit and reports only whole files, so
 * the thread {@code restore-pacer} reads the write counters of its worker processes, and suspends them while they are
 * ahead of the limit. If the agent dies meanwhile, the next agent kills them.
 */
final class RestorePacer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RestorePacer.class);
    private static final long LIMITED_POLL_MILLIS = 20;
    private static final long REPORT_MILLIS = 250;

    /** Stays well below pgBackRest's io-timeout of one minute. The next pause makes up for the rest. */
    private static final double MAX_PAUSE_SECONDS = 20;

    /** How much of the time spent below the limit may be made up for. */
    private static final double MAX_CREDIT_SECONDS = 1;

    private final PostgresPrograms programs;
    private final long maxRate;
    private final LongSupplier reported;
    private final LongConsumer progress;
    private final Map<ProcessHandle, Long> writtenByWorker = new HashMap<>();
    private Optional<Thread> thread = Optional.empty();

    /**
     * Creates the pacer for one restore.
     *
     * @param maxRate bytes per second; 0 only measures
     * @param reported the size of the files that pgBackRest has completed, for kernels without write counters
     * @param progress receives the bytes written so far
     */
    RestorePacer(PostgresPrograms programs, long maxRate, LongSupplier reported, LongConsumer progress) {
        this.programs = programs;
        this.maxRate = maxRate;
        this.reported = reported;
        this.progress = progress;
    }

    void start(ProcessHandle restore) {
        Thread pacing = new Thread(() -> run(restore), "restore-pacer");
        pacing.setDaemon(true);
        thread = Optional.of(pacing);
        pacing.start();
    }

    private void run(ProcessHandle restore) {
        try {
            pace(restore);
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        } catch (OperationFailed | RuntimeException e) {
            // The restore must neither stay suspended nor continue without its limit.
            LOG.atWarn().setCause(e).log("could not limit the rate of the restore");
            restore.descendants().forEach(ProcessHandle::destroyForcibly);
            restore.destroyForcibly();
        } finally {
            // A suspended worker cannot notice that the main process has exited.
            writtenByWorker.keySet().forEach(ProcessHandle::destroyForcibly);
        }
    }

    private void pace(ProcessHandle restore) throws OperationFailed, InterruptedException {
        long written = 0;
        long measuredAt = System.nanoTime();
        double secondsAhead = 0;
        Deadline search = Deadline.in(Duration.ZERO);
        while (restore.isAlive()) {
            if (writtenByWorker.isEmpty() || search.hasPassed()) {
                restore.descendants()
                        .filter(child -> ProcessStatus.argumentsOf(child.pid()).contains("restore:local"))
                        .forEach(worker -> writtenByWorker.putIfAbsent(worker, 0L));
                search = Deadline.in(Duration.ofMillis(REPORT_MILLIS));
            }
            long total = measure();
            long now = System.nanoTime();
            if (maxRate > 0 && total > 0) {
                secondsAhead = Math.max(
                        -MAX_CREDIT_SECONDS,
                        secondsAhead + (double) (total - written) / maxRate - (now - measuredAt) / 1e9);
            }
            written = total;
            measuredAt = now;
            // Each signal costs a process, so short pauses are combined.
            if (secondsAhead * 1000 > REPORT_MILLIS) {
                signal("STOP");
                Thread.sleep((long) (Math.min(secondsAhead, MAX_PAUSE_SECONDS) * 1000));
                signal("CONT");
            } else {
                Thread.sleep(maxRate > 0 ? LIMITED_POLL_MILLIS : REPORT_MILLIS);
            }
            progress.accept(total);
        }
    }

    private long measure() {
        writtenByWorker.replaceAll((worker, before) ->
                worker.isAlive() ? Math.max(before, ProcessWork.bytesWrittenBy(worker.pid())) : before);
        return Math.max(
                reported.getAsLong(),
                writtenByWorker.values().stream().mapToLong(Long::longValue).sum());
    }

    private void signal(String name) throws OperationFailed, InterruptedException {
        for (ProcessHandle worker : writtenByWorker.keySet()) {
            if (worker.isAlive()) {
                ProgramRun run = programs.signal(name, Long.toString(worker.pid()));
                if (!run.isSuccess() && worker.isAlive()) {
                    throw new OperationFailed("kill -s " + name + " " + run.summary());
                }
            }
        }
    }

    /** Stops the thread. The restore must have exited. */
    @Override
    public void close() {
        thread.ifPresent(Thread::interrupt);
    }
}

package io.quorate.agent.feature.backup;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.common.OperationKind;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Starts the dumps that are due and derives their alarms. A single thread calls this class, and never blocks on the
 * dump directory.
 */
final class DumpSchedule implements AutoCloseable {
    private static final Duration STALL_TIMEOUT = Duration.ofHours(2);
    private static final Duration DIRECTORY_CHECK_INTERVAL = Duration.ofSeconds(5);

    private final ServerBackups server;
    private final BackgroundJob dumps;
    private volatile Optional<Instant> last = Optional.empty();
    private volatile List<String> omissions = List.of();
    /**
     * The time at which this node started checking for dumps. It is used in place of the last dump's time while that is
     * unknown, for example when the file system hangs.
     */
    private Optional<Instant> watchedSince = Optional.empty();

    private long nextDirectoryCheckNanos = System.nanoTime();

    DumpSchedule(ServerBackups server, RunningOperations operations, Runnable whenEnded) {
        this.server = server;
        this.dumps = new BackgroundJob(
                "dump",
                OperationKind.DUMP,
                operations,
                new BackgroundJob.Backoff(Duration.ofSeconds(10), Duration.ofHours(1), 1),
                System::nanoTime,
                whenEnded);
    }

    void check(boolean isPrimary, Optional<DumpPlan> plan, Instant now) throws IOException {
        if (plan.isEmpty()) {
            return;
        }
        if (isPrimary) {
            watchedSince = watchedSince.or(() -> Optional.of(now));
        }
        if (isPrimary && plan.get().isDue(last, now, ZoneId.systemDefault())) {
            var _ = dumps.offer(dumpWork(plan.get()));
        } else if (System.nanoTime() - nextDirectoryCheckNanos >= 0 && !server.remembersDumpDirectory(plan.get())) {
            // A standby must record the dump directory before its promotion, so that it can later detect that the
            // directory is not mounted.
            nextDirectoryCheckNanos = System.nanoTime() + DIRECTORY_CHECK_INTERVAL.toNanos();
            boolean _ = dumps.offer(phases -> {
                server.rememberDumpDirectory(plan.get());
                return Optional.empty();
            });
        }
    }

    private BackgroundJob.Work dumpWork(DumpPlan plan) {
        return phases -> {
            Instant now = Instant.now();
            readDirectory(plan, now);
            if (!plan.isDue(last, now, ZoneId.systemDefault())) {
                return Optional.empty();
            }
            phases.accept("in progress");
            String made = server.dump(plan, now, STALL_TIMEOUT);
            readDirectory(plan, now);
            return Optional.of(made);
        };
    }

    private void readDirectory(DumpPlan plan, Instant now) throws IOException {
        last = server.lastDump(plan, now);
        omissions = server.dumpOmissions(plan, now);
    }

    /** Discards the cached dump state after this node's role or the settings have changed. */
    void reset() {
        last = Optional.empty();
        omissions = List.of();
        watchedSince = Optional.empty();
        dumps.clearFailure();
    }

    Map<BackupAlarm, String> alarms(Optional<DumpPlan> plan, Instant now) {
        Map<BackupAlarm, String> all = new EnumMap<>(BackupAlarm.class);
        dumps.alarm().ifPresent(why -> all.put(BackupAlarm.DUMP_FAILED, why));
        Optional<Instant> newest = last;
        if (plan.isPresent()
                && watchedSince.isPresent()
                && plan.get().isOverdue(newest, watchedSince.get(), now, ZoneId.systemDefault())) {
            all.put(
                    BackupAlarm.DUMP_OVERDUE,
                    newest.map(time -> "it started at " + time).orElse("no complete dump was found"));
        }
        return all;
    }

    /** Returns a note for each database that the newest complete dump omits. */
    List<Remark> notes() {
        return omissions.stream()
                .map(line -> ProblemCode.DATABASE_NOT_DUMPED.remark("the newest dump omits " + line))
                .toList();
    }

    /** Returns the start time of the newest complete dump. */
    Optional<Instant> last() {
        return last;
    }

    Optional<String> progress() {
        return dumps.progress();
    }

    @Override
    public void close() {
        dumps.close();
    }
}

package io.quorate.agent.feature.backup;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.RepositoryReport;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.feature.backup.model.RepositoryContents;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.backup.model.StanzaMissing;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.common.OperationKind;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Inspects the backup repository periodically on every data node. It runs on the {@code repository-inspection} thread,
 * so that a long backup does not delay it. The primary checks the backups and the WAL archive, and a standby checks
 * that it sees the same repository as the primary. This class is thread-safe.
 */
final class RepositoryMonitor implements AutoCloseable {
    private static final Duration RETRY = Duration.ofSeconds(4);
    private static final Duration MIN_INTERVAL = Duration.ofSeconds(30);
    private static final Duration MAX_INTERVAL = Duration.ofMinutes(10);
    /**
     * The pause between inspections, as a multiple of the last inspection's duration. A large or remote repository is
     * thus listed less often.
     */
    private static final int PAUSE_FACTOR = 50;

    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);

    private final ServerBackups server;
    private final BackgroundJob inspections;
    private Optional<BackupPlan> plan = Optional.empty();
    private String cacheKey = "";
    private boolean isPrimary;
    /**
     * Increases whenever the cache key changes. The result of an inspection that started in an earlier generation is
     * discarded.
     */
    private long generation;

    private long dueNanos = System.nanoTime();
    private Optional<RepositoryContents> contents = Optional.empty();
    private Optional<RepositoryHealth> health = Optional.empty();
    private Optional<Long> freeBytes = Optional.empty();
    private Optional<String> missingStanza = Optional.empty();
    private Optional<String> difference = Optional.empty();
    /**
     * The number of consecutive inspections that differed from the primary's view. A single difference raises no alarm,
     * because a network file system may show a new file late.
     */
    private int differences;

    private Optional<String> newestOfPrimary = Optional.empty();

    /** When the running inspection started. */
    private volatile Optional<Long> startNanos = Optional.empty();

    RepositoryMonitor(ServerBackups server, RunningOperations operations, Runnable whenEnded) {
        this.server = server;
        this.inspections = new BackgroundJob(
                "repository-inspection",
                OperationKind.INSPECTION,
                operations,
                new BackgroundJob.Backoff(RETRY, RETRY.multipliedBy(2), 1),
                System::nanoTime,
                whenEnded);
    }

    /**
     * Starts an inspection if one is due. This method never waits for the repository.
     *
     * @param primaryCacheKey a cache key that changes when the primary must inspect the repository again; empty on a standby
     */
    synchronized void check(BackupAssignment assignment, Optional<BackupPlan> wanted, String primaryCacheKey)
            throws IOException {
        String current = primaryCacheKey + " " + assignment.state().systemIdentifier() + " "
                + wanted.map(BackupPlan::locationOptions);
        boolean isSameRepository =
                plan.map(BackupPlan::locationOptions).equals(wanted.map(BackupPlan::locationOptions));
        plan = wanted;
        isPrimary = assignment.isPrimary();
        if (!current.equals(cacheKey)) {
            cacheKey = current;
            generation++;
            newestOfPrimary = Optional.empty();
            reset();
            if (isSameRepository && inspections.alarm().isPresent()) {
                // A change of the primary does not repair the repository, so the alarm stays until an inspection
                // succeeds.
                inspections.retrySoon();
            } else {
                inspections.clearFailure();
            }
            inspectSoon();
        }
        if (wanted.isEmpty()) {
            return;
        }
        String stanzaId = wanted.get().stanzaId();
        // Include stale statuses, because the last report of a node that is down also proves that the stanza has
        // existed.
        for (SeenStatus peer : assignment.statuses().values()) {
            RepositoryReport report = assignment.reportOf(peer).repository();
            if (report.stanzaId().equals(Optional.of(stanzaId))) {
                server.noteStanza(wanted.get(), report.newestBackup());
            }
        }
        Optional<RepositoryReport> primary = assignment.repositoryOfPrimary(stanzaId);
        Optional<String> newest = primary.flatMap(RepositoryReport::newestBackup);
        if (newest.isPresent() && !newest.equals(newestOfPrimary)) {
            newestOfPrimary = newest;
            inspections.retrySoon();
            inspectSoon();
        }
        if (System.nanoTime() - dueNanos >= 0) {
            var _ = inspections.offer(inspection(assignment, wanted.get(), primary));
        }
    }

    private synchronized void reset() {
        contents = Optional.empty();
        health = Optional.empty();
        missingStanza = Optional.empty();
        difference = Optional.empty();
        differences = 0;
    }

    synchronized void inspectSoon() {
        dueNanos = System.nanoTime();
    }

    private synchronized BackgroundJob.Work inspection(
            BackupAssignment assignment, BackupPlan wanted, Optional<RepositoryReport> primary) {
        long startGeneration = generation;
        Consumer<RepositoryHealth> results = receiver(wanted);
        return phases -> {
            long start = System.nanoTime();
            startNanos = Optional.of(start);
            try {
                if (assignment.isPrimary()) {
                    server.inspect(wanted, assignment.previousSystemIdentifiers(), results, STALL_TIMEOUT);
                } else {
                    compare(startGeneration, server.contents(wanted, STALL_TIMEOUT), primary, assignment);
                }
            } catch (StanzaMissing e) {
                noteMissing(startGeneration, String.valueOf(e.getMessage()));
                throw e;
            } finally {
                startNanos = Optional.empty();
            }
            scheduleNext(
                    startGeneration, assignment.state().isFollowing(), Duration.ofNanos(System.nanoTime() - start));
            return Optional.empty();
        };
    }

    /**
     * Returns the consumer for the results of inspections that start now, including those that run as part of a backup.
     */
    synchronized Consumer<RepositoryHealth> receiver(BackupPlan wanted) {
        long startGeneration = generation;
        return found -> store(startGeneration, found, wanted.freeBytes());
    }

    private synchronized void store(long startGeneration, RepositoryHealth found, Optional<Long> free) {
        if (startGeneration != generation) {
            inspectSoon();
        } else if (isPrimary) {
            health = Optional.of(found);
            contents = Optional.of(found.contents());
            freeBytes = free;
            missingStanza = Optional.empty();
            inspections.clearFailure();
        }
    }

    private synchronized void compare(
            long startGeneration,
            Optional<RepositoryContents> own,
            Optional<RepositoryReport> primary,
            BackupAssignment assignment) {
        if (startGeneration != generation) {
            return;
        }
        contents = own;
        missingStanza = Optional.empty();
        // Without a report from the primary, the result of the last comparison stays valid.
        if (own.isPresent() && primary.isPresent()) {
            difference = RepositoryFindings.difference(
                    own.get(), primary.get(), assignment.state().systemIdentifier());
            differences = difference.isPresent() ? differences + 1 : 0;
        }
    }

    private synchronized void noteMissing(long startGeneration, String message) {
        if (startGeneration == generation) {
            reset();
            missingStanza = Optional.of(message);
        }
    }

    private synchronized void scheduleNext(long startGeneration, boolean isFollowing, Duration taken) {
        if (startGeneration == generation) {
            long pause =
                    Math.min(MAX_INTERVAL.toNanos(), Math.max(MIN_INTERVAL.toNanos(), taken.toNanos() * PAUSE_FACTOR));
            boolean isUnsettled = !isFollowing && (contents.isEmpty() || difference.isPresent());
            dueNanos = System.nanoTime() + (isUnsettled ? RETRY.toNanos() : pause);
        }
    }

    synchronized boolean isUnavailable() {
        return unavailability().isPresent();
    }

    /** Describes an inspection that has been running for a minute or more. A slow repository raises no alarm. */
    Optional<String> progress() {
        return startNanos
                .map(start -> Duration.ofNanos(System.nanoTime() - start).toMinutes())
                .filter(minutes -> minutes > 0)
                .map(minutes -> "inspection: waiting for the repository for " + minutes + " min");
    }

    synchronized Optional<String> unavailability() {
        return missingStanza.or(inspections::alarm);
    }

    /**
     * Returns the result of the last inspection on the primary. It is empty on a standby and while the repository is
     * unavailable.
     */
    synchronized Optional<RepositoryHealth> health() {
        return health.filter(known -> unavailability().isEmpty());
    }

    synchronized Optional<RepositorySnapshot> snapshot() {
        return health().flatMap(known -> plan.map(
                wanted -> new RepositorySnapshot(wanted, known.contents().current(Instant.now()), freeBytes)));
    }

    /**
     * Returns true if the backup is known to be expired, damaged or taken from other data. A verification of that
     * backup then no longer counts.
     */
    synchronized boolean lacks(String label) {
        // A backup that is newer than the last inspection is not missing.
        return missingStanza.isPresent()
                || contents.filter(known -> known.reaches(label) && !known.hasValid(label))
                        .isPresent()
                || health.flatMap(RepositoryHealth::lostBackup)
                        .filter(lost -> lost.fault().equals(label))
                        .isPresent();
    }

    /**
     * Returns this node's view of the repository for the other nodes, without the result of its backup verification.
     */
    synchronized RepositoryReport report(BackupAssignment assignment, Instant now) {
        Optional<RepositoryContents> seen =
                contents.filter(known -> unavailability().isEmpty());
        return new RepositoryReport(
                seen.flatMap(known -> plan).map(BackupPlan::stanzaId),
                seen.flatMap(known -> known.newestValidLabel(now)),
                seen.filter(known -> assignment.state().systemIdentifier().equals(Optional.of(known.system())))
                        .flatMap(RepositoryContents::lastSegment),
                Optional.empty(),
                Optional.empty(),
                false);
    }

    /**
     * Returns the current alarms and notes for the repository.
     *
     * @see RepositoryFindings#of
     */
    synchronized RepositoryFindings findings(Optional<Instant> verified, boolean areBackupsFailing, Instant now)
            throws IOException {
        Optional<RepositoryHealth> known = health();
        if (known.isPresent()) {
            if (plan.isPresent() && RepositoryFindings.isLossAcknowledged(known.get(), verified)) {
                server.forgetLostBackup(plan.get());
            }
            return RepositoryFindings.of(known.get(), verified, areBackupsFailing, now);
        }
        Map<BackupAlarm, String> alarms = new EnumMap<>(BackupAlarm.class);
        unavailability().ifPresent(why -> alarms.put(BackupAlarm.REPOSITORY_UNAVAILABLE, why));
        if (isPrimary && !alarms.isEmpty()) {
            // Released versions report an unreadable repository under this alarm, and alert rules may depend on it.
            alarms.put(BackupAlarm.BACKUP_FAILED, "the repository is unavailable");
        }
        difference.filter(text -> differences > 1).ifPresent(text -> alarms.put(BackupAlarm.REPOSITORY_DIFFERS, text));
        return new RepositoryFindings(alarms, List.of());
    }

    @Override
    public void close() {
        inspections.close();
    }
}

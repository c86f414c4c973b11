package io.quorate.agent.feature.backup;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.RepositoryReport;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.backup.model.FailedVerification;
import io.quorate.agent.feature.backup.model.KnownBackups;
import io.quorate.agent.feature.backup.model.KnownBackups.Verification;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.backup.model.VerificationNotPossible;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Starts the backups and verifications of one repository, by schedule and on request, and derives its alarms. The
 * repository determines what is due, so the next primary continues the schedule.
 */
final class RepositorySchedule implements AutoCloseable {
    private static final Duration QUESTION = Duration.ofMinutes(1);
    private static final Duration STALL_TIMEOUT = Duration.ofHours(2);
    private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(5);

    private final int repo;
    private final ServerBackups server;
    private final BackgroundJob backups;
    private final BackgroundJob verifications;
    private final RepositoryMonitor monitor;
    private final FailedVerifications failures;
    private final ExecutorService asker = Executors.newSingleThreadExecutor(DaemonThreads.named("backup-questions"));
    /**
     * The newest valid backup at the last check. When a new backup appears, a failed verification is retried
     * immediately.
     */
    private Optional<String> newestBackup = Optional.empty();

    private volatile Set<String> verifiedLabels = Set.of();

    /** Why the last verification on this node was not possible; empty if it succeeded or failed. */
    private volatile Optional<String> verificationObstacle = Optional.empty();

    /** The listings that have not started yet. Further requests share them, so that none queue up behind a slow repository. */
    private final Map<List<String>, CompletableFuture<ActionResult<KnownBackups>>> queuedListings =
            new ConcurrentHashMap<>();

    /**
     * The state of the repository at one check.
     *
     * @param verificationAge the time since this node last verified a backup
     * @param problems one for each alarm
     * @param unavailability why the repository cannot be read
     */
    record State(
            boolean isEnabled,
            Optional<Duration> backupAge,
            Optional<Duration> verificationAge,
            Optional<Long> freeBytes,
            RepositoryReport seen,
            Set<BackupAlarm> alarms,
            List<Remark> problems,
            List<Remark> notes,
            Optional<String> unavailability) {
        BackupReport report(
                Optional<Duration> dumpAge, List<String> jobs, Set<BackupAlarm> active, Optional<BackupReport> repo2) {
            return new BackupReport(
                    isEnabled, backupAge, verificationAge, dumpAge, freeBytes, jobs, active, seen, repo2);
        }
    }

    RepositorySchedule(
            int repo,
            ServerBackups server,
            BackgroundJob backups,
            BackgroundJob verifications,
            RunningOperations operations,
            Runnable whenEnded) {
        this.repo = repo;
        this.server = server;
        this.backups = backups;
        this.verifications = verifications;
        this.monitor = new RepositoryMonitor(server, operations, whenEnded);
        this.failures = new FailedVerifications(server);
    }

    /**
     * Starts the jobs that are due. This method never waits for the repository.
     *
     * @param plan the plan for this repository; empty if it is not enabled
     * @param cacheKey see {@link RepositoryMonitor#check}
     */
    State check(BackupAssignment assignment, Optional<BackupPlan> plan, String cacheKey, Instant now)
            throws IOException {
        monitor.check(assignment, plan, cacheKey);
        if (plan.isEmpty()) {
            backups.clearFailure();
        }
        if (assignment.isPrimary()) {
            plan.filter(wanted -> monitor.health()
                            .filter(known -> backups.hasFailed()
                                    || known.dueBackup(wanted, now, ZoneId.systemDefault())
                                            .isPresent())
                            .isPresent())
                    .ifPresent(wanted -> backups.offer(backupWork(assignment, wanted, Optional.empty())));
        }
        noteVerifications(assignment, now);
        Optional<Verification> own = server.lastVerification()
                .filter(verification ->
                        assignment.state().systemIdentifier().equals(Optional.of(verification.system())))
                .filter(proof -> !monitor.lacks(proof.label()))
                .filter(proof -> proof.at().isBefore(now.plus(CLOCK_TOLERANCE)));
        Optional<Duration> peerVerificationAge = assignment.peerVerificationAge();
        if (plan.isEmpty()
                || peerVerificationAge
                        .filter(age -> !verifications.hasFailedWithin(age))
                        .isPresent()) {
            verifications.clearFailure();
        }
        Optional<Instant> verifiedAt = Stream.concat(
                        own.map(Verification::at).stream(), peerVerificationAge.map(now::minus).stream())
                .max(Instant::compareTo);
        failures.update(assignment, plan.isPresent(), now);
        if (verificationObstacle.isPresent() && monitor.isUnavailable()) {
            // Retry as soon as the repository is back.
            newestBackup = Optional.empty();
        }
        if (assignment.shouldVerifyBackups() && assignment.hasCurrentBackup()) {
            Optional<String> newest = monitor.report(assignment, now).newestBackup();
            if (newest.isPresent() && !newest.equals(newestBackup)) {
                newestBackup = newest;
                verifications.retrySoon();
            }
            plan.filter(wanted -> verifications.hasFailed()
                            || failures.any()
                            || wanted.isVerificationDue(verifiedAt, now, ZoneId.systemDefault()))
                    .ifPresent(wanted -> verifications.offer(verificationWork(wanted)));
        }
        return state(assignment, plan, own, verifiedAt, now);
    }

    /** Stores the last verification by another node, and updates the alarm for the expiry after any new verification. */
    private void noteVerifications(BackupAssignment assignment, Instant now) throws IOException {
        Optional<Verification> ofPeer = assignment.peerVerification(now);
        if (ofPeer.isPresent()) {
            server.noteVerificationOfPeer(ofPeer.get(), now);
        }
        Set<String> labels = server.verifiedLabels();
        if (!labels.equals(verifiedLabels)) {
            verifiedLabels = labels;
            monitor.inspectSoon();
        }
    }

    private State state(
            BackupAssignment assignment,
            Optional<BackupPlan> plan,
            Optional<Verification> ownVerification,
            Optional<Instant> verifiedAt,
            Instant now)
            throws IOException {
        RepositoryFindings findings =
                monitor.findings(verifiedAt, backups.alarm().isPresent(), now);
        Map<BackupAlarm, String> alarms = alarms(assignment, findings, verifiedAt, now);
        List<Remark> notes = new ArrayList<>(findings.notes());
        verificationObstacle
                .filter(why -> verifications.hasFailed() && !monitor.isUnavailable())
                .ifPresent(why -> notes.add(ProblemCode.VERIFICATION_POSTPONED.remark(why)));
        boolean isOneOfTwo = plan.flatMap(BackupPlan::repo2Full).isPresent();
        if (isOneOfTwo && assignment.isPrimary()) {
            alarms.computeIfPresent(BackupAlarm.REPOSITORY_UNAVAILABLE, (alarm, why) -> why + ". " + effectOfOutage());
        }
        UnaryOperator<Remark> naming = remark -> isOneOfTwo ? named(remark) : remark;
        Optional<RepositorySnapshot> snapshot = monitor.snapshot();
        RepositoryReport seen = monitor.report(assignment, now);
        Optional<FailedVerification> failure = failures.own();
        return new State(
                plan.isPresent(),
                snapshot.flatMap(RepositorySnapshot::newest).map(time -> age(time, now)),
                ownVerification.filter(_ -> plan.isPresent()).map(last -> age(last.at(), now)),
                snapshot.flatMap(RepositorySnapshot::freeBytes),
                new RepositoryReport(
                        seen.stanzaId(),
                        seen.newestBackup(),
                        seen.lastSegment(),
                        ownVerification.map(Verification::label),
                        failure.map(failed -> age(failed.at(), now)),
                        failure.filter(FailedVerification::suspendsExpiry).isPresent()),
                alarms.keySet(),
                alarms.entrySet().stream()
                        .map(each -> each.getKey().remark(each.getValue()))
                        .map(naming)
                        .toList(),
                notes.stream().map(naming).toList(),
                monitor.unavailability().map(why -> isOneOfTwo ? name() + ": " + why : why));
    }

    static Duration age(Instant time, Instant now) {
        return time.isAfter(now) ? Duration.ZERO : Duration.between(time, now);
    }

    private String name() {
        return "repo" + repo;
    }

    private String effectOfOutage() {
        return "While pgBackRest's configuration defines " + name() + ", all new WAL stays in pg_wal, and repo"
                + (repo == 1 ? 2 : 1) + " may get no WAL or backups either";
    }

    /** Adds the repository to the text, and to the value that is shown without a login. */
    private Remark named(Remark remark) {
        return new Remark(
                remark.id(),
                name() + ": " + remark.text(),
                remark.publicValue().isEmpty() ? name() : name() + ", " + remark.publicValue());
    }

    private Consumer<String> labelled(Consumer<String> phases) {
        return repo == 1 ? phases : phase -> phases.accept(name() + ": " + phase);
    }

    private Map<BackupAlarm, String> alarms(
            BackupAssignment assignment, RepositoryFindings findings, Optional<Instant> verifiedAt, Instant now)
            throws IOException {
        Map<BackupAlarm, String> all = new EnumMap<>(BackupAlarm.class);

        all.putAll(findings.alarms());
        monitor.snapshot().ifPresent(known -> all.putAll(known.alarms(verifiedAt, now, ZoneId.systemDefault())));
        backups.alarm().ifPresent(why -> {
            boolean isFull = why.contains("No space left") || why.contains("quota exceeded");
            all.put(isFull ? BackupAlarm.REPOSITORY_FULL : BackupAlarm.BACKUP_FAILED, why);
        });
        verifications
                .alarm()
                .filter(why -> verificationObstacle.isEmpty())
                .ifPresent(why -> all.put(BackupAlarm.PROOF_FAILED, why));
        failures.alarm(assignment).ifPresent(why -> all.put(BackupAlarm.PROOF_FAILED, why));
        return all;
    }

    void inspectSoon() {
        monitor.inspectSoon();
    }

    /** Forgets the failed backups, because their cause may be gone or another node is now responsible. */
    void clearBackupFailure() {
        backups.clearFailure();
    }

    /** Describes an inspection that takes long. */
    Optional<String> inspectionProgress() {
        return monitor.progress().map(text -> repo == 1 ? text : name() + " " + text);
    }

    CompletableFuture<ActionResult<KnownBackups>> requestListing(BackupPlan plan) {
        return queuedListings.computeIfAbsent(
                plan.locationOptions(), _ -> CompletableFuture.supplyAsync(() -> list(plan), asker));
    }

    private ActionResult<KnownBackups> list(BackupPlan plan) {
        var _ = queuedListings.remove(plan.locationOptions());
        try {
            return ActionResult.done(server.list(plan, QUESTION));
        } catch (IOException e) {
            return ActionResult.failed(FailureText.of(e));
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            return ActionResult.failed("the agent is shutting down");
        }
    }

    CompletableFuture<ActionResult<String>> backUp(
            BackupAssignment assignment,
            BackupPlan plan,
            Optional<String> type,
            String requestedBy,
            Consumer<String> phases) {
        return backups.submit("backup" + plan.whereStored(), requestedBy, backupWork(assignment, plan, type), phases);
    }

    CompletableFuture<ActionResult<String>> verify(BackupPlan plan, String requestedBy, Consumer<String> phases) {
        return verifications.submit(
                "verification of the newest backup" + plan.whereStored(), requestedBy, verificationWork(plan), phases);
    }

    private BackgroundJob.Work backupWork(BackupAssignment assignment, BackupPlan plan, Optional<String> type) {
        return phases -> {
            // The periodic check may not have seen a verification that has just ended.
            noteVerifications(assignment, Instant.now());
            try {
                return server.runBackup(
                        assignment.hasDamagedStandby() ? plan.fromPrimary() : plan,
                        assignment.previousSystemIdentifiers(),
                        type,
                        watcher(plan, labelled(phases)),
                        STALL_TIMEOUT);
            } catch (IOException e) {
                monitor.inspectSoon();
                throw e;
            }
        };
    }

    private ServerBackups.Watcher watcher(BackupPlan plan, Consumer<String> phases) {
        Consumer<RepositoryHealth> results = monitor.receiver(plan);
        return new ServerBackups.Watcher() {
            @Override
            public void phase(String message) {
                phases.accept(message);
            }

            @Override
            public void inspected(RepositoryHealth health) {
                results.accept(health);
            }
        };
    }

    private BackgroundJob.Work verificationWork(BackupPlan plan) {
        return phases -> {
            try {
                return Optional.of(server.verify(plan, labelled(phases), STALL_TIMEOUT));
            } catch (IOException | RuntimeException e) {
                verificationObstacle =
                        Optional.ofNullable(FailureText.of(e)).filter(why -> e instanceof VerificationNotPossible);
                throw e;
            }
        };
    }

    @Override
    public void close() {
        asker.shutdownNow();
        Stream.of(backups, verifications).forEach(BackgroundJob::close);
        monitor.close();
    }
}

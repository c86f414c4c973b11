package io.quorate.agent.feature.backup;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.RepositoryReport;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.feature.backup.model.FailedVerification;
import io.quorate.agent.feature.backup.model.KnownBackups;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.backup.model.VerificationNotPossible;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.common.InheritedBackups;
import io.quorate.common.OperationKind;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts this node's backups, verifications and dumps, by schedule and on request, and reports their state. The repository and the dump
 * directory determine what is due, so the next primary continues the schedule. The periodic check waits for neither of them.
 */
public final class BackupSchedule implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupSchedule.class);
    private static final Duration QUESTION = Duration.ofMinutes(1);
    private static final Duration STALL_TIMEOUT = Duration.ofHours(2);
    private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(5);
    private static final Duration SOON = Duration.ofSeconds(10);
    private static final Duration VERIFICATION_RETRY_DELAY = Duration.ofMinutes(10);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final ServerBackups server;
    private final TaskRunner task = new TaskRunner(Task.BACKUPS, this::check);
    private final ExecutorService asker = Executors.newSingleThreadExecutor(DaemonThreads.named("backup-questions"));
    private final BackgroundJob backups;
    private final BackgroundJob verifications;
    private final DumpSchedule dumps;
    private final ArchiveAlarm archive;
    private final RepositoryMonitor repository;
    private final FailedVerifications failures;
    /**
     * The newest valid backup at the last check. When a new backup appears, a failed verification is retried
     * immediately.
     */
    private Optional<String> newestBackup = Optional.empty();

    /** Why the last verification on this node was not possible; empty if it succeeded or failed. */
    private volatile Optional<String> verificationObstacle = Optional.empty();

    /** The listings that have not started yet. Further requests share them, so that none queue up behind a slow repository. */
    private final Map<List<String>, CompletableFuture<ActionResult<KnownBackups>>> queuedListings =
            new ConcurrentHashMap<>();

    /** A cache key. Cached repository state is discarded when it changes. */
    private volatile String cacheKey = "";

    private boolean isArchiveSuspicious;

    private BackupSchedule(
            NodeId self, ClusterLog log, StatusBoard board, RunningOperations operations, ServerBackups server) {
        Runnable whenEnded = task::runSoon;
        this.self = self;
        this.log = log;
        this.board = board;
        this.server = server;
        this.repository = new RepositoryMonitor(server, operations, whenEnded);
        this.archive = server.newArchiveAlarm();
        this.failures = new FailedVerifications(server);
        this.backups = new BackgroundJob(
                "backup",
                OperationKind.BACKUP,
                operations,
                new BackgroundJob.Backoff(SOON, Duration.ofMinutes(10), 1),
                System::nanoTime,
                whenEnded);
        this.verifications = new BackgroundJob(
                "proof",
                OperationKind.VERIFICATION,
                operations,
                new BackgroundJob.Backoff(VERIFICATION_RETRY_DELAY, Duration.ofHours(12), 0),
                System::nanoTime,
                whenEnded);
        this.dumps = new DumpSchedule(server, operations, whenEnded);
    }

    public static BackupSchedule start(
            Scheduler scheduler,
            NodeId self,
            ClusterLog log,
            StatusBoard board,
            RunningOperations operations,
            ServerBackups server) {
        BackupSchedule schedule = new BackupSchedule(self, log, board, operations, server);
        schedule.cleanUp();
        schedule.announce(schedule.plan(BackupPlan::of).isPresent());
        scheduler.start(schedule.task);
        return schedule;
    }

    private BackupAssignment assignment() {
        return new BackupAssignment(self, log.applied().state(), board.all());
    }

    /**
     * Reads a plan from the cluster-wide parameters. A plan that another Quorate version recorded and that this version
     * cannot parse is treated as absent.
     */
    private <T> Optional<T> plan(Function<Map<String, String>, Optional<T>> reader) {
        try {
            return reader.apply(
                    log.applied().state().postgresSettings().settings().parameters());
        } catch (IllegalArgumentException unknown) {
            LOG.atDebug().setCause(unknown).log("ignoring a backup or dump plan that this version cannot parse");
            return Optional.empty();
        }
    }

    /**
     * Removes old repository listings, and starts cleaning up after a verification that an earlier agent left running.
     * This method never blocks.
     */
    private void cleanUp() {
        try {
            server.removeLeftoverListings();
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not remove old listings of the backup repository");
        }
        if (server.hasLeftoverVerification()) {
            boolean unused = verifications.offer(phases -> {
                server.cleanUpVerification();
                return Optional.of("cleaned up after an unfinished backup verification");
            });
        }
    }

    /**
     * Reports whether backups are configured before anything else is known, so that a restart of all agents is not
     * shown as "no backups", and does not clear the alarm of a stuck archiver.
     */
    private void announce(boolean areEnabled) {
        Optional<String> stall = archive.load(System.nanoTime());
        server.report(
                new BackupReport(
                        areEnabled,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        archive.isOn() ? Set.of(BackupAlarm.ARCHIVE_STUCK) : Set.of()),
                stall.map(BackupAlarm.ARCHIVE_STUCK::remark).stream().toList(),
                List.of());
    }

    /** Starts the jobs that are due and publishes the backup status. Returns true if there is nothing to watch. */
    private boolean check() throws IOException {
        BackupAssignment assignment = assignment();
        Optional<BackupPlan> plan = plan(BackupPlan::of);
        Optional<DumpPlan> dumpPlan = plan(DumpPlan::of);
        Instant now = Instant.now();
        updateCacheKey(assignment);
        ZoneId zone = ZoneId.systemDefault();
        Optional<String> stall = checkArchive(assignment);
        repository.check(assignment, plan, cacheKey);
        if (assignment.isPrimary()) {
            plan.filter(wanted -> repository
                            .health()
                            .filter(known -> backups.hasFailed()
                                    || known.dueBackup(wanted, now, zone).isPresent())
                            .isPresent())
                    .ifPresent(wanted -> backups.offer(backupWork(assignment, wanted, Optional.empty())));
        }
        dumps.check(assignment.isPrimary(), dumpPlan, now);
        Optional<Instant> own = server.lastVerification()
                .filter(verification ->
                        assignment.state().systemIdentifier().equals(Optional.of(verification.system())))
                .filter(proof -> !repository.lacks(proof.label()))
                .map(KnownBackups.Verification::at)
                .filter(time -> time.isBefore(now.plus(CLOCK_TOLERANCE)));
        Optional<Duration> peerVerificationAge = assignment.peerVerificationAge();
        if (plan.isEmpty()
                || peerVerificationAge
                        .filter(age -> !verifications.hasFailedWithin(age))
                        .isPresent()) {
            verifications.clearFailure();
        }
        Optional<Instant> verifiedAt = Stream.concat(own.stream(), peerVerificationAge.map(now::minus).stream())
                .max(Instant::compareTo);
        failures.update(assignment, plan.isPresent(), now);
        if (verificationObstacle.isPresent() && repository.isUnavailable()) {
            // Retry as soon as the repository is back.
            newestBackup = Optional.empty();
        }
        if (assignment.shouldVerifyBackups() && assignment.hasCurrentBackup()) {
            Optional<String> newest = repository.report(assignment, now).newestBackup();
            if (newest.isPresent() && !newest.equals(newestBackup)) {
                newestBackup = newest;
                verifications.retrySoon();
            }
            plan.filter(wanted -> verifications.hasFailed()
                            || failures.any()
                            || wanted.isVerificationDue(verifiedAt, now, zone))
                    .ifPresent(wanted -> verifications.offer(verificationWork(wanted)));
        }
        RepositoryFindings findings =
                repository.findings(verifiedAt, backups.alarm().isPresent(), now);
        Map<BackupAlarm, String> alarms = alarms(assignment, findings, verifiedAt, now);
        stall.ifPresent(why -> alarms.put(BackupAlarm.ARCHIVE_STUCK, why));
        alarms.putAll(dumps.alarms(dumpPlan, now));
        List<Remark> notes = new ArrayList<>(findings.notes());
        notes.addAll(dumps.notes());
        Map<String, String> parameters =
                assignment.state().postgresSettings().settings().parameters();
        if (assignment.isPrimary()
                && (plan.filter(used -> InheritedBackups.keepsBackups(parameters, used.stanza()))
                                .isPresent()
                        || (dumpPlan.isPresent() && InheritedBackups.keepsDumps(parameters)))) {
            notes.add(ProblemCode.TAKEOVER_UNCONFIRMED.remark(
                    "expiry of backups or dumps is suspended, because the cluster was restored without --take-over"));
        }
        verificationObstacle
                .filter(why -> verifications.hasFailed() && !repository.isUnavailable())
                .ifPresent(why -> notes.add(ProblemCode.VERIFICATION_POSTPONED.remark(why)));
        publishReport(assignment, plan.isPresent(), own, alarms, notes, now);
        return plan.isEmpty() && dumpPlan.isEmpty() && alarms.isEmpty() && !archive.isOn() && !isArchiveSuspicious;
    }

    /** Returns the problem of a stuck archiver, with the repository's error if that is known. */
    private Optional<String> checkArchive(BackupAssignment assignment) throws IOException {
        long now = System.nanoTime();
        Optional<String> stall = archive.update(assignment, now);
        if (archive.isSuspicious(now) && !isArchiveSuspicious) {
            // The next regular inspection, which would find the repository's error, can be ten minutes away.
            repository.inspectSoon();
        }
        isArchiveSuspicious = archive.isSuspicious(now);
        return stall.map(why ->
                why + repository.unavailability().map(error -> "; " + error).orElse(""));
    }

    private synchronized void updateCacheKey(BackupAssignment assignment) throws IOException {
        ClusterState state = assignment.state();
        String present = assignment.isPrimary()
                ? state.lastEpoch() + " " + state.systemIdentifier() + " "
                        + state.postgresSettings().number() + " " + server.scheduleFingerprint()
                : "";
        if (present.isEmpty() || !present.equals(cacheKey)) {
            cacheKey = present;
            backups.clearFailure();
            dumps.reset();
        }
    }

    private Map<BackupAlarm, String> alarms(
            BackupAssignment assignment, RepositoryFindings findings, Optional<Instant> verifiedAt, Instant now)
            throws IOException {
        Map<BackupAlarm, String> all = new EnumMap<>(BackupAlarm.class);

        all.putAll(findings.alarms());
        repository.snapshot().ifPresent(known -> all.putAll(known.alarms(verifiedAt, now, ZoneId.systemDefault())));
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

    private void publishReport(
            BackupAssignment assignment,
            boolean areEnabled,
            Optional<Instant> verifiedAt,
            Map<BackupAlarm, String> alarms,
            List<Remark> notes,
            Instant now) {
        Optional<RepositorySnapshot> snapshot = repository.snapshot();
        RepositoryReport seen = repository.report(assignment, now);
        Optional<FailedVerification> failure = failures.own();
        Function<Instant, Duration> age = time -> time.isAfter(now) ? Duration.ZERO : Duration.between(time, now);
        Set<BackupAlarm> active = new HashSet<>(alarms.keySet());
        if (archive.isOn()) {
            active.add(BackupAlarm.ARCHIVE_STUCK);
        }
        BackupReport report = new BackupReport(
                areEnabled,
                snapshot.flatMap(RepositorySnapshot::newest).map(age),
                verifiedAt.filter(time -> areEnabled).map(age),
                dumps.last().map(age),
                snapshot.flatMap(RepositorySnapshot::freeBytes),
                Stream.of(backups.progress(), verifications.progress(), dumps.progress(), repository.progress())
                        .flatMap(Optional::stream)
                        .toList(),
                active,
                new RepositoryReport(
                        seen.stanzaId(),
                        seen.newestBackup(),
                        seen.lastSegment(),
                        failure.map(FailedVerification::at).map(age),
                        failure.filter(FailedVerification::suspendsExpiry).isPresent()));
        server.report(
                report,
                alarms.entrySet().stream()
                        .map(each -> each.getKey().remark(each.getValue()))
                        .toList(),
                notes);
    }

    /** Lists the backups in the repository, as seen from this node. */
    public CompletableFuture<ActionResult<KnownBackups>> list() {
        return withPlan(plan -> queuedListings.computeIfAbsent(
                plan.locationOptions(), unused -> CompletableFuture.supplyAsync(() -> list(plan), asker)));
    }

    private ActionResult<KnownBackups> list(BackupPlan plan) {
        CompletableFuture<ActionResult<KnownBackups>> unused = queuedListings.remove(plan.locationOptions());
        try {
            return ActionResult.done(server.list(plan, QUESTION));
        } catch (IOException e) {
            return ActionResult.failed(FailureText.of(e));
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            return ActionResult.failed("the agent is shutting down");
        }
    }

    /**
     * Takes a backup now.
     *
     * @param type full, diff or incr; empty to take the backup that is due, if any
     * @param phases receives progress messages
     */
    public CompletableFuture<ActionResult<String>> backUp(
            Optional<String> type, String requestedBy, Consumer<String> phases) {
        return withPlan(plan -> backups.submit("backup", requestedBy, backupWork(assignment(), plan, type), phases));
    }

    /** Creates the pgBackRest stanza if it does not exist. */
    public CompletableFuture<ActionResult<String>> createStanza(String requestedBy, Consumer<String> phases) {
        return withPlan(plan -> backups.submit(
                "creation of the backup stanza",
                requestedBy,
                unused -> {
                    String done = server.createStanza(plan, STALL_TIMEOUT);
                    repository.inspectSoon();
                    return Optional.of(done);
                },
                phases));
    }

    /** Verifies the newest backup with a test restore. */
    public CompletableFuture<ActionResult<String>> verify(String requestedBy, Consumer<String> phases) {
        return withPlan(plan ->
                verifications.submit("verification of the newest backup", requestedBy, verificationWork(plan), phases));
    }

    private <T> CompletableFuture<ActionResult<T>> withPlan(
            Function<BackupPlan, CompletableFuture<ActionResult<T>>> work) {
        return plan(BackupPlan::of)
                .map(work)
                .orElseGet(
                        () -> CompletableFuture.completedFuture(
                                ActionResult.failed(
                                        "backups are not configured for this cluster: run 'clusterctl backup setup' to configure a repository")));
    }

    private BackgroundJob.Work backupWork(BackupAssignment assignment, BackupPlan plan, Optional<String> type) {
        return phases -> {
            try {
                return server.runBackup(
                        assignment.hasDamagedStandby() ? plan.fromPrimary() : plan,
                        assignment.previousSystemIdentifiers(),
                        type,
                        watcher(plan, phases),
                        STALL_TIMEOUT);
            } catch (IOException e) {
                repository.inspectSoon();
                throw e;
            }
        };
    }

    private ServerBackups.Watcher watcher(BackupPlan plan, Consumer<String> phases) {
        Consumer<RepositoryHealth> results = repository.receiver(plan);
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
                return Optional.of(server.verify(plan, phases, STALL_TIMEOUT));
            } catch (IOException | RuntimeException e) {
                verificationObstacle =
                        Optional.ofNullable(FailureText.of(e)).filter(why -> e instanceof VerificationNotPossible);
                throw e;
            }
        };
    }

    @Override
    public void close() {
        task.close();
        asker.shutdownNow();
        Stream.of(backups, verifications).forEach(BackgroundJob::close);
        dumps.close();
        repository.close();
    }
}

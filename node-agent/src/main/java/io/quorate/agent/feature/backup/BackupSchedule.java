package io.quorate.agent.feature.backup;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.feature.backup.model.KnownBackups;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.common.InheritedBackups;
import io.quorate.common.OperationKind;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts this node's backups, verifications and dumps, by schedule and on request, and reports their state. The repository and the dump
 * directory determine what is due, so the next primary continues the schedule. The periodic check waits for neither of them.
 */
public final class BackupSchedule implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupSchedule.class);
    private static final Duration STALL_TIMEOUT = Duration.ofHours(2);
    private static final Duration SOON = Duration.ofSeconds(10);
    private static final Duration VERIFICATION_RETRY_DELAY = Duration.ofMinutes(10);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final ServerBackups server;
    private final TaskRunner task = new TaskRunner(Task.BACKUPS, this::check);
    private final BackgroundJob backups;
    private final BackgroundJob verifications;
    private final DumpSchedule dumps;
    private final ArchiveAlarm archive;
    private final RepositorySchedule first;
    private final RepositorySchedule second;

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
        this.archive = server.newArchiveAlarm();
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
        this.first = new RepositorySchedule(1, server, backups, verifications, operations, whenEnded);
        // pgBackRest 2.45 has one backup lock for all repositories, and the verifications share a directory.
        this.second = new RepositorySchedule(
                2, server.forSecondRepository(), backups.sibling(), verifications.sibling(), operations, whenEnded);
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
            boolean _ = verifications.offer(phases -> {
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
        Optional<String> stall = checkArchive(assignment);
        RepositorySchedule.State one = first.check(assignment, plan, cacheKey, now);
        RepositorySchedule.State two =
                second.check(assignment.inRepo(2), plan.flatMap(all -> all.ifEnabled(2)), cacheKey, now);
        dumps.check(assignment.isPrimary(), dumpPlan, now);
        Map<BackupAlarm, String> alarms = new EnumMap<>(BackupAlarm.class);
        stall.ifPresent(why -> alarms.put(
                BackupAlarm.ARCHIVE_STUCK,
                Stream.of(Optional.of(why), one.unavailability(), two.unavailability())
                        .flatMap(Optional::stream)
                        .collect(Collectors.joining("; "))));
        alarms.putAll(dumps.alarms(dumpPlan, now));
        List<Remark> notes = new ArrayList<>(one.notes());
        notes.addAll(two.notes());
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
        publishReport(one, two, alarms, notes, now);
        boolean hasAlarm =
                !alarms.isEmpty() || !one.alarms().isEmpty() || !two.alarms().isEmpty() || archive.isOn();
        return plan.isEmpty() && dumpPlan.isEmpty() && !hasAlarm && !isArchiveSuspicious;
    }

    /** Returns the problem of a stuck archiver. */
    private Optional<String> checkArchive(BackupAssignment assignment) throws IOException {
        long now = System.nanoTime();
        Optional<String> stall = archive.update(assignment, now);
        if (archive.isSuspicious(now) && !isArchiveSuspicious) {
            // The next regular inspection, which would find the repository's error, can be ten minutes away.
            first.inspectSoon();
            second.inspectSoon();
        }
        isArchiveSuspicious = archive.isSuspicious(now);
        return stall;
    }

    private synchronized void updateCacheKey(BackupAssignment assignment) throws IOException {
        ClusterState state = assignment.state();
        String present = assignment.isPrimary()
                ? state.lastEpoch() + " " + state.systemIdentifier() + " "
                        + state.postgresSettings().number() + " " + server.scheduleFingerprint()
                : "";
        if (present.isEmpty() || !present.equals(cacheKey)) {
            cacheKey = present;
            first.clearBackupFailure();
            second.clearBackupFailure();
            dumps.reset();
        }
    }

    /**
     * Publishes the status.
     *
     * @param alarms the alarms that belong to no repository
     */
    private void publishReport(
            RepositorySchedule.State one,
            RepositorySchedule.State two,
            Map<BackupAlarm, String> alarms,
            List<Remark> notes,
            Instant now) {
        Set<BackupAlarm> active = new HashSet<>(alarms.keySet());
        active.addAll(one.alarms());
        if (archive.isOn()) {
            active.add(BackupAlarm.ARCHIVE_STUCK);
        }
        List<String> jobs = Stream.of(
                        backups.progress(),
                        verifications.progress(),
                        dumps.progress(),
                        first.inspectionProgress(),
                        second.inspectionProgress())
                .flatMap(Optional::stream)
                .toList();
        Optional<BackupReport> repo2 = Optional.of(two)
                .filter(RepositorySchedule.State::isEnabled)
                .map(state -> state.report(Optional.empty(), List.of(), state.alarms(), Optional.empty()));
        List<Remark> problems = new ArrayList<>(one.problems());
        problems.addAll(two.problems());
        alarms.forEach((alarm, why) -> problems.add(alarm.remark(why)));
        server.report(
                one.report(dumps.last().map(time -> RepositorySchedule.age(time, now)), jobs, active, repo2),
                problems,
                notes);
    }

    /** Lists the backups in a repository, as seen from this node. */
    public CompletableFuture<ActionResult<KnownBackups>> list(int repo) {
        return withPlan(repo, plan -> scheduleOf(plan).requestListing(plan));
    }

    /**
     * Takes a backup now.
     *
     * @param type full, diff or incr; empty to take the backup that is due, if any
     * @param phases receives progress messages
     */
    public CompletableFuture<ActionResult<String>> backUp(
            int repo, Optional<String> type, String requestedBy, Consumer<String> phases) {
        return withPlan(repo, plan -> scheduleOf(plan).backUp(assignment(), plan, type, requestedBy, phases));
    }

    /** Creates the pgBackRest stanza in each repository that lacks it. */
    public CompletableFuture<ActionResult<String>> createStanza(String requestedBy, Consumer<String> phases) {
        return withPlan(
                1,
                plan -> backups.submit(
                        "creation of the backup stanza",
                        requestedBy,
                        _ -> {
                            String done = server.createStanza(plan, STALL_TIMEOUT);
                            first.inspectSoon();
                            second.inspectSoon();
                            return Optional.of(done);
                        },
                        phases));
    }

    /** Verifies the newest backup in a repository with a test restore. */
    public CompletableFuture<ActionResult<String>> verify(int repo, String requestedBy, Consumer<String> phases) {
        return withPlan(repo, plan -> scheduleOf(plan).verify(plan, requestedBy, phases));
    }

    private RepositorySchedule scheduleOf(BackupPlan plan) {
        return plan.repo() == 1 ? first : second;
    }

    private <T> CompletableFuture<ActionResult<T>> withPlan(
            int repo, Function<BackupPlan, CompletableFuture<ActionResult<T>>> work) {
        Optional<BackupPlan> plan = plan(BackupPlan::of);
        String refusal = plan.isEmpty()
                ? "backups are not configured for this cluster: run 'clusterctl backup setup' to configure a repository"
                : "backups to repo2 are not enabled: run 'clusterctl backup setup --repo2-full CRONTAB'";
        return plan.flatMap(all -> all.ifEnabled(repo))
                .map(work)
                .orElseGet(() -> CompletableFuture.completedFuture(ActionResult.failed(refusal)));
    }

    @Override
    public void close() {
        task.close();
        first.close();
        second.close();
        dumps.close();
    }
}

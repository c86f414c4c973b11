package io.quorate.agent.backup;

import io.quorate.agent.backup.model.BackupPlan;
import io.quorate.agent.backup.model.DumpPlan;
import io.quorate.agent.backup.model.FailedVerification;
import io.quorate.agent.backup.model.KnownBackups;
import io.quorate.agent.backup.model.RepositoryHealth;
import io.quorate.agent.observation.BackupAlarm;
import io.quorate.agent.observation.BackupReport;
import io.quorate.agent.observation.RepositoryReport;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.PeriodicTask;
import io.quorate.agent.peer.StatusBoard;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.common.Remark;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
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
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration QUESTION = Duration.ofMinutes(1);
    private static final Duration LONGEST_STALL = Duration.ofHours(2);
    private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(5);
    private static final Duration SOON = Duration.ofSeconds(10);
    private static final Duration AFTER_PROOF = Duration.ofMinutes(10);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final ServerBackups server;
    private final PeriodicTask task = PeriodicTask.of("backup-schedule", this::look, this::logFailure);
    private final ExecutorService asker = Executors.newSingleThreadExecutor(DaemonThreads.named("backup-questions"));
    private final Chore backups;
    private final Chore proofs;
    private final DumpSchedule dumps;
    private final ArchiveWait archive = new ArchiveWait();
    private final RepositoryMonitor repository;
    private final FailedVerifications failures;
    /**
     * The newest valid backup at the last check. When a new backup appears, a failed verification is retried
     * immediately.
     */
    private Optional<String> newestBackup = Optional.empty();

    /** A cache key. Cached repository state is discarded when it changes. */
    private volatile String circumstances = "";

    private BackupSchedule(NodeId self, ClusterLog log, StatusBoard board, ServerBackups server) {
        Runnable whenEnded = task::runSoon;
        this.self = self;
        this.log = log;
        this.board = board;
        this.server = server;
        this.repository = new RepositoryMonitor(server, whenEnded);
        this.failures = new FailedVerifications(server);
        this.backups =
                new Chore("backup", new Chore.Patience(SOON, Duration.ofMinutes(10), 1), System::nanoTime, whenEnded);
        this.proofs = new Chore(
                "proof", new Chore.Patience(AFTER_PROOF, Duration.ofHours(12), 0), System::nanoTime, whenEnded);
        this.dumps = new DumpSchedule(server, whenEnded);
    }

    public static BackupSchedule start(NodeId self, ClusterLog log, StatusBoard board, ServerBackups server) {
        BackupSchedule schedule = new BackupSchedule(self, log, board, server);
        schedule.tidy();
        schedule.announce(schedule.plan(BackupPlan::of).isPresent());
        schedule.task.start(INTERVAL, INTERVAL);
        return schedule;
    }

    private void logFailure(Exception failure) {
        // This is expected during a restore or an upgrade, while the data directory is temporarily moved.
        String lastFailure = failure.toString();
        LOG.atInfo().addKeyValue("node", self).log("could not check the backup schedule: {}", lastFailure);
    }

    private Duties duties() {
        return new Duties(self, log.applied().state(), board.all());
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
    private void tidy() {
        try {
            server.removeLeftoverListings();
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not remove old listings of the backup repository");
        }
        if (server.isProofLeft()) {
            boolean unused = proofs.offer(phases -> {
                server.tidy();
                return Optional.of("cleaned up after an unfinished backup verification");
            });
        }
    }

    /**
     * Reports whether backups are configured before anything else is known, so that a restart of all agents is not
     * shown as "no backups".
     */
    private void announce(boolean areWanted) {
        server.report(
                new BackupReport(
                        areWanted,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        Set.of()),
                List.of(),
                List.of());
    }

    /** Starts the jobs that are due and publishes the backup status. Only one thread may call this method. */
    private void look() throws IOException {
        Duties duties = duties();
        Optional<BackupPlan> plan = plan(BackupPlan::of);
        Optional<DumpPlan> ofDumps = plan(DumpPlan::of);
        Instant now = Instant.now();
        notice(duties);
        ZoneId zone = ZoneId.systemDefault();
        repository.check(duties, plan, circumstances);
        if (duties.isPrimary()) {
            plan.filter(wanted -> repository
                            .health()
                            .filter(known -> backups.hasFailed()
                                    || known.dueBackup(wanted, now, zone).isPresent())
                            .isPresent())
                    .ifPresent(wanted -> backups.offer(keeping(duties, wanted, Optional.empty())));
        }
        dumps.check(duties.isPrimary(), ofDumps, now);
        Optional<Instant> own = server.lastProof()
                .filter(proof -> duties.state().systemIdentifier().equals(Optional.of(proof.system())))
                .filter(proof -> !repository.lacks(proof.label()))
                .map(KnownBackups.Proof::at)
                .filter(time -> time.isBefore(now.plus(CLOCK_TOLERANCE)));
        Optional<Duration> ofOthers = duties.proofOfOthers();
        if (plan.isEmpty()
                || ofOthers.filter(age -> !proofs.hasFailedWithin(age)).isPresent()) {
            proofs.forget();
        }
        Optional<Instant> proved =
                Stream.concat(own.stream(), ofOthers.map(now::minus).stream()).max(Instant::compareTo);
        failures.update(duties, plan.isPresent(), now);
        if (duties.isProver() && duties.isThereBackup()) {
            Optional<String> newest = repository.report(duties, now).newestBackup();
            if (newest.isPresent() && !newest.equals(newestBackup)) {
                newestBackup = newest;
                proofs.retrySoon();
            }
            plan.filter(wanted -> proofs.hasFailed() || failures.any() || wanted.isProofDue(proved, now, zone))
                    .ifPresent(wanted -> proofs.offer(proving(wanted)));
        }
        RepositoryFindings findings =
                repository.findings(proved, backups.alarm().isPresent(), now);
        Map<BackupAlarm, String> alarms = alarms(duties, findings, proved, now);
        alarms.putAll(dumps.alarms(ofDumps, now));
        List<Remark> notes =
                Stream.concat(findings.notes().stream(), dumps.notes().stream()).toList();
        tell(duties, plan.isPresent(), own, alarms, notes, now);
    }

    private synchronized void notice(Duties duties) throws IOException {
        ClusterState state = duties.state();
        String present = duties.isPrimary()
                ? state.lastEpoch() + " " + state.systemIdentifier() + " "
                        + state.postgresSettings().number() + " " + server.circumstances()
                : "";
        if (present.isEmpty() || !present.equals(circumstances)) {
            circumstances = present;
            backups.forget();
            dumps.forget();
        }
    }

    private Map<BackupAlarm, String> alarms(
            Duties duties, RepositoryFindings findings, Optional<Instant> proved, Instant now) throws IOException {
        Map<BackupAlarm, String> all = new EnumMap<>(BackupAlarm.class);
        archive.see(duties.isPrimary() ? server.firstUnarchived() : Optional.empty(), System.nanoTime())
                .ifPresent(why -> all.put(BackupAlarm.ARCHIVE_STUCK, why));
        all.putAll(findings.alarms());
        repository.stock().ifPresent(known -> all.putAll(known.alarms(proved, now, ZoneId.systemDefault())));
        backups.alarm().ifPresent(why -> {
            boolean isFull = why.contains("No space left") || why.contains("quota exceeded");
            all.put(isFull ? BackupAlarm.REPOSITORY_FULL : BackupAlarm.BACKUP_FAILED, why);
        });
        proofs.alarm().ifPresent(why -> all.put(BackupAlarm.PROOF_FAILED, why));
        failures.alarm(duties).ifPresent(why -> all.put(BackupAlarm.PROOF_FAILED, why));
        return all;
    }

    private void tell(
            Duties duties,
            boolean areWanted,
            Optional<Instant> proved,
            Map<BackupAlarm, String> alarms,
            List<Remark> notes,
            Instant now) {
        Optional<Stock> stock = repository.stock();
        RepositoryReport seen = repository.report(duties, now);
        Optional<FailedVerification> failure = failures.own();
        Function<Instant, Duration> age = time -> time.isAfter(now) ? Duration.ZERO : Duration.between(time, now);
        BackupReport report = new BackupReport(
                areWanted,
                stock.flatMap(Stock::newest).map(age),
                proved.filter(time -> areWanted).map(age),
                dumps.last().map(age),
                stock.flatMap(Stock::free),
                Stream.of(backups.progress(), proofs.progress(), dumps.progress())
                        .flatMap(Optional::stream)
                        .toList(),
                alarms.keySet(),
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
        return withPlan(plan -> CompletableFuture.supplyAsync(() -> list(plan), asker));
    }

    private ActionResult<KnownBackups> list(BackupPlan plan) {
        try {
            return ActionResult.done(server.list(plan, QUESTION));
        } catch (IOException e) {
            return ActionResult.failed(String.valueOf(e.getMessage()));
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
    public CompletableFuture<ActionResult<String>> backUp(Optional<String> type, Consumer<String> phases) {
        return withPlan(plan -> backups.order(keeping(duties(), plan, type), phases));
    }

    /** Creates the pgBackRest stanza if it does not exist. */
    public CompletableFuture<ActionResult<String>> createStanza(Consumer<String> phases) {
        return withPlan(plan -> backups.order(
                unused -> {
                    String done = server.createStanza(plan, LONGEST_STALL);
                    repository.inspectSoon();
                    return Optional.of(done);
                },
                phases));
    }

    /** Verifies the newest backup with a test restore. */
    public CompletableFuture<ActionResult<String>> prove(Consumer<String> phases) {
        return withPlan(plan -> proofs.order(proving(plan), phases));
    }

    private <T> CompletableFuture<ActionResult<T>> withPlan(
            Function<BackupPlan, CompletableFuture<ActionResult<T>>> work) {
        return plan(BackupPlan::of)
                .map(work)
                .orElseGet(() -> CompletableFuture.completedFuture(ActionResult.failed(
                        "backups are not configured for this cluster: run 'clusterctl backup setup' to configure a repository")));
    }

    private Chore.Work keeping(Duties duties, BackupPlan plan, Optional<String> type) {
        return phases -> {
            try {
                return server.keep(plan, duties.earlierSystems(), type, watcher(plan, phases), LONGEST_STALL);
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
            public void phase(String words) {
                phases.accept(words);
            }

            @Override
            public void inspected(RepositoryHealth health) {
                results.accept(health);
            }
        };
    }

    private Chore.Work proving(BackupPlan plan) {
        return phases -> Optional.of(server.prove(plan, phases, LONGEST_STALL));
    }

    @Override
    public void close() {
        task.close();
        asker.shutdownNow();
        Stream.of(backups, proofs).forEach(Chore::close);
        dumps.close();
        repository.close();
    }
}

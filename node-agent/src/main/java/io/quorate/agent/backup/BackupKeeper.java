package io.quorate.agent.backup;

import io.quorate.agent.peer.StatusBoard;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.BackupPlan;
import io.quorate.agent.postgres.DumpPlan;
import io.quorate.agent.postgres.KnownBackups;
import io.quorate.agent.postgres.local.ServerBackups;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Has the cluster's backups, proofs and dumps made: by their schedule, on the thread {@code backup-schedule}, and on request. Nothing waits for it. */
public final class BackupKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupKeeper.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration QUESTION = Duration.ofMinutes(1);

    private final NodeId self;
    private final ClusterLog log;
    private final StatusBoard board;
    private final Optional<ServerBackups> server;
    private final Optional<BackupSchedule> schedule;
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(Chore.daemons("backup-schedule"));
    private final ExecutorService asker = Executors.newSingleThreadExecutor(Chore.daemons("backup-questions"));
    private String lastFailure = "";

    private BackupKeeper(NodeId self, ClusterLog log, StatusBoard board, Optional<ServerBackups> server) {
        this.self = self;
        this.log = log;
        this.board = board;
        this.server = server;
        this.schedule = server.map(each -> new BackupSchedule(each, this::lookSoon));
    }

    /** @param server empty on a witness */
    public static BackupKeeper start(NodeId self, ClusterLog log, StatusBoard board, Optional<ServerBackups> server) {
        BackupKeeper keeper = new BackupKeeper(self, log, board, server);
        if (keeper.schedule.isPresent()) {
            keeper.schedule.get().tidy();
            keeper.schedule.get().announce(keeper.plan(BackupPlan::of).isPresent());
            ScheduledFuture<?> unused = keeper.thread.scheduleWithFixedDelay(
                    keeper::look, INTERVAL.toMillis(), INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }
        return keeper;
    }

    private void lookSoon() {
        try {
            thread.execute(this::look);
        } catch (RejectedExecutionException closed) {
            LOG.atDebug().log("backups are not looked after any more");
        }
    }

    private void look() {
        try {
            schedule.orElseThrow().look(duties(), plan(BackupPlan::of), plan(DumpPlan::of), Instant.now());
            lastFailure = "";
        } catch (IOException | RuntimeException e) {
            // The data directory is out of its place during a restore or an upgrade.
            if (!e.toString().equals(lastFailure)) {
                lastFailure = e.toString();
                LOG.atInfo().addKeyValue("node", self).log("backups cannot be looked after now: {}", lastFailure);
            }
        }
    }

    private Duties duties() {
        return new Duties(self, log.applied().state(), board.all());
    }

    /** A plan that another release has recorded, and this one does not understand, is none. */
    private <T> Optional<T> plan(Function<Map<String, String>, Optional<T>> reader) {
        try {
            return reader.apply(
                    log.applied().state().postgresSettings().settings().parameters());
        } catch (IllegalArgumentException unknown) {
            LOG.atDebug().setCause(unknown).log("a plan is passed over");
            return Optional.empty();
        }
    }

    /** What the repository has, as this node sees it. */
    public CompletableFuture<ActionResult<KnownBackups>> list() {
        return withPlan(plan -> CompletableFuture.supplyAsync(() -> list(plan), asker));
    }

    private ActionResult<KnownBackups> list(BackupPlan plan) {
        try {
            return ActionResult.done(server.orElseThrow().list(plan, QUESTION));
        } catch (IOException e) {
            return ActionResult.failed(String.valueOf(e.getMessage()));
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            return ActionResult.failed("the agent leaves");
        }
    }

    /**
     * Makes a backup now.
     *
     * @param type full, diff or incr; empty for the one that is due, if any
     * @param phases is told how far it is
     */
    public CompletableFuture<ActionResult<String>> backUp(Optional<String> type, Consumer<String> phases) {
        return withPlan(plan -> schedule.orElseThrow().backUp(duties(), plan, type, phases));
    }

    /** Creates the stanza if it does not exist. */
    public CompletableFuture<ActionResult<String>> createStanza(Consumer<String> phases) {
        return withPlan(plan -> schedule.orElseThrow().createStanza(plan, phases));
    }

    /** Restores the newest one for a trial. */
    public CompletableFuture<ActionResult<String>> prove(Consumer<String> phases) {
        return withPlan(plan -> schedule.orElseThrow().prove(plan, phases));
    }

    private <T> CompletableFuture<ActionResult<T>> withPlan(
            Function<BackupPlan, CompletableFuture<ActionResult<T>>> work) {
        if (server.isEmpty()) {
            return CompletableFuture.completedFuture(ActionResult.failed("there is no PostgreSQL here"));
        }
        return plan(BackupPlan::of)
                .map(work)
                .orElseGet(() -> CompletableFuture.completedFuture(ActionResult.failed(
                        "this cluster has no backups: 'clusterctl backup setup' names a repository")));
    }

    @Override
    public void close() {
        thread.shutdownNow();
        asker.shutdownNow();
        schedule.ifPresent(BackupSchedule::close);
    }
}

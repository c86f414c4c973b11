package io.quorate.agent.feature.settings;

import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.SettingsCodec;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.proto.v1.TrySettingsReply;
import io.quorate.proto.v1.TrySettingsRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Applies the cluster-wide settings to this node's PostgreSQL, and validates proposed settings against it. Everything
 * but the {@link RepositoryTrial} runs on the thread {@code settings}, independently of the control loop: neither waits
 * for the other.
 */
public final class SettingsReconciler implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(5);
    /** The timeout for validating proposed settings, including the time spent waiting for the thread. */
    private static final Duration VALIDATION_TIMEOUT = LIMIT.plusSeconds(1);

    /**
     * The time for which an older settings version is ignored. A Raft log that is catching up shows
     * outdated versions briefly, but after a quorum recovery an older version may be permanent.
     */
    private static final Duration BEFORE_OLDER_VERSION = Duration.ofSeconds(15);

    private final NodeId self;
    private final ClusterLog log;
    private final Optional<NodeSettings> settings;
    private final TaskRunner task = new TaskRunner(Task.PARAMETERS, this::reconcile);
    private final RestartTurn turn;
    private final RepositoryTrial repositoryTrial = new RepositoryTrial();
    private Optional<Deadline> olderVersionDue = Optional.empty();

    private SettingsReconciler(NodeId self, ClusterLog log, Optional<NodeSettings> settings) {
        this.self = self;
        this.log = log;
        this.settings = settings;
        this.turn = new RestartTurn(self);
    }

    /**
     * Starts the reconciler.
     *
     * @param settings the server's settings; empty on a witness
     */
    public static SettingsReconciler start(
            Scheduler scheduler, NodeId self, ClusterLog log, Optional<NodeSettings> settings) {
        SettingsReconciler reconciler = new SettingsReconciler(self, log, settings);
        if (settings.isPresent()) {
            log.subscribe(applied -> settings.get().recorded(applied.state().postgresSettings()));
            settings.get().recorded(log.applied().state().postgresSettings());
            scheduler.start(reconciler.task);
        }
        return reconciler;
    }

    public SettingsValidator validator(PeerChannels channels) {
        return new SettingsValidator(self, channels::channel, this::validateLocally);
    }

    private boolean reconcile() throws IOException, InterruptedException {
        ClusterState state = log.applied().state();
        if (!state.isBootstrapped() || settings.isEmpty() || state.isInMaintenance(self)) {
            return false;
        }
        boolean isPaused = restartIfRecoveryPaused(settings.get(), state);
        apply(settings.get(), state.postgresSettings());
        return !isPaused && olderVersionDue.isEmpty() && !settings.get().needsRetry();
    }

    /**
     * Stops a standby whose recovery is paused because its parameters are lower than the primary's. The control loop
     * then starts it again. Returns true if recovery was paused.
     */
    private boolean restartIfRecoveryPaused(NodeSettings target, ClusterState state)
            throws IOException, InterruptedException {
        Map<String, String> lacking = target.lackingForReplay(LIMIT);
        if (turn.isDue(state, !lacking.isEmpty(), System.nanoTime())) {
            target.shutDownPausedStandby(lacking, LIMIT);
        }
        return !lacking.isEmpty();
    }

    private void apply(NodeSettings target, SettingsVersion version) throws IOException, InterruptedException {
        if (version.number() == 0 && target.version() == 0) {
            // No cluster-wide settings were ever recorded, so this node's configuration files are left to the operator.
            return;
        }
        olderVersionDue = version.number() < target.version()
                ? olderVersionDue.or(() -> Optional.of(Deadline.in(BEFORE_OLDER_VERSION)))
                : Optional.empty();
        if (olderVersionDue.map(Deadline::hasPassed).orElse(true)) {
            target.apply(version, LIMIT);
        }
    }

    /**
     * Validates the proposed settings against this node's server. The future fails if the server cannot be queried, or
     * this reconciler is closed.
     */
    CompletableFuture<TrySettingsReply> validateLocally(TrySettingsRequest request) {
        PostgresSettings proposed;
        try {
            proposed = SettingsCodec.settings(
                    request.getParametersList(),
                    request.getHbaLinesList(),
                    request.getIdentLinesList(),
                    request.getSlotsList());
        } catch (CodecException e) {
            return CompletableFuture.failedFuture(e);
        }
        return serverProblems(proposed)
                .thenCompose(
                        problems -> problems.isEmpty() && settings.orElseThrow().movesBackups(proposed)
                                ? repositoryTrial.start(settings.orElseThrow(), proposed)
                                : CompletableFuture.completedFuture(problems))
                .thenApply(problems ->
                        TrySettingsReply.newBuilder().addAllProblems(problems).build());
    }

    private CompletableFuture<List<String>> serverProblems(PostgresSettings proposed) {
        CompletableFuture<List<String>> answer = new CompletableFuture<>();
        boolean isAccepted = task.execute(() -> {
            try {
                answer.complete(settings.orElseThrow(() -> new IOException("a witness has no PostgreSQL server"))
                        .problems(proposed, LIMIT));
            } catch (IOException | RuntimeException e) {
                answer.completeExceptionally(e);
            } catch (InterruptedException closed) {
                Thread.currentThread().interrupt();
                answer.completeExceptionally(closed);
            }
        });
        if (!isAccepted) {
            answer.completeExceptionally(new IOException("the agent is shutting down"));
        }
        // A task that is still queued when the executor is shut down never runs, so a timeout is needed.
        return answer.orTimeout(VALIDATION_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        task.close();
        repositoryTrial.close();
    }
}

package io.quorate.agent.settings;

import io.quorate.agent.os.PeriodicTask;
import io.quorate.agent.peer.PeerChannels;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.SettingsCodec;
import io.quorate.consensus.log.AppliedState;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the cluster-wide settings to this node's PostgreSQL, and validates proposed settings against it. Everything
 * but the {@link RepositoryTrial} runs on the thread {@code settings}, independently of the control loop: neither waits
 * for the other.
 */
public final class SettingsReconciler implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsReconciler.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration LIMIT = Duration.ofSeconds(5);
    /** The timeout for validating proposed settings, including the time spent waiting for the thread. */
    private static final Duration VALIDATION_TIMEOUT = LIMIT.plusSeconds(1);

    /**
     * The number of checks for which an older settings version is ignored. A Raft log that is catching up shows
     * outdated versions briefly, but after a quorum recovery an older version may be permanent.
     */
    private static final int CHECKS_BEFORE_OLDER_VERSION = 3;

    private final NodeId self;
    private final ClusterLog log;
    private final Optional<NodeSettings> settings;
    private final PeriodicTask task = PeriodicTask.conditional("settings", this::reconcile, this::logFailure);
    private final RestartTurn turn;
    private final RepositoryTrial repositoryTrial = new RepositoryTrial();
    private volatile SettingsVersion lastSeenVersion = SettingsVersion.NONE;
    private int olderVersionChecks;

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
    public static SettingsReconciler start(NodeId self, ClusterLog log, Optional<NodeSettings> settings) {
        SettingsReconciler reconciler = new SettingsReconciler(self, log, settings);
        if (settings.isPresent()) {
            log.subscribe(reconciler::onApplied);
            reconciler.onApplied(log.applied());
            reconciler.task.start(Duration.ZERO, INTERVAL);
        }
        return reconciler;
    }

    public SettingsValidator validator(PeerChannels channels) {
        return new SettingsValidator(self, channels::channel, this::validateLocally);
    }

    private void onApplied(AppliedState applied) {
        SettingsVersion version = applied.state().postgresSettings();
        if (!version.equals(lastSeenVersion)) {
            lastSeenVersion = version;
            settings.ifPresent(target -> target.recorded(version));
            task.runSoon();
        }
    }

    private boolean reconcile() throws IOException, InterruptedException {
        ClusterState state = log.applied().state();
        if (!state.isBootstrapped() || settings.isEmpty() || state.isInMaintenance(self)) {
            return false;
        }
        restartIfRecoveryPaused(settings.get(), state);
        apply(settings.get(), state.postgresSettings());
        return true;
    }

    /**
     * Stops a standby whose recovery is paused because its parameters are lower than the primary's. The control loop
     * then starts it again.
     */
    private void restartIfRecoveryPaused(NodeSettings target, ClusterState state)
            throws IOException, InterruptedException {
        Map<String, String> lacking = target.lackingForReplay(LIMIT);
        if (turn.isDue(state, !lacking.isEmpty())) {
            target.shutDownPausedStandby(lacking, LIMIT);
        }
    }

    private void apply(NodeSettings target, SettingsVersion version) throws IOException, InterruptedException {
        if (version.number() == 0 && target.version() == 0) {
            // No cluster-wide settings were ever recorded, so this node's configuration files are left to the operator.
            return;
        }
        olderVersionChecks = version.number() < target.version() ? olderVersionChecks + 1 : 0;
        if (olderVersionChecks == 0 || olderVersionChecks > CHECKS_BEFORE_OLDER_VERSION) {
            target.apply(version, LIMIT);
        }
    }

    private void logFailure(Exception failure) {
        LOG.atWarn().addKeyValue("node", self).setCause(failure).log("could not apply the cluster-wide settings");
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

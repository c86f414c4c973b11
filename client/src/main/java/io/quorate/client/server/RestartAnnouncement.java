package io.quorate.client.server;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Requester;
import io.quorate.proto.v1.AnnounceRollingRestartRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.UpgradeProgress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Lists a rolling restart in {@code clusterctl operations} until it is closed or this process exits. The restart goes ahead
 * unlisted if the agent is too old or fails, because the agents check each step anyway.
 */
final class RestartAnnouncement implements AutoCloseable {
    private static final Duration OPEN_ENDED = Duration.ofDays(365);
    private static final long CONFIRMATION_SECONDS = 5;

    private final CompletableFuture<Void> answered = new CompletableFuture<>();
    private final Thread thread;
    private volatile Optional<String> refusal = Optional.empty();

    private RestartAnnouncement(Invocation invocation, ClusterStatus status, List<String> nodes) {
        AnnounceRollingRestartRequest request = AnnounceRollingRestartRequest.newBuilder()
                .setRequestedBy(Requester.name())
                .addAllNodes(nodes)
                .build();
        thread = new Thread(() -> announce(invocation, status, request), "restart-announcement");
        thread.setDaemon(true);
    }

    private void announce(Invocation invocation, ClusterStatus status, AnnounceRollingRestartRequest request) {
        try (ClusterClient client = invocation.connect()) {
            // The command is not waiting for this call.
            client.reportWaitsTo(reason -> () -> {});
            Outcome<UpgradeProgress> end = client.announceRollingRestart(
                    status, status.getAnsweredBy(), request, () -> answered.complete(null), OPEN_ENDED);
            refusal = end instanceof Outcome.Refused ? end.obstacle() : Optional.empty();
        } finally {
            answered.complete(null);
        }
    }

    /** Announces the restart if it has several nodes, and waits briefly for the agent's answer. */
    static RestartAnnouncement of(Invocation invocation, ClusterStatus status, List<String> nodes) {
        RestartAnnouncement announcement = new RestartAnnouncement(invocation, status, nodes);
        if (nodes.size() > 1 && status.hasOperations()) {
            announcement.thread.start();
            announcement
                    .answered
                    .completeOnTimeout(null, CONFIRMATION_SECONDS, TimeUnit.SECONDS)
                    .join();
        }
        return announcement;
    }

    /** Returns the value unless the restart was refused or has been cancelled. */
    <T> Outcome<T> unlessRefused(T value) {
        return refusal.<Outcome<T>>map(Outcome.Refused::new).orElse(new Outcome.Done<>(value));
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}

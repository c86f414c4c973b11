package io.quorate.consensus.ratis;

import io.quorate.consensus.model.ClusterState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a Raft snapshot early when the latest snapshot can still be opened by older agents that must be locked out.
 * Only one thread may call {@link #poll}.
 */
final class FormatSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(FormatSnapshots.class);
    private static final Duration DEADLINE = Duration.ofSeconds(5);
    private static final String TAKEN = "";

    private final RaftNode node;
    private final Submissions submissions;
    private final StoredFormat format;
    private CompletableFuture<String> inProgress = CompletableFuture.completedFuture(TAKEN);
    private long lastNanos;

    FormatSnapshots(RaftNode node, Submissions submissions, StoredFormat format) {
        this.node = node;
        this.submissions = submissions;
        this.format = format;
        this.lastNanos = System.nanoTime() - DEADLINE.toNanos();
    }

    void poll(long nanos, ClusterState state) {
        boolean isBackingOff = nanos - lastNanos < DEADLINE.toNanos();
        if (isBackingOff || !inProgress.isDone() || !format.isBehind(state)) {
            return;
        }
        lastNanos = nanos;
        int version = format.next(state);
        inProgress = submissions.request(DEADLINE, reason -> reason, answer -> {
            var _ = node.takeSnapshot(DEADLINE)
                    .whenCompleteAsync(
                            (reply, failure) -> answer.complete(failure == null ? TAKEN : failure.toString()),
                            submissions.outcomes());
        });
        var _ = inProgress.thenAccept(failure -> {
            if (!failure.equals(TAKEN)) {
                LOG.atWarn().log("could not take a Raft snapshot in format {}, will retry: {}", version, failure);
            }
        });
    }
}

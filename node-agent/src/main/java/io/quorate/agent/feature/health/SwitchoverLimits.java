package io.quorate.agent.feature.health;

import io.quorate.agent.core.decision.operator.DegradedSwitchover;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.postgres.datadir.UnloggedFiles;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.WalPosition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Applies those limits to the switchover of a degraded primary that need a clock or the primary's files. Load follows the
 * clients, so a primary that is slow because of its load would otherwise move from node to node. Not thread-safe.
 */
final class SwitchoverLimits {
    private static final Duration INTERVAL = Duration.ofHours(1);
    private static final Duration FIRST_RETRY = Duration.ofSeconds(10);
    private static final Duration AFTER_LOAD = Duration.ofSeconds(20);
    private static final Duration BETWEEN_SCANS = Duration.ofMinutes(1);
    private static final Duration CATCH_UP = Duration.ofMinutes(1);
    private static final Duration RATE_PERIOD = Duration.ofSeconds(5);

    /** A primary that writes this much WAL is busy, whatever its latency. */
    private static final long BULK_BYTES_PER_SECOND = 4 << 20;

    private static final int MAX_DOUBLINGS = 8;

    /** A disk that transfers this much is saturated rather than defective. */
    private static final long BUSY_BYTES_PER_SECOND = 32 << 20;

    private final NodeId self;
    private final Path data;
    private final LongSupplier diskBytes;
    private final long startedAt;
    private long transferred;
    private long transferredAt;
    private Optional<Epoch> lastMove = Optional.empty();
    private long lastMoveSeenAt;
    private long lastFailedId;
    private int failures;
    private Optional<Lsn> sampled = Optional.empty();
    private long sampledAt;
    private String heldBecause = "";
    private long heldUntil;

    SwitchoverLimits(NodeId self, Path data, LongSupplier diskBytes, long nanos) {
        this.diskBytes = diskBytes;
        this.startedAt = nanos;
        this.self = self;
        this.data = data;
        this.heldUntil = nanos;
        this.sampledAt = nanos;
        this.transferredAt = nanos - RATE_PERIOD.toNanos();
    }

    /** Follows the cluster. Every data node does so, because any of them can be the next primary. */
    void observe(ClusterView view, long nanos) {
        Optional<Epoch> move = view.state().history().stream()
                .filter(promotion -> promotion.fields().has(ReasonFields.Flag.DEGRADED))
                .map(Promotion::epoch)
                .reduce((earlier, later) -> later);
        if (!move.equals(lastMove)) {
            lastMove = move;
            lastMoveSeenAt = nanos;
        }
        view.state()
                .lastSwitchover()
                .filter(last -> !last.succeeded()
                        && last.switchover().id() != lastFailedId
                        && last.switchover().fields().has(ReasonFields.Flag.DEGRADED))
                .ifPresent(last -> {
                    lastFailedId = last.switchover().id();
                    failures = nanos - heldUntil > INTERVAL.toNanos() ? 0 : failures;
                    hold(
                            "the last attempt has failed: " + last.detail(),
                            nanos + (FIRST_RETRY.toNanos() << Math.min(failures++, MAX_DOUBLINGS)));
                });
        DegradedSwitchover.load(view, self).ifPresent(reason -> hold(reason, nanos + AFTER_LOAD.toNanos()));
        if (nanos - sampledAt >= RATE_PERIOD.toNanos()) {
            Optional<Lsn> end = view.positionOf(self).map(WalPosition::lsn);
            long bytes = end.flatMap(now -> sampled.filter(now::isAfter).map(now::bytesSince))
                    .orElse(0L);
            if (bytes / TimeUnit.NANOSECONDS.toSeconds(nanos - sampledAt) >= BULK_BYTES_PER_SECOND) {
                hold("a heavy write load can explain the delay", nanos + AFTER_LOAD.toNanos());
            }
            sampled = end;
            sampledAt = nanos;
        }
    }

    /** Returns why the primary must not hand over now. This lists the files of all databases. */
    Optional<String> obstacle(ClusterState state, long nanos, long wallMs) {
        if (lastMove.isPresent()
                && nanos - lastMoveSeenAt < INTERVAL.toNanos()
                && !isOld(state, lastMove.get(), wallMs)) {
            return Optional.of("the last one was less than an hour ago");
        }
        if (nanos - heldUntil >= 0) {
            noticeBusyDisk(nanos);
            UnloggedFiles.obstacle(data).ifPresent(reason -> hold(reason, nanos + BETWEEN_SCANS.toNanos()));
        }
        return nanos - heldUntil < 0 ? Optional.of(heldBecause) : Optional.empty();
    }

    /** Uses the event log for a switchover that happened before this agent started, and only the times of this host's clock. */
    private boolean isOld(ClusterState state, Epoch move, long wallMs) {
        return lastMoveSeenAt - startedAt < CATCH_UP.toNanos()
                && state.decisions().latest().stream()
                        .anyMatch(event -> event.node().equals(self)
                                && event.epoch().number() >= move.number()
                                && wallMs - event.reportedAtMs() > INTERVAL.toMillis());
    }

    private void noticeBusyDisk(long nanos) {
        long bytes = diskBytes.getAsLong();
        if (nanos - transferredAt < RATE_PERIOD.toNanos()
                && (bytes - transferred) * 1e9 / (nanos - transferredAt) >= BUSY_BYTES_PER_SECOND) {
            hold("the server's own disk traffic can explain the delay", nanos + AFTER_LOAD.toNanos());
        }
        transferred = bytes;
        transferredAt = nanos;
    }

    private void hold(String reason, long until) {
        if (until - heldUntil > 0) {
            heldBecause = reason;
            heldUntil = until;
        }
    }
}

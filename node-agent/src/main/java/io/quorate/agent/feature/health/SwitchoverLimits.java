package io.quorate.agent.feature.health;

import io.quorate.agent.core.decision.operator.DegradedSwitchover;
import io.quorate.agent.core.decision.operator.SlotProtection;
import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.postgres.datadir.UnloggedFiles;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Applies those limits to the switchover or failover of a degraded primary that need a clock or the primary's files. This class is
 * not thread-safe.
 */
final class SwitchoverLimits {
    private static final Duration INTERVAL = Duration.ofHours(1);
    private static final Duration FIRST_RETRY = Duration.ofSeconds(10);
    private static final Duration AFTER_LOAD = Duration.ofSeconds(20);
    private static final Duration BETWEEN_SCANS = Duration.ofMinutes(1);
    private static final Duration CATCH_UP = Duration.ofMinutes(1);
    private static final int MAX_DOUBLINGS = 8;

    private final NodeId self;
    private final Path data;
    private final BooleanSupplier mayHaveSlots;

    private final long startedAt;

    private Optional<Epoch> lastMove = Optional.empty();
    private long lastMoveSeenAt;
    private long lastFailedId;
    private int failures;

    private String heldBecause = "";
    private long heldUntil;
    private Optional<String> unlogged = Optional.empty();
    private long nextScan;

    SwitchoverLimits(NodeId self, Path data, BooleanSupplier mayHaveSlots, long nanos) {
        this.mayHaveSlots = mayHaveSlots;

        this.startedAt = nanos;
        this.self = self;
        this.data = data;
        this.heldUntil = nanos;
        this.nextScan = nanos;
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
    }

    /** Returns why the primary must not hand over now. */
    Optional<String> switchoverObstacle(ClusterState state, long nanos, long wallMs) {
        return nanos - heldUntil < 0 ? Optional.of(heldBecause) : obstacle(state, nanos, wallMs);
    }

    /** Returns why the primary must not give way for its disk now. */
    Optional<String> failoverObstacle(ClusterView view, long nanos, long wallMs) {
        boolean areSlotsKnown =
                SlotProtection.onPrimary(view).epoch().equals(view.state().lastEpoch()) || !mayHaveSlots.getAsBoolean();
        return areSlotsKnown
                ? obstacle(view.state(), nanos, wallMs)
                : Optional.of("it is unknown whether there are logical slots");
    }

    /** Applies the limits that both actions share. This lists the files of all databases. */
    private Optional<String> obstacle(ClusterState state, long nanos, long wallMs) {
        if (lastMove.isPresent()
                && nanos - lastMoveSeenAt < INTERVAL.toNanos()
                && !isOld(state, lastMove.get(), wallMs)) {
            return Optional.of("the last one was less than an hour ago");
        }
        if (SwitchoverLosses.areUnloggedTablesExpendable(state)) {
            return Optional.empty();
        }
        if (unlogged.isEmpty() || nanos - nextScan >= 0) {
            unlogged = UnloggedFiles.obstacle(data);
            nextScan = nanos + BETWEEN_SCANS.toNanos();
        }
        return unlogged;
    }

    /** Uses the event log for a switchover that happened before this agent started, and only the times of this host's clock. */
    private boolean isOld(ClusterState state, Epoch move, long wallMs) {
        return lastMoveSeenAt - startedAt < CATCH_UP.toNanos()
                && state.decisions().latest().stream()
                        .anyMatch(event -> event.node().equals(self)
                                && event.epoch().number() >= move.number()
                                && wallMs - event.reportedAtMs() > INTERVAL.toMillis());
    }

    private void hold(String reason, long until) {
        if (until - heldUntil > 0) {
            heldBecause = reason;
            heldUntil = until;
        }
    }
}

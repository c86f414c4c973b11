package io.quorate.agent.observation;

import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Detects that a standby has stopped streaming during a long checkpoint. The primary does not change {@code synchronous_standby_names} while
 * an operation runs, so commits might wait for that standby until the checkpoint is abandoned. Not thread-safe.
 */
public final class StandbyLoss {
    private static final Duration LONGEST_ABSENCE = Duration.ofSeconds(5);

    private final NodeId primary;
    private final Supplier<Map<NodeId, SeenStatus>> statuses;
    private final LongSupplier nanoTime;
    private final Map<NodeId, Long> lastStreaming = new HashMap<>();

    public StandbyLoss(NodeId primary, Supplier<Map<NodeId, SeenStatus>> statuses, LongSupplier nanoTime) {
        this.primary = primary;
        this.statuses = statuses;
        this.nanoTime = nanoTime;
    }

    /** Returns a standby that was streaming at an earlier call and has not been for several seconds. */
    public Optional<NodeId> lost() {
        long now = nanoTime.getAsLong();
        statuses.get().forEach((node, seen) -> {
            NodeStatus status = seen.status();
            if (seen.isFresh()
                    && status.state() == NodeState.STREAMING
                    && status.upstream().equals(Optional.of(primary))) {
                lastStreaming.put(node, now);
            }
        });
        return lastStreaming.entrySet().stream()
                .filter(standby -> now - standby.getValue() > LONGEST_ABSENCE.toNanos())
                .map(Map.Entry::getKey)
                .findFirst();
    }
}

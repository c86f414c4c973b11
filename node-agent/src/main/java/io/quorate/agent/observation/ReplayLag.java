package io.quorate.agent.observation;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;

/**
 * Measures a standby's replay lag as a time. Under a steady write load a standby is always many megabytes behind, yet may need only a fraction
 * of a second to replay them. Not thread-safe.
 */
public final class ReplayLag {
    /**
     * The maximum replay lag of a switchover target. Clients cannot write during a switchover until the target has
     * replayed its WAL.
     */
    public static final Duration MAX_LAG = Duration.ofSeconds(3);

    private final LongSupplier nanoTime;
    private final Deque<Sample> recent = new ArrayDeque<>();

    private record Sample(long nanos, NodeId node, Lsn received) {}

    public ReplayLag(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Records how much WAL the standby has received by now. */
    public void sample(NodeStatus standby) {
        discardOld();
        standby.lsn().ifPresent(received -> recent.add(new Sample(nanoTime.getAsLong(), standby.node(), received)));
    }

    /** Returns whether there is a sample of the last few seconds to compare with. */
    public boolean hasSamples() {
        discardOld();
        return !recent.isEmpty();
    }

    /** Returns whether the standby has replayed everything that it had received at some time within {@link #MAX_LAG}. */
    public boolean isShort(NodeStatus standby) {
        discardOld();
        return recent.stream()
                .filter(sample -> sample.node().equals(standby.node()))
                .anyMatch(sample -> standby.replayLsn()
                        .filter(replayed -> !sample.received().isAfter(replayed))
                        .isPresent());
    }

    private void discardOld() {
        long now = nanoTime.getAsLong();
        recent.removeIf(sample -> now - sample.nanos() > MAX_LAG.toNanos());
    }
}

package io.quorate.agent.network.peer;

import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.WalRateMeter;
import io.quorate.agent.core.observation.WalRates;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the latest status of every node, including this one, with its time of receipt on a monotonic clock. This class
 * is thread-safe.
 *
 * <p>Reports can arrive out of order. Within one agent process, the report with the higher sequence number wins.
 * Reports from a process that has been succeeded by another are ignored.
 */
public final class StatusBoard {
    private static final int REMEMBERED_PROCESSES = 8;

    private final LongSupplier nanoTime;
    private final Map<NodeId, Entry> entries = new HashMap<>();
    private final Map<NodeId, WalRateMeter> meters = new HashMap<>();
    private final List<Consumer<NodeStatus>> listeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<NodeStatus>> listenersToAll = new CopyOnWriteArrayList<>();

    /**
     * Creates an empty board.
     *
     * @param nanoTime a monotonic clock such as {@code System::nanoTime}
     */
    public StatusBoard(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Stores a status unless a newer one is known for its node.
     *
     * @return true if the status was stored
     */
    public boolean put(NodeStatus status) {
        long now = nanoTime.getAsLong();
        boolean isSignificant;
        synchronized (entries) {
            Entry known = entries.get(status.node());
            if (known != null && known.isNewerThan(status)) {
                return false;
            }
            isSignificant = known == null || known.isSignificantChange(status, now);
            WalRateMeter meter = meters.computeIfAbsent(status.node(), node -> new WalRateMeter());
            entries.put(status.node(), Entry.after(known, status, now, meter.add(status, now)));
        }
        if (isSignificant) {
            listeners.forEach(listener -> listener.accept(status));
        }
        listenersToAll.forEach(listener -> listener.accept(status));
        return true;
    }

    /** Removes the node's status, as if the node had never reported. */
    void forget(NodeId node) {
        synchronized (entries) {
            entries.remove(node);
            meters.remove(node);
        }
    }

    /** Returns the latest status of a node regardless of its age, or empty if the node has never reported. */
    public Optional<SeenStatus> last(NodeId node) {
        long now = nanoTime.getAsLong();
        synchronized (entries) {
            return Optional.ofNullable(entries.get(node)).map(entry -> entry.seenAt(now));
        }
    }

    /** Returns the latest status of every node that has ever reported, by name. */
    public Map<NodeId, SeenStatus> all() {
        long now = nanoTime.getAsLong();
        Map<NodeId, SeenStatus> seen = new TreeMap<>();
        synchronized (entries) {
            entries.forEach((node, entry) -> seen.put(node, entry.seenAt(now)));
        }
        return Collections.unmodifiableMap(seen);
    }

    /**
     * Registers a listener for significant statuses: those that come from a new process, differ from the previous one
     * (see {@link NodeStatus#differsOnlyInDetails}), or follow a silence. The listener runs on the receiving thread, so it must be
     * fast and must not block.
     */
    public void subscribe(Consumer<NodeStatus> listener) {
        listeners.add(listener);
    }

    /** Works like {@link #subscribe} for every status that is stored. */
    public void subscribeToAll(Consumer<NodeStatus> listener) {
        listenersToAll.add(listener);
    }

    /**
     * The latest status of one node.
     *
     * @param earlierProcesses the agent incarnations that the current one has replaced, newest first
     */
    private record Entry(NodeStatus status, long receivedAt, Optional<WalRates> rates, Deque<String> earlierProcesses) {

        static Entry after(@Nullable Entry known, NodeStatus status, long receivedAt, Optional<WalRates> rates) {
            if (known == null) {
                return new Entry(status, receivedAt, rates, new ArrayDeque<>());
            }
            if (known.isOfSameProcess(status)) {
                return new Entry(status, receivedAt, rates, known.earlierProcesses);
            }
            Deque<String> earlier = new ArrayDeque<>(known.earlierProcesses);
            earlier.addFirst(known.status.agentIncarnation());
            if (earlier.size() > REMEMBERED_PROCESSES) {
                earlier.removeLast();
            }
            return new Entry(status, receivedAt, rates, earlier);
        }

        boolean isNewerThan(NodeStatus other) {
            return isOfSameProcess(other)
                    ? status.sequence() >= other.sequence()
                    : earlierProcesses.contains(other.agentIncarnation());
        }

        boolean isSignificantChange(NodeStatus next, long now) {
            return !isOfSameProcess(next)
                    || !status.differsOnlyInDetails(next)
                    || !seenAt(now).isFresh();
        }

        private boolean isOfSameProcess(NodeStatus other) {
            return status.agentIncarnation().equals(other.agentIncarnation());
        }

        SeenStatus seenAt(long now) {
            return new SeenStatus(status, Duration.ofNanos(Math.max(0, now - receivedAt)), rates);
        }
    }
}

package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.WalRateMeter;
import io.quorate.agent.core.observation.WalRates;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Holds the status that each node has published, and tracks which other nodes have received it. This class is
 * thread-safe.
 */
final class FakeBoard {
    private final FakeServers world;
    private final VirtualTime time;
    private final Consumer<NodeId> wake;
    private final Map<NodeId, Map<NodeId, ReceivedStatus>> received = new TreeMap<>();
    private final Map<List<NodeId>, WalRateMeter> meters = new HashMap<>();
    private final Map<NodeId, NodeStatus> own = new TreeMap<>();
    private final Map<NodeId, Long> turns = new TreeMap<>();
    private final Map<NodeId, List<NodeRole>> roles = new TreeMap<>();
    private final Set<NodeId> pausing = ConcurrentHashMap.newKeySet();
    private volatile Optional<Gate> drain = Optional.empty();
    private volatile Optional<HealthReport> health = Optional.empty();
    private volatile Set<NodeId> deaf = Set.of();

    /**
     * Creates an empty board.
     *
     * @param wake wakes the agent of a node that has received an urgent status
     */
    FakeBoard(FakeServers world, VirtualTime time, Consumer<NodeId> wake) {
        this.world = world;
        this.time = time;
        this.wake = wake;
    }

    /**
     * Returns the status sink for one node.
     *
     * @param freeze suspends the whole agent
     * @param hang suspends only the agent's control loop, at the end of an iteration
     */
    StatusSink sinkOf(NodeId self, Freeze freeze, Freeze hang) {
        return new StatusSink() {
            @Override
            public void publish(NodeStatus status, boolean atOnce) {
                freeze.hold();
                hang.hold();
                broadcast(status, atOnce);
            }

            @Override
            public Map<NodeId, SeenStatus> others() {
                freeze.hold();
                return receivedBy(self);
            }

            @Override
            public Optional<HealthReport> reportedHealth() {
                return health;
            }

            @Override
            public boolean pausePoolsForRestart(Consumer<String> phase) {
                if (drain.isEmpty()) {
                    return false;
                }
                pausing.add(self);
                drain.get().pass();
                return true;
            }

            @Override
            public void endPoolPause() {
                pausing.remove(self);
            }
        };
    }

    /** Connects a pool to every agent. Its transactions finish when the returned gate is opened. */
    Gate connectPool() {
        Gate gate = new Gate("the pool drains");
        drain = Optional.of(gate);
        return gate;
    }

    /** Returns true while the node waits for the pool's transactions. */
    boolean isDraining(NodeId node) {
        return pausing.contains(node) && drain.filter(Gate::isHolding).isPresent();
    }

    /** Returns the nodes that have paused the pool for a restart. */
    Set<NodeId> pausing() {
        return Set.copyOf(pausing);
    }

    /** Attaches the same health report to the later statuses of all nodes. */
    void attach(HealthReport report) {
        health = Optional.of(report);
    }

    /** Drops the later reports to exactly these nodes. */
    void dropReportsTo(NodeId... nodes) {
        deaf = Set.of(nodes);
    }

    /** Returns the number of completed iterations of the node's control loop. */
    synchronized long turnsOf(NodeId node) {
        return turns.getOrDefault(node, 0L);
    }

    /** Returns every role that the node has reported, without consecutive duplicates. */
    synchronized List<NodeRole> rolesOf(NodeId node) {
        return List.copyOf(roles.getOrDefault(node, List.of()));
    }

    synchronized Optional<NodeStatus> statusOf(NodeId node) {
        return Optional.ofNullable(own.get(node));
    }

    private void broadcast(NodeStatus status, boolean atOnce) {
        NodeId from = status.node();
        for (FakePostgresServer server : world.all()) {
            NodeId to = server.node();
            if (!to.equals(from) && world.reach(from, to) && !deaf.contains(to)) {
                receive(to, health.map(status::withHealth).orElse(status));
                if (atOnce) {
                    wake.accept(to);
                }
            }
        }
        synchronized (this) {
            own.put(from, status);
            List<NodeRole> said = roles.computeIfAbsent(from, _ -> new ArrayList<>());
            if (said.isEmpty() || said.getLast() != status.role()) {
                said.add(status.role());
            }
            turns.merge(from, 1L, Long::sum);
        }
    }

    private synchronized void receive(NodeId to, NodeStatus status) {
        WalRateMeter meter = meters.computeIfAbsent(List.of(to, status.node()), _ -> new WalRateMeter());
        received.computeIfAbsent(to, _ -> new HashMap<>())
                .put(
                        status.node(),
                        new ReceivedStatus(
                                status, time.now(), meter.add(status, time.now().toNanos())));
    }

    private synchronized Map<NodeId, SeenStatus> receivedBy(NodeId self) {
        Map<NodeId, SeenStatus> seen = new HashMap<>();
        received.getOrDefault(self, Map.of())
                .forEach((node, said) ->
                        seen.put(node, new SeenStatus(said.status(), time.now().minus(said.at()), said.rates())));
        return seen;
    }

    private record ReceivedStatus(NodeStatus status, Duration at, Optional<WalRates> rates) {}
}

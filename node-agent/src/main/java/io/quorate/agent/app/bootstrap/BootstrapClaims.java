package io.quorate.agent.app.bootstrap;

import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Tracks the other agent processes that are waiting to bootstrap the cluster. A process that has not been seen for a
 * few seconds is dropped. This class is thread-safe.
 */
final class BootstrapClaims {
    /** The maximum number of processes tracked per node, so that an agent in a restart loop cannot exhaust memory. */
    private static final int MAX_PER_NODE = 8;

    private final String ownId = BootstrapRecord.newToken();
    private final Set<NodeId> nodes;
    private final Duration retention;
    private final LongSupplier nanoTime;
    private final Map<NodeId, Map<String, Sighting>> sightings = new TreeMap<>();
    /** The process that most recently responded at the address of each node. */
    private final Map<NodeId, String> reached = new HashMap<>();

    /**
     * Creates an empty tracker.
     *
     * @param nodes the initial members of the cluster, including this node
     * @param retention how long a process is retained after it was last seen; must exceed two rounds of probes
     * @param nanoTime a monotonic clock
     */
    BootstrapClaims(Set<NodeId> nodes, Duration retention, LongSupplier nanoTime) {
        this.nodes = Set.copyOf(nodes);
        this.retention = retention;
        this.nanoTime = nanoTime;
    }

    private record Sighting(String address, long at) {}

    /** Returns the random ID of this process. */
    String ownId() {
        return ownId;
    }

    /**
     * Records a probe response from the node's address. If there was no response, the process that responded last stays
     * recorded.
     */
    synchronized void recordResponse(NodeId node, ProbeAnswer answer, String address) {
        if (answer instanceof ProbeAnswer.None) {
            return;
        }
        String claimant = answer instanceof ProbeAnswer.NeverInitialised waiting ? waiting.claimant() : "";
        reached.put(node, claimant);
        Sighting before = sightings.getOrDefault(node, Map.of()).get(claimant);
        // Prefer the source address of its probes, which distinguishes two machines even if both use the node's name.
        recordSighting(node, claimant, before == null ? address : before.address());
    }

    /** Records that a process has sent a probe in the name of the given node. */
    synchronized void recordProbe(NodeId node, String claimant, String address) {
        recordSighting(node, claimant, address);
    }

    private void recordSighting(NodeId node, String claimant, String address) {
        if (claimant.isEmpty() || claimant.equals(ownId) || !nodes.contains(node)) {
            return;
        }
        Map<String, Sighting> nodeSightings = sightings.computeIfAbsent(node, _ -> new LinkedHashMap<>());
        nodeSightings.remove(claimant);
        nodeSightings.put(claimant, new Sighting(address, nanoTime.getAsLong()));
        if (nodeSightings.size() > MAX_PER_NODE) {
            Iterator<String> eldest = nodeSightings.keySet().iterator();
            eldest.next();
            eldest.remove();
        }
    }

    /** Returns the processes that were seen recently, ordered by node. */
    synchronized List<BootstrapClaim> recent() {
        long now = nanoTime.getAsLong();
        List<BootstrapClaim> present = new ArrayList<>();
        sightings.forEach((node, nodeSightings) -> {
            nodeSightings.values().removeIf(each -> now - each.at() > retention.toNanos());
            nodeSightings.forEach((claimant, each) -> present.add(
                    new BootstrapClaim(node, claimant, each.address(), claimant.equals(reached.get(node)))));
        });
        return present;
    }
}

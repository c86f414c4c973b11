package io.quorate.agent.bootstrap;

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
final class Claims {
    /** The maximum number of processes tracked per node, so that an agent in a restart loop cannot exhaust memory. */
    private static final int MOST = 8;

    private final String own = FoundingRecord.newWord();
    private final Set<NodeId> nodes;
    private final Duration memory;
    private final LongSupplier nanoTime;
    private final Map<NodeId, Map<String, Met>> met = new TreeMap<>();
    /** The process that most recently responded at the address of each node. */
    private final Map<NodeId, String> reached = new HashMap<>();

    /**
     * Creates an empty tracker.
     *
     * @param nodes the initial members of the cluster, including this node
     * @param memory how long a process is retained after it was last seen; must exceed two rounds of probes
     * @param nanoTime a monotonic clock
     */
    Claims(Set<NodeId> nodes, Duration memory, LongSupplier nanoTime) {
        this.nodes = Set.copyOf(nodes);
        this.memory = memory;
        this.nanoTime = nanoTime;
    }

    private record Met(String address, long at) {}

    /** Returns the random ID of this process. */
    String own() {
        return own;
    }

    /**
     * Records a probe response from the node's address. If there was no response, the process that responded last stays
     * recorded.
     */
    synchronized void answered(NodeId node, ProbeAnswer answer, String address) {
        if (answer instanceof ProbeAnswer.None) {
            return;
        }
        String claimant = answer instanceof ProbeAnswer.NeverInitialised waiting ? waiting.claimant() : "";
        reached.put(node, claimant);
        Met before = met.getOrDefault(node, Map.of()).get(claimant);
        // Prefer the source address of its probes, which distinguishes two machines even if both use the node's name.
        meet(node, claimant, before == null ? address : before.address());
    }

    /** Records that a process has sent a probe in the name of the given node. */
    synchronized void asked(NodeId node, String claimant, String address) {
        meet(node, claimant, address);
    }

    private void meet(NodeId node, String claimant, String address) {
        if (claimant.isEmpty() || claimant.equals(own) || !nodes.contains(node)) {
            return;
        }
        Map<String, Met> ofNode = met.computeIfAbsent(node, unused -> new LinkedHashMap<>());
        ofNode.remove(claimant);
        ofNode.put(claimant, new Met(address, nanoTime.getAsLong()));
        if (ofNode.size() > MOST) {
            Iterator<String> eldest = ofNode.keySet().iterator();
            eldest.next();
            eldest.remove();
        }
    }

    /** Returns the processes that were seen recently, ordered by node. */
    synchronized List<Claim> present() {
        long now = nanoTime.getAsLong();
        List<Claim> present = new ArrayList<>();
        met.forEach((node, ofNode) -> {
            ofNode.values().removeIf(each -> now - each.at() > memory.toNanos());
            ofNode.forEach((claimant, each) ->
                    present.add(new Claim(node, claimant, each.address(), claimant.equals(reached.get(node)))));
        });
        return present;
    }
}

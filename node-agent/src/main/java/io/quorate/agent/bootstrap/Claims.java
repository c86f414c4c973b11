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

/** Whom this process has met that waits to found the cluster, too. Forgets who was not met again for some seconds. Thread-safe. */
final class Claims {
    /** Of one node: agents that are started again and again must not fill the memory. */
    private static final int MOST = 8;

    private final String own = FoundingRecord.newWord();
    private final Set<NodeId> nodes;
    private final Duration memory;
    private final LongSupplier nanoTime;
    private final Map<NodeId, Map<String, Met>> met = new TreeMap<>();
    /** Who has answered last at the address of each node: one at a time. */
    private final Map<NodeId, String> reached = new HashMap<>();

    /**
     * @param nodes that found the cluster, this one among them
     * @param memory how long a process counts that is not met again: longer than it takes to ask everybody twice
     * @param nanoTime a monotonic clock
     */
    Claims(Set<NodeId> nodes, Duration memory, LongSupplier nanoTime) {
        this.nodes = Set.copyOf(nodes);
        this.memory = memory;
        this.nanoTime = nanoTime;
    }

    private record Met(String address, long at) {}

    /** The word of this process. */
    String own() {
        return own;
    }

    /** At the node's address. Who is silent for a moment is still the one that answered last. */
    synchronized void answered(NodeId node, ProbeAnswer answer, String address) {
        if (answer instanceof ProbeAnswer.None) {
            return;
        }
        String claimant = answer instanceof ProbeAnswer.NeverInitialised waiting ? waiting.claimant() : "";
        reached.put(node, claimant);
        Met before = met.getOrDefault(node, Map.of()).get(claimant);
        // Where it asks from tells two machines apart, also where both have the node's name.
        meet(node, claimant, before == null ? address : before.address());
    }

    /** It has asked in the name of its node. */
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

    /** Those that were met lately, by node. */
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

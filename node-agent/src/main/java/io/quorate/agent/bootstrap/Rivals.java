package io.quorate.agent.bootstrap;

import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Detects node names that more than one waiting agent claims. This happens if a join token was used on two machines, or
 * a disk was copied.
 */
final class Rivals {
    private final SortedMap<NodeId, SortedMap<String, String>> claimants = new TreeMap<>();

    void add(Claim claim) {
        add(claim.node(), claim.claimant(), claim.address());
    }

    /**
     * Records that a process claims the given node name.
     *
     * @param claimant the ID of the process; empty for an older agent, which does not report one
     * @param address the address of the process; empty if it is unknown
     */
    void add(NodeId node, String claimant, String address) {
        if (!claimant.isEmpty()) {
            claimants
                    .computeIfAbsent(node, unused -> new TreeMap<>())
                    .merge(claimant, address, (known, other) -> known.isEmpty() ? other : known);
        }
    }

    /** Returns one message for the operator for each node name with several claimants. */
    SortedSet<String> sentences() {
        SortedSet<String> sentences = new TreeSet<>();
        for (Map.Entry<NodeId, SortedMap<String, String>> each : claimants.entrySet()) {
            if (each.getValue().size() > 1) {
                sentences.add(sentence(each.getKey(), each.getValue()));
            }
        }
        return sentences;
    }

    private static String sentence(NodeId node, SortedMap<String, String> addresses) {
        String places = String.join(
                " and ",
                addresses.values().stream()
                        .map(address -> address.isEmpty() ? "an unknown address" : address)
                        .sorted()
                        .toList());
        return addresses.size() + " agents are waiting to become node " + node + ", at " + places + ": stop all but one. The cluster is not created until then";
    }
}

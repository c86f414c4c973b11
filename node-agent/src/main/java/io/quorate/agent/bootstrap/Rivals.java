package io.quorate.agent.bootstrap;

import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Finds nodes that more than one agent waits to become: an invitation that was used on two machines, or a copied disk. */
final class Rivals {
    private final SortedMap<NodeId, SortedMap<String, String>> claimants = new TreeMap<>();

    void add(Claim claim) {
        add(claim.node(), claim.claimant(), claim.address());
    }

    /**
     * @param claimant empty for an older agent, which does not tell
     * @param address empty where it is not known
     */
    void add(NodeId node, String claimant, String address) {
        if (!claimant.isEmpty()) {
            claimants
                    .computeIfAbsent(node, unused -> new TreeMap<>())
                    .merge(claimant, address, (known, other) -> known.isEmpty() ? other : known);
        }
    }

    /** One for each such node, for people. */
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
                        .map(address -> address.isEmpty() ? "an address not known yet" : address)
                        .sorted()
                        .toList());
        return addresses.size() + " agents wait to become " + node + ", at " + places + ": end all but one. "
                + "Nothing is founded before";
    }
}

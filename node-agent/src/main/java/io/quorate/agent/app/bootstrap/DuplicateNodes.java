package io.quorate.agent.app.bootstrap;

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
final class DuplicateNodes {
    private final SortedMap<NodeId, SortedMap<String, String>> claimants = new TreeMap<>();

    void add(BootstrapClaim claim) {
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
                    .computeIfAbsent(node, _ -> new TreeMap<>())
                    .merge(claimant, address, (known, other) -> known.isEmpty() ? other : known);
        }
    }

    /** Returns one message for the operator for each node name with several claimants. */
    SortedSet<String> messages() {
        SortedSet<String> messages = new TreeSet<>();
        for (Map.Entry<NodeId, SortedMap<String, String>> each : claimants.entrySet()) {
            if (each.getValue().size() > 1) {
                messages.add(message(each.getKey(), each.getValue()));
            }
        }
        return messages;
    }

    private static String message(NodeId node, SortedMap<String, String> addresses) {
        String addressList = String.join(
                " and ",
                addresses.values().stream()
                        .map(address -> address.isEmpty() ? "an unknown address" : address)
                        .sorted()
                        .toList());
        return addresses.size() + " agents are waiting to become node " + node + ", at " + addressList
                + ": stop all but one. The cluster is not created until then";
    }
}

package io.quorate.deploy.harness;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The nodes of a cluster, as passed to {@code up}.
 *
 * @param nodes the number of nodes, including the witness
 * @param hasWitness whether the last node is a witness
 * @param priorities the priorities of the data nodes that do not use the default
 * @param isEager whether the cluster is created with eager failover
 */
public record ClusterShape(int nodes, boolean hasWitness, Map<String, Integer> priorities, boolean isEager) {
    public static final ClusterShape TWO_AND_A_WITNESS = new ClusterShape(3, true, Map.of());

    public ClusterShape {
        priorities = Map.copyOf(priorities);
    }

    public ClusterShape(int nodes, boolean hasWitness, Map<String, Integer> priorities) {
        this(nodes, hasWitness, priorities, false);
    }

    /** Returns a cluster of data nodes with equal priorities. */
    public static ClusterShape ofData(int nodes) {
        return new ClusterShape(nodes, false, Map.of());
    }

    public List<String> names() {
        return IntStream.rangeClosed(1, nodes).mapToObj(node -> "n" + node).toList();
    }

    public Optional<String> witness() {
        return hasWitness ? Optional.of("n" + nodes) : Optional.empty();
    }

    /** Returns the names of the nodes that run PostgreSQL. */
    public List<String> dataNames() {
        return names().subList(0, hasWitness ? nodes - 1 : nodes);
    }

    List<String> options() {
        List<String> options = new ArrayList<>(List.of("--nodes=" + nodes));
        if (hasWitness) {
            options.add("--witness");
        }
        if (isEager) {
            options.add("--eager-failover");
        }
        new TreeMap<>(priorities).forEach((name, priority) -> options.add("--priority=" + name + "=" + priority));
        return options;
    }
}

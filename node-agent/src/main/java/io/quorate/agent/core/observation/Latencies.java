package io.quorate.agent.core.observation;

import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.Optional;

/**
 * The latencies that one node has measured. A missing value is unknown.
 *
 * @param links by how much the round trips to each other node exceed the shortest one, which is due to the distance
 * @param obstacle why a degraded primary keeps its role, if only that node can know the reason
 */
public record Latencies(
        Optional<Latency> walDisk,
        Optional<Latency> raftDisk,
        Map<NodeId, Latency> links,
        Optional<String> obstacle,
        Workload workload) {
    public static final Latencies UNKNOWN =
            new Latencies(Optional.empty(), Optional.empty(), Map.of(), Optional.empty());

    public Latencies {
        links = Map.copyOf(links);
    }

    public Latencies(
            Optional<Latency> walDisk,
            Optional<Latency> raftDisk,
            Map<NodeId, Latency> links,
            Optional<String> obstacle) {
        this(walDisk, raftDisk, links, obstacle, Workload.UNKNOWN);
    }

    public Optional<Latency> link(NodeId to) {
        return Optional.ofNullable(links.get(to));
    }

    public Latencies withLinks(Map<NodeId, Latency> measured) {
        return new Latencies(walDisk, raftDisk, measured, obstacle, workload);
    }
}

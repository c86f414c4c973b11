package io.quorate.agent.core.observation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a data node remembers about the hosts of the cluster, also across its restarts. After a power failure, the host that shows a defect
 * of this node may never report again.
 *
 * @param systemIdentifier the data to which the memory applies
 * @param writer the primary that this node last saw accept writes, with its report of that time
 * @param hosts the latest findings about each data member, including this node
 */
public record FitnessMemory(Optional<Long> systemIdentifier, Optional<Writer> writer, Map<NodeId, Fitness> hosts) {
    public static final FitnessMemory EMPTY = new FitnessMemory(Optional.empty(), Optional.empty(), Map.of());

    /** A primary, whose platform is therefore the one of the data. */
    public record Writer(NodeId node, long epoch, Fitness fitness) {}

    public FitnessMemory {
        hosts = Map.copyOf(hosts);
    }

    /**
     * Returns the memory after the given reports.
     *
     * @param writing the lease holder, if it is known to accept writes now
     */
    public FitnessMemory after(ClusterState state, Map<NodeId, Fitness> reports, Optional<NodeId> writing) {
        FitnessMemory before = systemIdentifier.equals(state.systemIdentifier()) ? this : EMPTY;
        Map<NodeId, Fitness> known = new TreeMap<>();
        state.members().forEach((node, member) -> {
            if (member.isData()) {
                known.put(node, reports.getOrDefault(node, Fitness.UNKNOWN).completedWith(before.of(node)));
            }
        });
        Optional<Writer> latest = writing.map(
                        node -> new Writer(node, state.lastEpoch().number(), known.getOrDefault(node, Fitness.UNKNOWN)))
                .or(before::writer)
                // The data of a standby cluster is written by its source, which sends no report.
                .filter(_ -> !state.isFollowing());
        return new FitnessMemory(state.systemIdentifier(), latest, known);
    }

    public Fitness of(NodeId node) {
        return hosts.getOrDefault(node, Fitness.UNKNOWN);
    }

    /** Returns databases that together use every collation that is known to be in use. */
    public Set<String> databasesWithCollations(NodeId self) {
        return Stream.concat(writer.map(Writer::fitness).stream(), Stream.of(of(self)))
                .flatMap(fitness -> fitness.usedIn().values().stream())
                .collect(Collectors.toSet());
    }
}

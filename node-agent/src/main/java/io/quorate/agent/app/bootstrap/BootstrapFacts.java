package io.quorate.agent.app.bootstrap;

import io.quorate.consensus.model.NodeId;
import java.util.Optional;
import java.util.Set;

/**
 * The local state of a node at startup.
 *
 * @param others the other configured voters
 * @param isBootstrap whether the agent was started with {@code --bootstrap}
 * @param marker the content of the marker file "initialised"
 * @param isRaftDirectoryEmpty whether the Raft directory is empty or missing
 * @param tokenRecord the record with the node's bootstrap token; present whenever {@link #mayBootstrap} is true, and if the node
 *     was added to a cluster and has not started since
 */
record BootstrapFacts(
        String cluster,
        NodeId node,
        Set<NodeId> others,
        boolean isBootstrap,
        Optional<BootstrapRecord> marker,
        boolean isRaftDirectoryEmpty,
        Optional<BootstrapRecord> tokenRecord) {

    BootstrapFacts {
        others = Set.copyOf(others);
    }

    /** Returns true if the local state allows this node to bootstrap the cluster. */
    boolean mayBootstrap() {
        return isBootstrap && marker.isEmpty() && isRaftDirectoryEmpty && !isJoining();
    }

    boolean isJoining() {
        return marker.isEmpty()
                && tokenRecord.filter(BootstrapRecord::isJoining).isPresent();
    }
}

package io.quorate.agent.adoption.importer;

import io.quorate.agent.config.Address;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The Quorate configuration that results from importing a Patroni or repmgr file.
 *
 * @param node the node's configuration; empty if the file contains only cluster-wide settings
 * @param settings the cluster-wide PostgreSQL parameters
 * @param remarks one message, with its location, for each setting that works differently in Quorate
 */
public record Imported(Optional<Node> node, PostgresSettings settings, List<String> remarks) {
    public Imported {
        remarks = List.copyOf(remarks);
    }

    /**
     * The imported configuration of one node.
     *
     * @param postgres the address at which the other nodes reach its PostgreSQL server
     * @param priority its failover priority
     * @param mayAcknowledge whether it may be a synchronous standby
     * @param own the settings for its agent configuration file, keyed by path
     */
    public record Node(
            String cluster,
            NodeId id,
            Address postgres,
            int priority,
            boolean mayAcknowledge,
            Map<String, String> own) {
        public Node {
            own = Map.copyOf(own);
        }
    }
}

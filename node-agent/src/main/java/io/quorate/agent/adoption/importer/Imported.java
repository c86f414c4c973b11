package io.quorate.agent.adoption.importer;

import io.quorate.agent.config.Address;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What a file of another program is here.
 *
 * @param node empty for what holds for all nodes only
 * @param settings PostgreSQL's, of all nodes
 * @param remarks a sentence, with its place, for each setting that is otherwise here
 */
public record Imported(Optional<Node> node, PostgresSettings settings, List<String> remarks) {
    public Imported {
        remarks = List.copyOf(remarks);
    }

    /**
     * A node.
     *
     * @param postgres where the others reach its PostgreSQL
     * @param priority as a member
     * @param mayAcknowledge whether commits may wait for it
     * @param own settings of its agent's file, by their paths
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

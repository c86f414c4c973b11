package io.quorate.agent.core.operations;

import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.util.Map;

/** Creates registries for tests of the code that registers operations. */
public final class Registries {
    private Registries() {}

    /** Returns the registry of a node that knows no cluster and no other operation. */
    public static RunningOperations alone() {
        return new RunningOperations(
                new NodeId("a"), () -> new ClusterView(ClusterState.EMPTY, Map.of(), SeenStatus.FRESH), Journal.NONE);
    }
}

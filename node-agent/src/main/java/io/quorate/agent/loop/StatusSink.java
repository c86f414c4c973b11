package io.quorate.agent.loop;

import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.function.Consumer;

/** Where the loop leaves what this node says of itself, and finds what the others said. */
public interface StatusSink {

    /** @param atOnce something has changed that others wait for: send it now */
    void publish(NodeStatus status, boolean atOnce);

    /** What the other nodes said, with ages. */
    Map<NodeId, SeenStatus> others();

    /**
     * Has the pools of connections keep their clients waiting, because the server is about to stop for this switchover. Waits for their
     * transactions, some seconds at most; they go on by themselves when it has ended. On the operation thread.
     *
     * @param phase told for whom it waits
     * @return whether there was a pool, so that time may have passed
     */
    default boolean pausePools(long switchover, Consumer<String> phase) {
        return false;
    }
}

package io.quorate.consensus.log;

import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * The running logs of one cluster, with the faults that a test can inject. Each {@link ClusterLog} adapter supplies an
 * implementation.
 */
public interface LogsUnderTest extends AutoCloseable {

    /** Returns the running logs by node. A node has a new log object after {@link #restart}. */
    Map<NodeId, ClusterLog> logs();

    /**
     * Waits until one of the given nodes is a ready leader, and returns it. An implementation without spontaneous
     * elections elects one.
     */
    NodeId leaderAmong(Collection<NodeId> nodes);

    /**
     * Isolates the node from all others in both directions. If leaders step down after a timeout, this method does not
     * wait for that.
     */
    void isolate(NodeId node);

    /** Ends all isolation. */
    void heal();

    /** Stops the node and restarts it from its stored state. */
    void restart(NodeId node);

    /** Returns how long an expected event may take on a busy machine. */
    Duration timeout();

    /** Describes the state of every node, for the message of a failed wait. */
    String describe();

    @Override
    void close();

    default ClusterLog log(NodeId node) {
        ClusterLog log = logs().get(node);
        if (log == null) {
            throw new AssertionError(node + " is not running");
        }
        return log;
    }

    default List<NodeId> nodes() {
        return List.copyOf(logs().keySet());
    }

    default NodeId leader() {
        return leaderAmong(nodes());
    }
}

package io.quorate.agent.observation;

import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/**
 * The state of a standby's WAL receiver.
 *
 * @param upstream the node that {@code primary_conninfo} names; empty if the setting has been cleared
 * @param isConnected whether a WAL receiver process exists
 * @param isStreaming whether it is connected and receiving WAL
 * @param requiresTls whether it requires TLS for the upstream connection
 */
public record ReceiverState(Optional<NodeId> upstream, boolean isConnected, boolean isStreaming, boolean requiresTls) {
    public static final ReceiverState STOPPED = new ReceiverState(Optional.empty(), false, false);

    public ReceiverState(Optional<NodeId> upstream, boolean isConnected, boolean isStreaming) {
        this(upstream, isConnected, isStreaming, false);
    }

    /** Returns true if no more WAL can arrive, because no upstream is configured and no WAL receiver is running. */
    public boolean isStopped() {
        return upstream.isEmpty() && !isConnected;
    }
}

package io.quorate.agent.core.observation;

import io.quorate.consensus.model.NodeId;
import java.time.Duration;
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

    /**
     * How long a WAL receiver must stream before that shows that replication works. It can also appear to stream
     * if the primary is slow to reject its request.
     */
    public static final Duration STABLE_AFTER = Duration.ofSeconds(2);

    public ReceiverState(Optional<NodeId> upstream, boolean isConnected, boolean isStreaming) {
        this(upstream, isConnected, isStreaming, false);
    }

    /** Returns true if no more WAL can arrive, because no upstream is configured and no WAL receiver is running. */
    public boolean isStopped() {
        return upstream.isEmpty() && !isConnected;
    }
}

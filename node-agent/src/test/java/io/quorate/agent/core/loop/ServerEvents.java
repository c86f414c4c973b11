package io.quorate.agent.core.loop;

import io.quorate.consensus.model.NodeId;
import java.time.Duration;

/**
 * Receives the events of a fake server for the safety check. All methods except the first are called with the lock of
 * {@link FakeServers} held.
 */
interface ServerEvents {
    /** Ignores all events. */
    ServerEvents NONE = new ServerEvents() {
        @Override
        public Duration promotionPrepared(NodeId node) {
            return Duration.ZERO;
        }

        @Override
        public void promotionCalled(NodeId node, long postmaster, Duration asked) {}

        @Override
        public void becameWritable(NodeId node) {}

        @Override
        public void clientsAdmitted(NodeId node) {}
    };

    /** Called just before the lease is checked for a promotion. Returns the current time. */
    Duration promotionPrepared(NodeId node);

    /** Called when the server is asked to promote. The lease was reported safe at a moment not before {@code asked}. */
    void promotionCalled(NodeId node, long postmaster, Duration asked);

    void becameWritable(NodeId node);

    /** Called when a primary starts to accept clients. */
    void clientsAdmitted(NodeId node);
}

package io.quorate.agent.decision.source;

import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;
import java.util.Set;

/** The result of asking one source host for its state. */
public sealed interface SourceHost {
    /** Returns the state as a sentence for the operator. */
    String describe();

    /**
     * A host that has answered.
     *
     * @param isManaged true if a Quorate agent has started the server
     * @param follows the members of this cluster that the server, or its cluster, is configured to stream from,
     *     directly or through other source hosts
     * @param demotedAt the shutdown checkpoint with which its Quorate cluster was demoted
     */
    record Known(
            SourceServer server,
            long systemIdentifier,
            int majorVersion,
            boolean isManaged,
            Set<NodeId> follows,
            Optional<WalPosition> demotedAt)
            implements SourceHost {
        @Override
        public String describe() {
            return server.address() + (server.isPrimary() ? " is a primary" : " is in recovery") + " at "
                    + server.position();
        }
    }

    /**
     * A host whose role is unknown.
     *
     * @param isInTransition true if PostgreSQL is starting or shutting down there, or the connection could not be tried
     */
    record Unknown(String address, String reason, boolean isInTransition) implements SourceHost {
        @Override
        public String describe() {
            return address + " " + reason;
        }
    }
}

package io.quorate.client;

import io.quorate.proto.v1.VersionReply;

/** The result of asking one endpoint for its agent version. */
public sealed interface AgentVersion {
    Endpoint endpoint();

    /** Calls the handler's method for this case. */
    <R> R accept(Handler<R> handler);

    /** The agent reported its version. */
    record Told(Endpoint endpoint, VersionReply reply) implements AgentVersion {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.told(this);
        }
    }

    /** The agent did not respond, so its version is unknown. */
    record Silent(Endpoint endpoint, String reason) implements AgentVersion {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.silent(this);
        }
    }

    /** Handles a result, with one method for each case. */
    interface Handler<R> {
        R told(Told version);

        R silent(Silent version);
    }
}

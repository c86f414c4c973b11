package io.quorate.consensus.command;

import io.quorate.consensus.model.ClientCertificate;

/**
 * Adds a client certificate that an agent has seen to the list.
 *
 * @param atMs the agent's time, which decides which certificates have expired if the list is full
 */
public record RecordCertificate(ClientCertificate certificate, long atMs) implements ClusterCommand.Access {
    @Override
    public <R> R accept(CommandHandler<R> handler) {
        return handler.recordCertificate(this);
    }

    @Override
    public int formatVersion() {
        return certificate.isPool() ? POOL_ROLE_FORMAT : RECONFIGURATION_FORMAT;
    }
}

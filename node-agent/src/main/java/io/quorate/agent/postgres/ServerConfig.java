package io.quorate.agent.postgres;

import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.util.Optional;

/**
 * What the adapter must know of this node's PostgreSQL.
 *
 * @param binaries directory of postgres, pg_ctl, initdb and the others
 * @param data the data directory
 * @param state directory for the managed configuration and the private socket, outside the data directory, mode 0700
 * @param host address that the server listens on, besides the local socket
 * @param userConfig the user's own settings, included before the agent's; created from the data directory's when missing
 * @param userHba the user's own pg_hba lines, included after the agent's; created with scram for all hosts when missing
 * @param superuser database superuser that the agent works as, over the local socket
 * @param secrets directory of the password files {@code replication.password} and {@code application.password}
 * @param applicationRole role that is made for applications, owner of {@code applicationDatabase}
 * @param divergentWalQuota bytes that the copies of discarded WAL may take
 * @param reserved what a clone or a rewind leaves free
 * @param certificate file with this node's key and certificate, by which clients are offered TLS unless its users have one of their own; empty
 *     for an agent without TLS
 * @param timeouts how long the server may be late
 * @param roleHook the program that the agent calls when the role of the node changes; the check before an upgrade reads it
 */
public record ServerConfig(
        String cluster,
        NodeId node,
        Path binaries,
        Path data,
        Path state,
        String host,
        int port,
        Path userConfig,
        Path userHba,
        String superuser,
        Path secrets,
        String applicationRole,
        String applicationDatabase,
        long divergentWalQuota,
        ReservedSpace reserved,
        Optional<Path> certificate,
        ResponseTimeouts timeouts,
        Optional<Path> roleHook) {

    /** Creates the configuration of an agent without TLS and with the default timeouts. */
    public ServerConfig(
            String cluster,
            NodeId node,
            Path binaries,
            Path data,
            Path state,
            String host,
            int port,
            Path userConfig,
            Path userHba,
            String superuser,
            Path secrets,
            String applicationRole,
            String applicationDatabase,
            long divergentWalQuota,
            ReservedSpace reserved) {
        this(
                cluster,
                node,
                binaries,
                data,
                state,
                host,
                port,
                userConfig,
                userHba,
                superuser,
                secrets,
                applicationRole,
                applicationDatabase,
                divergentWalQuota,
                reserved,
                Optional.empty(),
                ResponseTimeouts.DEFAULT,
                Optional.empty());
    }

    /** Where the agent reaches its own server by TCP, as the other nodes do. */
    public String ownHost() {
        if (host.equals("0.0.0.0")) {
            return "127.0.0.1";
        }
        return host.matches("[0:]*") ? "::1" : host;
    }
}

package io.quorate.agent.core.server;

import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The configuration that the PostgreSQL adapter needs for this node's server.
 *
 * @param binaries the directory with postgres, pg_ctl, initdb and the other programs
 * @param data the data directory
 * @param state the directory for the managed configuration and the private socket; outside the data directory, with
 *     mode 0700
 * @param host the address on which the server listens, for the other nodes
 * @param userConfig the user's parameter file, which is included before the agent's; if missing, it is created from the
 *     one in the data directory
 * @param userHba the user's pg_hba.conf rules, which are included after the agent's; if missing, it is created with
 *     SCRAM for all hosts
 * @param superuser the database superuser as which the agent connects over the local socket
 * @param secrets the directory with the password files {@code replication.password} and {@code application.password}
 * @param applicationRole the role that is created for applications, which owns {@code applicationDatabase}
 * @param createsApplication true if a new cluster gets that role and that database where they are missing
 * @param divergentWalQuota the maximum size in bytes of the copies of discarded WAL
 * @param reserved the disk space that a clone or a rewind must leave free
 * @param certificate the file with this node's key and certificate, used for client TLS unless the user configures
 *     another; empty for an agent without TLS
 * @param timeouts how long the server may take to respond
 * @param roleHook the program that the agent calls when the role of the node changes; the check before an upgrade reads
 *     it
 * @param log the destination of the server's standard error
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
        boolean createsApplication,
        long divergentWalQuota,
        ReservedSpace reserved,
        Optional<Path> certificate,
        ResponseTimeouts timeouts,
        Optional<Path> roleHook,
        ServerLogConfig log,
        LocalClients localClients,
        InitdbConfig initdb) {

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
                true,
                divergentWalQuota,
                reserved,
                Optional.empty(),
                ResponseTimeouts.DEFAULT,
                Optional.empty(),
                ServerLogConfig.DEFAULT,
                LocalClients.DISABLED,
                InitdbConfig.DEFAULT);
    }

    /** Returns the host at which the agent reaches its own server over TCP, as the other nodes do. */
    public String ownHost() {
        if (host.equals("0.0.0.0")) {
            return "127.0.0.1";
        }
        return host.matches("[0:]*") ? "::1" : host;
    }
}

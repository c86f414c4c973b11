package io.quorate.agent.postgres.session;

import io.quorate.agent.core.server.Upstream;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.util.Optional;

/** Builds the message, with a hint, for a request that another node's PostgreSQL server has rejected. */
public final class UpstreamRefusal {
    private UpstreamRefusal() {}

    public static String describe(Upstream upstream, SQLException refusal) {
        String state = String.valueOf(refusal.getSQLState());
        String message = String.valueOf(refusal.getMessage()).strip().replaceAll("\\s*\\R\\s*", "; ");
        return upstream.node() + " at " + upstream.address() + " reported: " + message
                + cause(refusal).map(why -> " (" + why + ")").orElse("")
                + remedy(state).map(what -> "; " + what).orElse("");
    }

    /**
     * Returns the root cause. When a connection could not be established, only the innermost exception describes the
     * problem.
     */
    private static Optional<String> cause(SQLException refusal) {
        Throwable innermost = refusal;
        while (innermost.getCause() != null) {
            innermost = innermost.getCause();
        }
        if (innermost instanceof UnknownHostException) {
            return Optional.of("the host name could not be resolved on this machine");
        }
        return innermost.equals(refusal) ? Optional.empty() : Optional.ofNullable(innermost.getMessage());
    }

    /** Returns a hint for the error. It is chosen by SQLSTATE, because the message may be in any language. */
    private static Optional<String> remedy(String state) {
        return switch (state) {
            case "28P01" ->
                Optional.of("the password of role " + UpstreamConfig.REPLICATION_ROLE
                        + " on that server must match the secret replication.password on this node");
            case "42501" ->
                Optional.of("role " + UpstreamConfig.REPLICATION_ROLE + " needs the CONNECT privilege on database "
                        + UpstreamConfig.DATABASE
                        + ", the REPLICATION attribute, and permission to execute the functions that pg_rewind calls");
            case "53300" ->
                Optional.of(
                        "close other connections to that server (its pg_stat_replication lists the replication connections),"
                                + " or increase max_wal_senders or max_connections");
            default -> Optional.empty();
        };
    }
}

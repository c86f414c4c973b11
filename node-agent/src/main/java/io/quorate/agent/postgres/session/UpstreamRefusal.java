package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.Upstream;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.util.Optional;

/** Why another node's server does not do what it was asked for, in words for people, with what helps. */
public final class UpstreamRefusal {
    private UpstreamRefusal() {}

    public static String words(Upstream upstream, SQLException refusal) {
        String state = String.valueOf(refusal.getSQLState());
        String message = String.valueOf(refusal.getMessage()).strip().replaceAll("\\s*\\R\\s*", "; ");
        return upstream.node() + " at " + upstream.host() + ":" + upstream.port() + " says: " + message
                + cause(refusal).map(why -> " (" + why + ")").orElse("")
                + remedy(state).map(what -> "; " + what).orElse("");
    }

    /** Of a connection that was never made only the innermost exception names what is wrong. */
    private static Optional<String> cause(SQLException refusal) {
        Throwable innermost = refusal;
        while (innermost.getCause() != null) {
            innermost = innermost.getCause();
        }
        if (innermost instanceof UnknownHostException) {
            return Optional.of("the name does not resolve on this machine");
        }
        return innermost == refusal ? Optional.empty() : Optional.ofNullable(innermost.getMessage());
    }

    /** By SQLSTATE: the message may be in any language. */
    private static Optional<String> remedy(String state) {
        return switch (state) {
            case "28P01" ->
                Optional.of("the password of role " + UpstreamConfig.REPLICATION_ROLE
                        + " there has to be that of this node's secret replication.password");
            case "42501" ->
                Optional.of("role " + UpstreamConfig.REPLICATION_ROLE + " needs CONNECT on database "
                        + UpstreamConfig.DATABASE + ", REPLICATION, and the functions that pg_rewind calls");
            case "53300" ->
                Optional.of("end other connections (pg_stat_replication there shows those of replication),"
                        + " or raise max_wal_senders or max_connections");
            default -> Optional.empty();
        };
    }
}

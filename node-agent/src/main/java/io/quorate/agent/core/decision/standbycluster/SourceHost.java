package io.quorate.agent.core.decision.standbycluster;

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
     *     directly or through other source hosts; empty unless they are more than half of the configured hosts
     * @param demotedAt the shutdown checkpoint with which its Quorate cluster was demoted
     */
    record Known(
            SourceServer server,
            long systemIdentifier,
            int majorVersion,
            boolean isManaged,
            Set<NodeId> follows,
            Optional<WalPosition> demotedAt,
            Link link)
            implements SourceHost {
        public Known(
                SourceServer server,
                long systemIdentifier,
                int majorVersion,
                boolean isManaged,
                Set<NodeId> follows,
                Optional<WalPosition> demotedAt) {
            this(server, systemIdentifier, majorVersion, isManaged, follows, demotedAt, Link.CLEAR);
        }

        /** Returns why the host's configuration cannot show a demotion in favor of this cluster. */
        Optional<String> flaw() {
            return switch (link) {
                case CLEAR -> Optional.empty();
                case NO_HOT_STANDBY ->
                    Optional.of("hot_standby is off on " + server.address()
                            + ", so it cannot show its role as a standby: set it to on before that restart");
                case HIDDEN ->
                    Optional.of("could not read primary_conninfo on " + server.address()
                            + ": run GRANT pg_read_all_settings TO quorate_replication on the source");
                case SHARED ->
                    Optional.of(
                            "at least half of the hosts that " + server.address()
                                    + " is configured to follow are not members of this cluster, so another cluster could take over too");
                case ELSEWHERE ->
                    Optional.of(server.address()
                            + " is configured to follow neither this cluster nor a primary among the source hosts");
            };
        }

        @Override
        public String describe() {
            return server.address() + (server.isPrimary() ? " is a primary" : " is in recovery") + " at "
                    + server.position() + (server.isRelay() ? ", and receives WAL from another server" : "");
        }
    }

    /** Describes whether the configured upstream of a host can be traced to the source's primary or to this cluster. */
    enum Link {
        CLEAR,
        HIDDEN,
        NO_HOT_STANDBY,
        SHARED,
        ELSEWHERE
    }

    /** Describes why the role of a host is unknown. */
    enum Cause {
        SILENT,
        /** PostgreSQL is starting or shutting down, or stopped answering after the login. */
        IN_TRANSITION,
        /** The server answered with an error, or the connection could not be tried. It may accept writes. */
        ERROR,
        /** The server belongs to another database system. */
        OTHER_DATA
    }

    /**
     * A host whose role is unknown.
     *
     * @param member the member of this cluster that has the same address, as in a migration in place
     */
    record Unknown(String address, String reason, Cause cause, Optional<NodeId> member) implements SourceHost {
        public Unknown(String address, String reason, Cause cause) {
            this(address, reason, cause, Optional.empty());
        }

        @Override
        public String describe() {
            return address + " " + reason;
        }
    }
}

package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * The roles of a source with which an agent can log in to its clone. A standby cannot create a role, so one must exist already.
 *
 * @param names the superusers that may log in and whose names {@code postgres.superuser} accepts, oldest first
 */
record SourceSuperusers(List<String> names) {

    static final String DEFAULT = "postgres";

    static SourceSuperusers of(ServerSession source) throws SQLException {
        return new SourceSuperusers(
                SourceCheck.column(
                        source,
                        "SELECT rolname FROM pg_roles WHERE rolsuper AND rolcanlogin AND rolname::text COLLATE \"C\" ~ '^[a-z_][a-z0-9_]*$' ORDER BY oid"));
    }

    /** Returns the role to configure if the given one is not usable. */
    Optional<String> replacementFor(String configured) {
        return names.contains(configured)
                ? Optional.empty()
                : names.stream()
                        .filter(name -> !name.equals(ServerSessions.AGENT_ROLE))
                        .findFirst();
    }

    /** Returns why a node with this value of {@code postgres.superuser} could not follow the source. */
    Optional<String> refusal(String configured) {
        if (names.contains(configured) || names.contains(ServerSessions.AGENT_ROLE)) {
            return Optional.empty();
        }
        return Optional.of(
                "the source has no superuser \"" + configured + "\" that may log in: "
                        + replacementFor(configured)
                                .map(other -> "set postgres.superuser to " + other
                                        + " in the agent configuration file of each data node")
                                .orElse(
                                        "run CREATE ROLE " + configured
                                                + " SUPERUSER LOGIN on its primary, or give that role both attributes. It needs no password"));
    }
}

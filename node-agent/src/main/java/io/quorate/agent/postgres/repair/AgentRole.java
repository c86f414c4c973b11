package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Determines how to create {@link ServerSessions#AGENT_ROLE} if it is missing, or to restore its privileges if they
 * were revoked. The repair runs on the primary and is replicated to the standbys.
 */
final class AgentRole {
    private static final String QUERY = "SELECT rolsuper AND rolcanlogin, NOT rolsuper AND (EXISTS"
            + " (SELECT FROM pg_auth_members WHERE roleid = pg_authid.oid) OR EXISTS (SELECT FROM pg_shdepend"
            + " WHERE refclassid = 'pg_authid'::regclass AND refobjid = pg_authid.oid AND deptype = 'o'))"
            + " FROM pg_authid WHERE rolname = ?";

    private static final String RIGHTS = ServerSessions.AGENT_ROLE + " SUPERUSER LOGIN PASSWORD NULL";

    private AgentRole() {}

    /**
     * Returns the repair that the role needs, or empty if it needs none. A role of this name that is not a superuser
     * and has members or owns objects belongs to a user, and is left unchanged. Otherwise its members, and the callers
     * of its functions, would become superusers.
     */
    static Optional<Repair> neededRepair(ServerSession session) throws SQLException {
        List<List<Optional<String>>> found = session.rows(QUERY, ServerSessions.AGENT_ROLE);
        if (found.isEmpty()) {
            return Optional.of(
                    new Repair("role " + ServerSessions.AGENT_ROLE + " (it was missing)", "CREATE ROLE " + RIGHTS));
        }
        boolean isCorrect = found.get(0).get(0).equals(Optional.of("t"));
        boolean belongsToUser = found.get(0).get(1).equals(Optional.of("t"));
        return isCorrect || belongsToUser
                ? Optional.empty()
                : Optional.of(new Repair(
                        "role " + ServerSessions.AGENT_ROLE + " (LOGIN, SUPERUSER)", "ALTER ROLE " + RIGHTS));
    }
}

package io.quorate.agent.postgres.session;

import java.util.ArrayList;
import java.util.List;

/**
 * One combination of role, database and connection type with which the agent can log in.
 *
 * @param isWalsender true for a replication connection. PostgreSQL has separate slots for these (max_wal_senders, in
 *     addition to max_connections), and they also accept SQL statements (PostgreSQL manual, section 55.4)
 */
record LoginMethod(String role, String database, boolean isWalsender) {

    /** Returns all combinations, with the usual one first. */
    static List<LoginMethod> all(List<String> roles, List<String> databases) {
        List<LoginMethod> methods = new ArrayList<>();
        for (boolean isWalsender : new boolean[] {false, true}) {
            for (String database : databases) {
                roles.forEach(role -> methods.add(new LoginMethod(role, database, isWalsender)));
            }
        }
        return List.copyOf(methods);
    }

    /** Returns true if the given rejection of another method also rules out this one. */
    boolean isRuledOutBy(LoginMethod refused, RefusedByServer refusal) {
        return equals(refused)
                || refusal.isForLock()
                || (refusal.isForRole() && role.equals(refused.role))
                || ((refusal.isForDatabase() || refusal.hostFault().isPresent()) && database.equals(refused.database))
                || (refusal.isOutOfConnections() && isWalsender == refused.isWalsender);
    }
}

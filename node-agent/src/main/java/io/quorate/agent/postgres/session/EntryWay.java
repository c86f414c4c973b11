package io.quorate.agent.postgres.session;

import java.util.ArrayList;
import java.util.List;

/**
 * One combination of role, database and connection type with which the agent can log in.
 *
 * @param isWalsender true for a replication connection. PostgreSQL has separate slots for these (max_wal_senders, in
 *     addition to max_connections), and they also accept SQL statements (PostgreSQL manual, section 55.4)
 */
record EntryWay(String role, String database, boolean isWalsender) {

    /** Returns all combinations, with the usual one first. */
    static List<EntryWay> all(List<String> roles, List<String> databases) {
        List<EntryWay> ways = new ArrayList<>();
        for (boolean isWalsender : new boolean[] {false, true}) {
            for (String database : databases) {
                roles.forEach(role -> ways.add(new EntryWay(role, database, isWalsender)));
            }
        }
        return List.copyOf(ways);
    }

    /** Returns true if the given rejection of another method also rules out this one. */
    boolean isClosedWith(EntryWay refused, RefusedByServer refusal) {
        return equals(refused)
                || refusal.isForLock()
                || (refusal.isForRole() && role.equals(refused.role))
                || (refusal.isForDatabase() && database.equals(refused.database))
                || (refusal.isForRoom() && isWalsender == refused.isWalsender);
    }
}

package io.quorate.agent.postgres.session;

import java.util.ArrayList;
import java.util.List;

/**
 * One way for a session of the agent's to begin.
 *
 * @param isWalsender PostgreSQL keeps room of its own for these (max_wal_senders, beside max_connections), and they take any statement, too
 *     (manual, section 55.4)
 */
record EntryWay(String role, String database, boolean isWalsender) {

    /** All, the usual one first. */
    static List<EntryWay> all(List<String> roles, List<String> databases) {
        List<EntryWay> ways = new ArrayList<>();
        for (boolean isWalsender : new boolean[] {false, true}) {
            for (String database : databases) {
                roles.forEach(role -> ways.add(new EntryWay(role, database, isWalsender)));
            }
        }
        return List.copyOf(ways);
    }

    /** Whoever was refused here need not try that one. */
    boolean isClosedWith(EntryWay refused, RefusedByServer refusal) {
        return equals(refused)
                || refusal.isForLock()
                || (refusal.isForRole() && role.equals(refused.role))
                || (refusal.isForDatabase() && database.equals(refused.database))
                || (refusal.isForRoom() && isWalsender == refused.isWalsender);
    }
}

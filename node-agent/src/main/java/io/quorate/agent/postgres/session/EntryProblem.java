package io.quorate.agent.postgres.session;

/** What people are told of a server that does not let the agent in as usual: PostgreSQL's own words, and the remedy. Pure. */
final class EntryProblem {
    private static final String LOG = "the server's log says more";

    private EntryProblem() {}

    static String goesOn(EntryWay usual, RefusedByServer refusal, EntryWay taken) {
        return said(usual, refusal) + "; the agent goes on "
                + (usual.isWalsender() == taken.isWalsender() ? "" : "with a connection for replication, ")
                + "as " + taken.role() + " in database " + taken.database() + "; " + remedy(usual, refusal);
    }

    static String isShutOut(EntryWay usual, RefusedByServer refusal) {
        return said(usual, refusal)
                + "; no new session of the agent's can begin, and it can do little for this server; "
                + remedy(usual, refusal);
    }

    static String isShutOutOfReplication(RefusedByServer refusal) {
        return "PostgreSQL runs, and lets the agent not ask where its WAL ends: " + refusal.getMessage() + "; "
                + (refusal.isForRoom() ? "end connections for replication, or raise max_wal_senders" : LOG);
    }

    private static String said(EntryWay usual, RefusedByServer refusal) {
        return "PostgreSQL runs, and refuses role " + usual.role() + " in database " + usual.database() + ": "
                + refusal.getMessage();
    }

    private static String remedy(EntryWay usual, RefusedByServer refusal) {
        if (refusal.isForLock()) {
            return "wait until that ends, or end it: a session that is still open finds it in pg_locks; after the loss of a"
                    + " primary the lock goes with the WAL of the next one";
        }
        if (refusal.isForRoom()) {
            return "end sessions that nobody needs, or raise max_connections";
        }
        if (refusal.isForDatabase()) {
            return "on the primary: ALTER DATABASE " + usual.database()
                    + " ALLOW_CONNECTIONS true, or CREATE DATABASE where there is none of that name; until then no node can be"
                    + " cloned or rewound";
        }
        if (refusal.isForRole()) {
            return "on the primary: ALTER ROLE " + usual.role()
                    + " SUPERUSER LOGIN (CREATE ROLE where there is none of that name), or name another superuser as postgres.superuser in the agent's file";
        }
        return LOG;
    }
}

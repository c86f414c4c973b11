package io.quorate.agent.postgres.local;

import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.List;

/**
 * Runs statements as a local operator would, in a separate session and thread. The session ends at the latest when its
 * server stops.
 */
final class BackgroundSession {
    static final String APPLICATION_NAME = "psql";
    private static final int MAX_POLLS = 1000;

    private BackgroundSession() {}

    /** Starts the statements, and returns when the last one is executing. */
    static void begin(TestServer server, String... statements) {
        Thread thread = new Thread(() -> run(server, statements), statements[statements.length - 1]);
        thread.setDaemon(true);
        thread.start();
        String last = statements[statements.length - 1].replace("'", "''");
        for (int i = 0; i < MAX_POLLS; i++) {
            List<String> found = server.query("SELECT pid::text FROM pg_stat_activity WHERE state = 'active'"
                    + " AND application_name = '" + APPLICATION_NAME + "' AND query = '" + last + "'");
            if (!found.isEmpty()) {
                return;
            }
        }
        throw new AssertionError("no session is executing: " + last);
    }

    private static void run(TestServer server, String... statements) {
        try (ServerSession session = server.openSession()) {
            session.execute("SET application_name = '" + APPLICATION_NAME + "'");
            session.execute("SET statement_timeout = 0");
            for (String statement : statements) {
                session.execute(statement);
            }
        } catch (SQLException ended) {
            // The code under test has terminated the session.
        }
    }
}

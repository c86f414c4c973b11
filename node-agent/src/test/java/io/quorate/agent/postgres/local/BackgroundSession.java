package io.quorate.agent.postgres.local;

import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.List;

/** What a person at the machine has a server do, in a session and a thread of its own; it ends with its server at the latest. */
final class BackgroundSession {
    static final String APPLICATION_NAME = "psql";
    private static final int MOST_LOOKS = 1000;

    private BackgroundSession() {}

    /** Returns when the last of these statements is being executed. */
    static void begin(TestServer server, String... statements) {
        Thread thread = new Thread(() -> run(server, statements), statements[statements.length - 1]);
        thread.setDaemon(true);
        thread.start();
        String last = statements[statements.length - 1].replace("'", "''");
        for (int i = 0; i < MOST_LOOKS; i++) {
            List<String> found = server.query("SELECT pid::text FROM pg_stat_activity WHERE state = 'active'"
                    + " AND application_name = '" + APPLICATION_NAME + "' AND query = '" + last + "'");
            if (!found.isEmpty()) {
                return;
            }
        }
        throw new AssertionError("nobody executes: " + last);
    }

    private static void run(TestServer server, String... statements) {
        try (ServerSession session = server.openSession()) {
            session.execute("SET application_name = '" + APPLICATION_NAME + "'");
            session.execute("SET statement_timeout = 0");
            for (String statement : statements) {
                session.execute(statement);
            }
        } catch (SQLException ended) {
            // By whoever is tested.
        }
    }
}

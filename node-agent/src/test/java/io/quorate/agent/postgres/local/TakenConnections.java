package io.quorate.agent.postgres.local;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * Occupies all connection slots of a server with idle application sessions. If the application is a superuser, this
 * includes the slots reserved for superusers.
 */
public final class TakenConnections implements AutoCloseable {
    private static final String NO_CONNECTION_IS_FREE = "53300";
    private static final int VALIDATION_SECONDS = 10;

    private final List<Connection> connections = new ArrayList<>();

    private TakenConnections() {}

    /**
     * Occupies all connection slots, including those reserved for superusers.
     *
     * @param primary the server on which the application role is made a superuser
     */
    static TakenConnections ofAll(TestServer server, TestServer primary) throws SQLException, IOException {
        primary.execute("ALTER ROLE app SUPERUSER");
        TakenConnections taken = new TakenConnections();
        taken.takeWhatIsFree(server);
        return taken;
    }

    /** Occupies the connection slots that are not reserved for superusers. */
    public static TakenConnections ofClients(TestServer server) throws SQLException, IOException {
        TakenConnections taken = new TakenConnections();
        taken.takeWhatIsFree(server);
        return taken;
    }

    /** Occupies all free connection slots. Call it again after other sessions have disconnected. */
    void takeWhatIsFree(TestServer server) throws SQLException, IOException {
        while (true) {
            try {
                connections.add(server.connectAsApplication());
            } catch (SQLException e) {
                boolean isFull = NO_CONNECTION_IS_FREE.equals(e.getSQLState());
                if (isFull && connections.size() > 10) {
                    return;
                }
                close();
                throw e;
            }
        }
    }

    /** Occupies all connection slots and all replication connections. */
    static TakenConnections ofEveryKind(TestServer primary, String replicationPassword)
            throws SQLException, IOException {
        TakenConnections taken = ofAll(primary, primary);
        taken.takeSenders(primary, replicationPassword);
        return taken;
    }

    void takeSenders(TestServer primary, String replicationPassword) throws SQLException {
        String url = "jdbc:postgresql://" + primary.settings().host() + ":"
                + primary.settings().port()
                + "/postgres?replication=true&preferQueryMode=simple&assumeMinServerVersion=13";
        while (true) {
            try {
                connections.add(DriverManager.getConnection(url, "quorate_replication", replicationPassword));
            } catch (SQLException e) {
                if (NO_CONNECTION_IS_FREE.equals(e.getSQLState())) {
                    return;
                }
                close();
                throw e;
            }
        }
    }

    /** Returns the PIDs of all client backends except the one that runs the query. */
    List<Long> otherBackends() throws SQLException {
        List<Long> pids = new ArrayList<>();
        try (Statement statement = connections.get(0).createStatement();
                ResultSet result = statement.executeQuery("SELECT pid FROM pg_stat_activity"
                        + " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()")) {
            while (result.next()) {
                pids.add(result.getLong(1));
            }
        }
        return pids;
    }

    /** Returns true if no agent has a session. */
    boolean areAlone() {
        try (Statement statement = connections.get(0).createStatement();
                ResultSet result = statement.executeQuery(
                        "SELECT 1 FROM pg_stat_activity WHERE application_name = 'quorate-agent'")) {
            return !result.next();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    public boolean areOpen() throws SQLException {
        for (Connection connection : connections) {
            if (!connection.isValid(VALIDATION_SECONDS)) {
                return false;
            }
        }
        return true;
    }

    @Override
    public void close() throws SQLException {
        for (Connection connection : connections) {
            connection.close();
        }
    }
}

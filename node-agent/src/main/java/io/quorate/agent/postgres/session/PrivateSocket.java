package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.SessionOptions;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import org.postgresql.util.PSQLException;

/** Connects to this node's server over the socket that only the agent reaches. */
final class PrivateSocket {
    /** The longest path that the operating system takes for a socket is 107 bytes. */
    private static final int MAX_SOCKET_PATH = 107;

    private static final String SOCKET_FACTORY = "org.newsclub.net.unix.AFUNIXSocketFactory$FactoryArg";

    private final ServerFiles files;
    private final int port;

    PrivateSocket(ServerFiles files, int port) {
        this.files = files;
        this.port = port;
    }

    /** @throws RefusedByServer when the server answers, and does not let it in */
    ServerSession connect(EntryWay way, String options, Deadline deadline) throws SQLException {
        Properties properties = properties(way, deadline);
        properties.setProperty("options", options.strip());
        if (way.isWalsender()) {
            properties.setProperty("replication", "database");
        }
        return connect(way, properties, deadline);
    }

    /** For replication commands alone, and in no database. */
    ServerSession connectForReplication(EntryWay way, Deadline deadline) throws SQLException {
        Properties properties = properties(way, deadline);
        properties.setProperty("replication", "true");
        properties.setProperty("options", SessionOptions.FOR_REPLICATION);
        return connect(way, properties, deadline);
    }

    /** See {@link ClientProbe}. */
    void probe(Deadline deadline) throws SQLException {
        ClientProbe.ask(files.socket(port), deadline);
    }

    private ServerSession connect(EntryWay way, Properties properties, Deadline deadline) throws SQLException {
        String url =
                "jdbc:postgresql://localhost:" + port + "/" + URLEncoder.encode(way.database(), StandardCharsets.UTF_8);
        try {
            return new ServerSession(
                    DriverManager.getConnection(url, properties), way.database().equals(UpstreamConfig.DATABASE));
        } catch (SQLException e) {
            RefusedByServer refusal =
                    RefusedByServer.in(e).or(() -> lockedOut(e)).orElse(null);
            if (refusal != null) {
                throw refusal;
            }
            throw refusedWithoutProcess(e, deadline);
        }
    }

    private Optional<RefusedByServer> lockedOut(SQLException e) {
        boolean isAnswered = e instanceof PSQLException told && told.getServerErrorMessage() != null;
        return isAnswered ? Optional.empty() : new LockedLogins(files, files.socket(port)).refusal();
    }

    /** The driver does not understand a postmaster that can make no process: it sees a connection that ends. */
    private SQLException refusedWithoutProcess(SQLException notUnderstood, Deadline deadline) {
        boolean isWithoutAnswer = notUnderstood.getCause() != null && !ServerSession.isTimeout(notUnderstood);
        if (isWithoutAnswer && !deadline.hasPassed()) {
            try {
                probe(deadline);
            } catch (RefusedByServer refusal) {
                return refusal;
            } catch (SQLException isDown) {
                return notUnderstood;
            }
        }
        return notUnderstood;
    }

    private Properties properties(EntryWay way, Deadline deadline) throws SQLException {
        Path socket = files.socket(port);
        if (socket.toString().length() > MAX_SOCKET_PATH) {
            throw new SQLException("the path of the socket is too long (at most " + MAX_SOCKET_PATH
                    + " characters; choose a shorter state directory): " + socket);
        }
        Properties properties = limits(deadline);
        // Who has to wait for a lock needs the other half for what can be done without a session.
        int half = Math.max(1, deadline.remainingSeconds() / 2);
        properties.setProperty("loginTimeout", Integer.toString(half));
        properties.setProperty("user", way.role());
        properties.setProperty("socketFactory", SOCKET_FACTORY);
        properties.setProperty("socketFactoryArg", socket.toString());
        properties.setProperty("sslmode", "disable");
        if (way.isWalsender()) {
            properties.setProperty("preferQueryMode", "simple");
            properties.setProperty("assumeMinServerVersion", "13");
        }
        return properties;
    }

    /** Of every connection that an agent makes. */
    static Properties limits(Deadline deadline) {
        String seconds = Integer.toString(deadline.remainingSeconds());
        Properties properties = new Properties();
        properties.setProperty("gssEncMode", "disable");
        properties.setProperty("connectTimeout", seconds);
        properties.setProperty("socketTimeout", seconds);
        properties.setProperty("loginTimeout", seconds);
        properties.setProperty("ApplicationName", ServerSessions.APPLICATION_NAME);
        return properties;
    }
}

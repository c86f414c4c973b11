package io.quorate.agent.postgres.session;

import io.quorate.agent.os.InputLimit;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.SessionOptions;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import org.postgresql.util.PSQLException;

/** Connects to this node's server over the Unix-domain socket that only the agent can access. */
final class PrivateSocket {
    /** The longest socket path, in bytes, that the operating system accepts. */
    private static final int MAX_SOCKET_PATH = 107;

    static final String SOCKET_FACTORY = "org.newsclub.net.unix.AFUNIXSocketFactory$FactoryArg";

    private final ServerFiles files;
    private final int port;
    private final DescriptorLimit descriptors;

    PrivateSocket(ServerFiles files, int port) {
        this.files = files;
        this.port = port;
        this.descriptors = new DescriptorLimit(files);
    }

    /**
     * Opens a session with the given login method.
     *
     * @throws RefusedByServer if the server responds but rejects the login
     */
    ServerSession connect(LoginMethod method, String options, Deadline deadline) throws SQLException {
        Properties properties = properties(method, deadline);
        properties.setProperty("options", options.strip());
        if (method.isWalsender()) {
            properties.setProperty("replication", "database");
        }
        return connect(method, properties, deadline);
    }

    /** Opens an ordinary session, and throws the driver's own exception, which has all fields of the server's error. */
    ServerSession connectUnclassified(LoginMethod method, String options, Deadline deadline) throws SQLException {
        Properties properties = properties(method, deadline);
        properties.setProperty("options", options);
        properties.setProperty("assumeMinServerVersion", "13");
        return new ServerSession(ServerSession.connect(url(method), properties), false);
    }

    private String url(LoginMethod method) {
        return "jdbc:postgresql://localhost:" + port + "/"
                + URLEncoder.encode(method.database(), StandardCharsets.UTF_8);
    }

    /** Opens a physical replication session, which has no database and accepts only replication commands. */
    ServerSession connectForReplication(LoginMethod method, Deadline deadline) throws SQLException {
        Properties properties = properties(method, deadline);
        properties.setProperty("replication", "true");
        properties.setProperty("options", SessionOptions.FOR_REPLICATION);
        return connect(method, properties, deadline);
    }

    /** Checks that the postmaster accepts connections. See {@link ClientProbe}. */
    void probe(Deadline deadline) throws SQLException {
        descriptors.requireNotStillReached();
        ClientProbe.ask(files.socket(port), deadline, descriptors::refusal);
    }

    private ServerSession connect(LoginMethod method, Properties properties, Deadline deadline) throws SQLException {
        descriptors.requireNotStillReached();
        try {
            return new ServerSession(
                    ServerSession.connect(url(method), properties),
                    method.database().equals(UpstreamConfig.DATABASE));
        } catch (SQLException e) {
            RefusedByServer refusal = RefusedByServer.in(e)
                    .or(() -> RefusedByServer.byAuthenticationRequest(e))
                    .or(() -> withoutAnswer(e))
                    .orElse(null);
            if (refusal != null) {
                throw refusal;
            }
            throw checkForkFailure(e, deadline);
        }
    }

    private Optional<RefusedByServer> withoutAnswer(SQLException e) {
        boolean isAnswered = e instanceof PSQLException serverError && serverError.getServerErrorMessage() != null;
        return isAnswered
                ? Optional.empty()
                : descriptors.refusal().or(new LockedLogins(files, files.socket(port))::refusal);
    }

    /**
     * Probes the postmaster to find out whether a connection failed because it could not fork. The driver does not
     * understand that response, and sees only a closed connection.
     */
    private SQLException checkForkFailure(SQLException failure, Deadline deadline) {
        boolean isWithoutAnswer = failure.getCause() != null && !ServerSession.isTimeout(failure);
        if (isWithoutAnswer && !deadline.hasPassed()) {
            try {
                probe(deadline);
            } catch (RefusedByServer refusal) {
                return refusal;
            } catch (SQLException isDown) {
                return failure;
            }
        }
        return failure;
    }

    private Properties properties(LoginMethod method, Deadline deadline) throws SQLException {
        Path socket = files.socket(port);
        if (socket.toString().length() > MAX_SOCKET_PATH) {
            throw new SQLException("the socket path is too long (at most " + MAX_SOCKET_PATH
                    + " characters; choose a shorter state directory): " + socket);
        }
        Properties properties = commonProperties(deadline);
        // If the login waits for a lock, the caller needs the other half of the time for what it can do without a
        // session.
        int half = Math.max(1, deadline.remainingSeconds() / 2);
        properties.setProperty("loginTimeout", Integer.toString(half));
        properties.setProperty("user", method.role());
        properties.setProperty("socketFactory", SOCKET_FACTORY);
        properties.setProperty("socketFactoryArg", socket.toString());
        properties.setProperty("sslmode", "disable");
        if (method.isWalsender()) {
            properties.setProperty("preferQueryMode", "simple");
            properties.setProperty("assumeMinServerVersion", "13");
        }
        return properties;
    }

    /** Returns the timeouts and other properties that every connection of an agent uses. */
    static Properties commonProperties(Deadline deadline) {
        String seconds = Integer.toString(deadline.remainingSeconds());
        Properties properties = new Properties();
        properties.setProperty("maxResultBuffer", Integer.toString(InputLimit.RESULT_BYTES.value()));
        properties.setProperty("gssEncMode", "disable");
        properties.setProperty("connectTimeout", seconds);
        properties.setProperty("socketTimeout", seconds);
        properties.setProperty("loginTimeout", seconds);
        properties.setProperty("ApplicationName", ServerSessions.APPLICATION_NAME);
        return properties;
    }
}

package io.quorate.agent.postgres.session;

import io.quorate.agent.os.LockFile;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.SessionOptions;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;

/** Opens read-only sessions to a server that no agent has started, over the socket that its lock file names. */
public final class ExternalSocket {
    private static final int PORT_LINE = 3;
    private static final int DIRECTORY_LINE = 4;

    private final Path data;
    private final String role;

    public ExternalSocket(Path data, String role) {
        this.data = data;
        this.role = role;
    }

    /**
     * Opens a session in the given database. No statement waits for a lock for longer than a second.
     *
     * @throws SQLException if the server has no socket, or does not accept the login
     */
    public ServerSession open(String database, Deadline deadline) throws SQLException {
        Properties properties = PrivateSocket.commonProperties(deadline);
        properties.setProperty("user", role);
        properties.setProperty("socketFactory", PrivateSocket.SOCKET_FACTORY);
        properties.setProperty("socketFactoryArg", socket().toString());
        properties.setProperty("sslmode", "disable");
        properties.setProperty(
                "options",
                SessionOptions.of(DataDirectoryProbe.majorVersion(data).orElse(0))
                        + SessionOptions.statementTimeout(deadline)
                        + " -c default_transaction_read_only=on -c lock_timeout=1s");
        String url = "jdbc:postgresql://localhost/" + URLEncoder.encode(database, StandardCharsets.UTF_8);
        return new ServerSession(DriverManager.getConnection(url, properties), false);
    }

    private Path socket() throws SQLException {
        Path lock = LockFile.in(data);
        try {
            List<String> lines = RawText.readable(RawText.read(lock)).lines().toList();
            if (lines.size() <= DIRECTORY_LINE || lines.get(DIRECTORY_LINE).isBlank()) {
                throw new SQLException(lock + " names no Unix-domain socket");
            }
            return data.resolve(lines.get(DIRECTORY_LINE))
                    .resolve(".s.PGSQL." + lines.get(PORT_LINE).strip());
        } catch (IOException e) {
            throw new SQLException("could not read " + lock + ": " + e, e);
        }
    }
}

package io.quorate.agent.postgres.session;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.SessionOptions;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Opens sessions to this node's server, as a superuser over the private socket, and to other nodes' servers, as the
 * replication role. Every wait has a timeout. A server that rejects one login method may accept another; see
 * {@link LoginMethod}. This class is thread-safe.
 */
public final class ServerSessions {
    /** The application_name that identifies an agent's sessions. */
    public static final String APPLICATION_NAME = "quorate-agent";

    /**
     * Quorate's own superuser role, used when the configured superuser is rejected. The user name map allows the agent
     * to use it over the private socket. It has no password, and pg_hba.conf rejects it on all other connections.
     */
    public static final String AGENT_ROLE = "quorate_agent";

    /**
     * A database that exists in every database system. CREATE DATABASE fails while a session is connected to it, so no
     * session is kept open there.
     */
    private static final String TEMPLATE = "template1";

    /** The SQLSTATE classes "insufficient resources" and "operator intervention". */
    private static final String BUSY_OR_STOPPING = "(53|57)...";

    /** The SQLSTATE connection_failure, with which the driver reports a failed TLS handshake. */
    private static final String HANDSHAKE_FAILED = "08006";

    private static final String REPLICATION_TOPIC = "replication connection";

    private final NodeId node;
    private final ServerFiles files;
    private final String superuser;
    private final PrivateSocket socket;
    private final Problems problems;
    private final List<String> databases;
    private final Logins superuserFirst;
    private final Logins agentRoleFirst;
    private final LoginBackoff backoff = new LoginBackoff(System::nanoTime);
    private final SpareSession spare = new SpareSession(true);
    private final SpareSession replicationSpare = new SpareSession(false);

    /** The addresses of the servers that have refused ChaCha20. They are not asked again, because they log each refusal. */
    private final Set<String> withoutChaCha20 = ConcurrentHashMap.newKeySet();

    /**
     * Creates a session factory for this node's server.
     *
     * @param problems receives a problem when the server rejects the agent's usual login
     */
    public ServerSessions(ServerConfig settings, ServerFiles files, Problems problems) {
        this.node = settings.node();
        this.files = files;
        this.superuser = settings.superuser();
        this.socket = new PrivateSocket(files, settings.port());
        this.problems = problems;
        this.databases = Stream.of(UpstreamConfig.DATABASE, settings.applicationDatabase(), TEMPLATE)
                .distinct()
                .toList();
        this.superuserFirst = Logins.of(superuser, AGENT_ROLE, databases, problems);
        this.agentRoleFirst = Logins.of(AGENT_ROLE, superuser, databases, problems);
    }

    /** The login methods for one order of the two roles. */
    private record Logins(List<String> roles, LoginFallback agent, LoginFallback client) {
        static Logins of(String first, String second, List<String> databases, Problems problems) {
            List<String> roles = Stream.of(first, second).distinct().toList();
            List<LoginMethod> methods = LoginMethod.all(roles, databases);
            List<LoginMethod> ordinary =
                    methods.stream().filter(method -> !method.isWalsender()).toList();
            return new Logins(roles, new LoginFallback(methods, problems), new LoginFallback(ordinary, new Problems()));
        }
    }

    /**
     * Returns the role with which the agent and its programs log in. That is the configured superuser, unless the user's
     * {@code local} rules apply to that role and may ask for a password.
     */
    public String loginRole() {
        try {
            return SmallFiles.readString(files.loginRole()).equals(AGENT_ROLE) ? AGENT_ROLE : superuser;
        } catch (IOException notWritten) {
            // An earlier agent started the server. In any case, a session falls back to the other role.
            return superuser;
        }
    }

    /** Returns the databases in which the agent tries to log in, with the usual one first. */
    public List<String> loginDatabases() {
        return databases;
    }

    private Logins logins() {
        return loginRole().equals(AGENT_ROLE) ? agentRoleFirst : superuserFirst;
    }

    /**
     * Opens a session. No wait for the server, while connecting or in a statement, exceeds the deadline (rounded up to
     * a second). If no new session can be opened, the spare session is returned; see {@link #maintainSpareSession}.
     *
     * @throws RefusedByServer if the server rejects the login and no spare session is available
     */
    public ServerSession open(Deadline deadline) throws SQLException {
        try {
            return openNew(deadline);
        } catch (RefusedByServer refusal) {
            return spare.borrow(deadline).orElseThrow(() -> refusal);
        }
    }

    /**
     * Returns the spare session if it is idle, and otherwise opens one. This is for operations that clients wait for: a
     * new session costs a process, and its first statements must fill its caches. A response on the spare session says
     * nothing about the postmaster. The caller must not leave any setting changed in the session.
     */
    public ServerSession openQuickly(Deadline deadline) throws SQLException {
        Optional<ServerSession> kept = spare.borrowIfIdle(deadline);
        return kept.isPresent() ? kept.get() : open(deadline);
    }

    /** Opens a new session, for which the postmaster forks a backend during this call. */
    public ServerSession openNew(Deadline deadline) throws SQLException {
        return logins().agent().connect(method -> connect(method, deadline));
    }

    /** Opens a new session in the given database. */
    public ServerSession open(String database, Deadline deadline) throws SQLException {
        return new LoginFallback(LoginMethod.all(logins().roles(), List.of(database)), new Problems())
                .connect(method -> connect(method, deadline));
    }

    /**
     * Opens a new session in the given database that delays no other session: see {@link SessionOptions#forBriefSession}. It never takes
     * a replication connection, and a failure is the driver's own exception.
     */
    public ServerSession openBriefly(String database, Deadline deadline) throws SQLException {
        String options = SessionOptions.forBriefSession(
                DataDirectoryProbe.majorVersion(files.data()).orElse(0));
        List<String> roles = logins().roles();
        try {
            return socket.connectUnclassified(new LoginMethod(roles.get(0), database, false), options, deadline);
        } catch (SQLException e) {
            boolean isForRole = RefusedByServer.in(e)
                    .or(() -> RefusedByServer.byAuthenticationRequest(e))
                    .filter(RefusedByServer::isForRole)
                    .isPresent();
            if (!isForRole || roles.size() == 1) {
                throw e;
            }
            try {
                return socket.connectUnclassified(new LoginMethod(roles.get(1), database, false), options, deadline);
            } catch (SQLException withOtherRole) {
                e.addSuppressed(withOtherRole);
                throw e;
            }
        }
    }

    /** Opens a new session without overriding any server settings, which shows whether clients can open sessions. */
    public ServerSession openAsClient(Deadline deadline) throws SQLException {
        return logins().client()
                .connect(method -> socket.connect(method, SessionOptions.statementTimeout(deadline), deadline));
    }

    /**
     * Ensures that a spare session exists, for when no new session can be opened and for {@link #openQuickly}. This is
     * cheap if one exists already. The previous spare session stays open until its replacement is ready.
     *
     * @param warmUp warms up a new session by running the queries that operations will use
     */
    public void maintainSpareSession(Deadline deadline, WarmUp warmUp) throws SQLException {
        if (!spare.needsReplacement()) {
            return;
        }
        ServerSession fresh = openNew(deadline);
        if (!fresh.mayBeKept()) {
            fresh.close();
            return;
        }
        try {
            warmUp.run(fresh);
        } finally {
            if (fresh.isClosed()) {
                fresh.close();
            } else {
                spare.replace(fresh);
            }
        }
    }

    /** Runs read-only statements that warm up the caches of a new session. */
    @FunctionalInterface
    public interface WarmUp {
        void run(ServerSession session) throws SQLException;
    }

    /** Records that the server is overloaded. See {@link LoginBackoff}. */
    public void overloaded() {
        backoff.overloaded();
    }

    /** Checks that the postmaster accepts connections. See {@link ClientProbe}. */
    public void probe(Deadline deadline) throws SQLException {
        socket.probe(deadline);
    }

    /**
     * Opens a session for replication commands such as IDENTIFY_SYSTEM (PostgreSQL manual, section 55.4). Returns the
     * spare replication session if no new one can be opened.
     */
    public ServerSession openReplication(Deadline deadline) throws SQLException {
        try {
            return openNewReplication(deadline);
        } catch (RefusedByServer refusal) {
            return replicationSpare.borrow(deadline).orElseThrow(() -> refusal);
        }
    }

    /**
     * Returns the long-lived replication session used for observations. Closing it keeps it open for the next caller.
     */
    public ServerSession keptReplication(Deadline deadline) throws SQLException {
        Optional<ServerSession> kept = replicationSpare.borrow(deadline);
        if (kept.isPresent()) {
            return kept.get();
        }
        try {
            ServerSession fresh = replicationSpare.lend(openNewReplication(deadline));
            problems.report(REPLICATION_TOPIC, List.of());
            return fresh;
        } catch (RefusedByServer refusal) {
            problems.report(
                    REPLICATION_TOPIC,
                    ProblemCode.REPLICATION_LOGIN_REFUSED,
                    List.of(LoginProblem.replicationRejected(refusal)));
            throw refusal;
        }
    }

    /**
     * Returns the position at which this standby's WAL ends. The spare session is tried first, although the server may
     * have been restarted since it was opened.
     */
    public WalPosition standbyWalEnd(Deadline deadline) throws SQLException {
        Optional<ServerSession> kept = replicationSpare.borrowIfIdle(deadline);
        if (kept.isPresent()) {
            try (ServerSession session = kept.get()) {
                return StandbyPosition.of(session);
            } catch (SQLException goneOrSilent) {
                // A new session shows whether the server itself is down or unresponsive.
            }
        }
        try (ServerSession session = openReplication(deadline)) {
            return StandbyPosition.of(session);
        }
    }

    public void closeKeptReplication() {
        replicationSpare.clear();
    }

    /** Closes the spare sessions. Called when the server has exited or the agent is stopping. */
    public void closeSpareSessions() {
        spare.clear();
        replicationSpare.clear();
    }

    /**
     * Opens a session to another node's server, with only the privileges that pg_rewind needs.
     *
     * <p>Such a session fetches WAL and lists of files, so it uses ChaCha20 if the server has it. The agent runs without
     * the JVM's optimizing compiler, which alone uses the processor's AES instructions, so AES is several times slower.
     */
    public ServerSession openUpstream(Upstream upstream, String password, Deadline deadline) throws SQLException {
        if (!withoutChaCha20.contains(upstream.address())) {
            try {
                return connectUpstream(
                        upstream, password, SourceTls.offeringOnlyChaCha20(PrivateSocket.commonProperties(deadline)));
            } catch (SQLException e) {
                if (!HANDSHAKE_FAILED.equals(e.getSQLState()) || ServerSession.isTimeout(e)) {
                    throw e;
                }
            }
        }
        ServerSession session = connectUpstream(upstream, password, PrivateSocket.commonProperties(deadline));
        withoutChaCha20.add(upstream.address());
        return session;
    }

    /**
     * Opens a replication session to another node's server. It uses the application name for clones, so commits never
     * wait for it.
     */
    public ServerSession openUpstreamReplication(Upstream upstream, String password, Deadline deadline)
            throws SQLException {
        Properties properties = replicationProperties(deadline);
        properties.setProperty("ApplicationName", StandbyName.forClone(node));
        return connectUpstream(upstream, password, properties);
    }

    private static Properties replicationProperties(Deadline deadline) {
        Properties properties = PrivateSocket.commonProperties(deadline);
        properties.setProperty("replication", "true");
        properties.setProperty("preferQueryMode", "simple");
        properties.setProperty("assumeMinServerVersion", "13");
        return properties;
    }

    /**
     * Checks whether other nodes can connect to this node's server with TLS, by connecting as they do.
     *
     * @param self the address at which this node reaches itself
     * @return the reason why TLS fails, or an empty string if it works
     * @throws SQLException if a connection without TLS fails too, or if the server is slow, full or stopping, so that nothing can be concluded about TLS
     */
    public String tlsFailure(Upstream self, String password, Deadline deadline) throws SQLException {
        try (ServerSession encrypted = openUpstream(self.withTls(true), password, deadline)) {
            return encrypted.isClosed() ? "the session was closed" : "";
        } catch (SQLException e) {
            Properties properties = PrivateSocket.commonProperties(deadline);
            properties.setProperty("sslmode", "disable");
            connectUpstream(self, password, properties).close();
        }
        // The first attempt may have failed only because the role did not have its password yet.
        try (ServerSession encrypted = openUpstream(self.withTls(true), password, deadline)) {
            return encrypted.isClosed() ? "the session was closed" : "";
        } catch (SQLException e) {
            // The driver's login timeout has no cause or SQLSTATE of its own, but it never precedes the deadline.
            if (deadline.hasPassed()
                    || ServerSession.isTimeout(e)
                    || String.valueOf(e.getSQLState()).matches(BUSY_OR_STOPPING)) {
                throw e;
            }
            return String.valueOf(e.getMessage());
        }
    }

    /** Opens a session to a source host. It needs no local server, so that it also works before the node has been set up. */
    public static ServerSession openSource(
            Upstream host, String user, String password, boolean isReplication, Deadline deadline) throws SQLException {
        Properties properties =
                isReplication ? replicationProperties(deadline) : PrivateSocket.commonProperties(deadline);
        properties.setProperty("user", user);
        return connectUpstream(host, password, properties);
    }

    /** Opens a session to any database of a source host. */
    public static ServerSession openSourceDatabase(
            Upstream host, String database, String user, String password, Deadline deadline) throws SQLException {
        Properties properties = PrivateSocket.commonProperties(deadline);
        properties.setProperty("user", user);
        return connectUpstream(host, database, password, properties);
    }

    private static ServerSession connectUpstream(Upstream upstream, String password, Properties properties)
            throws SQLException {
        return connectUpstream(upstream, UpstreamConfig.DATABASE, password, properties);
    }

    private static ServerSession connectUpstream(
            Upstream upstream, String database, String password, Properties properties) throws SQLException {
        // Use the same TLS options as for libpq; see UpstreamConfig.conninfo.
        properties.putIfAbsent("sslmode", upstream.sslMode());
        properties.setProperty("channelBinding", upstream.channelBinding());
        SourceTls.configure(upstream, properties);
        if (upstream.login().refusesClearText()) {
            properties.setProperty("authenticationPluginClassName", ClearTextRefusal.class.getName());
        }
        properties.setProperty("sslcert", "");
        properties.setProperty("sslkey", "");
        properties.putIfAbsent("user", UpstreamConfig.REPLICATION_ROLE);
        properties.setProperty("password", password);

        String url = "jdbc:postgresql://" + upstream.usableAddress() + "/"
                + URLEncoder.encode(database, StandardCharsets.UTF_8);
        properties.setProperty("options", SessionOptions.FOR_UPSTREAM);
        properties.setProperty("socketFactory", InterruptibleSockets.class.getName());
        Connection connection = ServerSession.connect(url, properties);
        ServerSession session = new ServerSession(connection, false);
        try {
            String remaining =
                    SessionOptions.afterLogin(connection.getMetaData().getDatabaseMajorVersion());
            // A physical replication session accepts no SQL.
            if (!remaining.isEmpty() && !properties.containsKey("replication")) {
                session.execute(remaining);
            }
            return session;
        } catch (SQLException e) {
            session.close();
            throw e;
        }
    }

    private ServerSession connect(LoginMethod method, Deadline deadline) throws SQLException {
        int version = DataDirectoryProbe.majorVersion(files.data()).orElse(0);
        String options = SessionOptions.of(version) + SessionOptions.statementTimeout(deadline);
        return backoff.attempt(deadline, () -> socket.connect(method, options, deadline));
    }

    private ServerSession openNewReplication(Deadline deadline) throws SQLException {
        List<LoginMethod> methods = LoginMethod.all(logins().roles(), List.of(UpstreamConfig.DATABASE)).stream()
                .filter(LoginMethod::isWalsender)
                .toList();
        return new LoginFallback(methods, new Problems())
                .connect(method -> socket.connectForReplication(method, deadline));
    }
}

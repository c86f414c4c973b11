package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.SessionOptions;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * Opens sessions: with this node's server over its private socket, as a superuser, and with another node's, as the replication role. Every wait
 * in them has a limit. A server that refuses a session may let another one in: see {@link EntryWay}. Thread-safe.
 */
public final class ServerSessions {
    /** By which a session shows that it is an agent's. */
    public static final String APPLICATION_NAME = "quorate-agent";

    /**
     * A superuser of Quorate's own, for when the configured one is refused. The map of users lets the agent be it over the private socket;
     * it has no password, and pg_hba rejects it on every other way.
     */
    public static final String AGENT_ROLE = "quorate_agent";

    /** In every database system. Nobody can make a database while somebody is in it: so no session stays there. */
    private static final String TEMPLATE = "template1";

    private static final String REPLICATION_TOPIC = "entrance for replication";

    private final NodeId node;
    private final ServerFiles files;
    private final List<String> roles;
    private final PrivateSocket socket;
    private final Problems problems;
    private final Entrance entrance;
    private final Entrance clientsEntrance;
    private final LoginBackoff backoff = new LoginBackoff(System::nanoTime);
    private final Reserve reserve = new Reserve(true);
    private final Reserve replicationReserve = new Reserve(false);

    /** @param problems is told of a server that does not let the agent in as usual */
    public ServerSessions(ServerConfig settings, ServerFiles files, Problems problems) {
        this.node = settings.node();
        this.files = files;
        this.roles = Stream.of(settings.superuser(), AGENT_ROLE).distinct().toList();
        this.socket = new PrivateSocket(files, settings.port());
        this.problems = problems;
        List<EntryWay> ways =
                EntryWay.all(roles, List.of(UpstreamConfig.DATABASE, settings.applicationDatabase(), TEMPLATE));
        this.entrance = new Entrance(ways, problems);
        this.clientsEntrance =
                new Entrance(ways.stream().filter(way -> !way.isWalsender()).toList(), new Problems());
    }

    /**
     * No wait for the server, in connecting or in a statement, goes beyond the deadline (rounded up to a second). Where no new session can
     * begin it is the one that is kept for that: see {@link #keepReserve}.
     *
     * @throws RefusedByServer when the server answers, and there is none
     */
    public ServerSession open(Deadline deadline) throws SQLException {
        try {
            return openNew(deadline);
        } catch (RefusedByServer refusal) {
            return reserve.borrow(deadline).orElseThrow(() -> refusal);
        }
    }

    /**
     * For operations that clients wait for: the one that is kept, if nobody has it. A new session costs a process, and its first statements fill
     * its caches. That this one answers says nothing of the postmaster. The caller leaves no setting behind in it.
     */
    public ServerSession openQuickly(Deadline deadline) throws SQLException {
        Optional<ServerSession> kept = reserve.borrowIfIdle(deadline);
        return kept.isPresent() ? kept.get() : open(deadline);
    }

    /** One that the postmaster has made after this call. */
    public ServerSession openNew(Deadline deadline) throws SQLException {
        return entrance.enter(way -> connect(way, deadline));
    }

    /** A new one in another database. */
    public ServerSession open(String database, Deadline deadline) throws SQLException {
        return new Entrance(EntryWay.all(roles, List.of(database)), new Problems())
                .enter(way -> connect(way, deadline));
    }

    /** A new one, with all that is set for everybody: shows whether clients' sessions can begin. */
    public ServerSession openAsClient(Deadline deadline) throws SQLException {
        return clientsEntrance.enter(way -> socket.connect(way, SessionOptions.limit(deadline), deadline));
    }

    /**
     * Makes sure that there is a session for when no new one can begin, and for {@link #openQuickly}. Cheap when there is. The one before stays
     * until the next is open.
     *
     * @param rehearsal asks in a new one what operations will ask
     */
    public void keepReserve(Deadline deadline, Rehearsal rehearsal) throws SQLException {
        if (!reserve.isDue()) {
            return;
        }
        ServerSession fresh = openNew(deadline);
        if (!fresh.mayBeKept()) {
            fresh.close();
            return;
        }
        try {
            rehearsal.run(fresh);
        } finally {
            if (fresh.isGone()) {
                fresh.close();
            } else {
                reserve.replace(fresh);
            }
        }
    }

    /** Statements that change nothing. */
    @FunctionalInterface
    public interface Rehearsal {
        void run(ServerSession session) throws SQLException;
    }

    /** Records that the server is overloaded: see {@link LoginBackoff}. */
    public void overloaded() {
        backoff.overloaded();
    }

    /** Whether a client would get in, as far as the postmaster is concerned: see {@link ClientProbe}. */
    public void probe(Deadline deadline) throws SQLException {
        socket.probe(deadline);
    }

    /** A session for replication commands (manual, section 55.4) such as IDENTIFY_SYSTEM; the kept one where no new one can begin. */
    public ServerSession openReplication(Deadline deadline) throws SQLException {
        try {
            return openNewReplication(deadline);
        } catch (RefusedByServer refusal) {
            return replicationReserve.borrow(deadline).orElseThrow(() -> refusal);
        }
    }

    /** The same, for looks: it stays open when it is closed. */
    public ServerSession keptReplication(Deadline deadline) throws SQLException {
        Optional<ServerSession> kept = replicationReserve.borrow(deadline);
        if (kept.isPresent()) {
            return kept.get();
        }
        try {
            ServerSession fresh = replicationReserve.lend(openNewReplication(deadline));
            problems.report(REPLICATION_TOPIC, List.of());
            return fresh;
        } catch (RefusedByServer refusal) {
            problems.report(
                    REPLICATION_TOPIC,
                    ProblemCode.REPLICATION_LOGIN_REFUSED,
                    List.of(EntryProblem.isShutOutOfReplication(refusal)));
            throw refusal;
        }
    }

    /** Where the WAL of this standby ends. The kept session may be one of a server that has been restarted since. */
    public WalPosition endOfStandby(Deadline deadline) throws SQLException {
        Optional<ServerSession> kept = replicationReserve.borrowIfIdle(deadline);
        if (kept.isPresent()) {
            try (ServerSession session = kept.get()) {
                return StandbyPosition.of(session);
            } catch (SQLException goneOrSilent) {
                // A new one tells whether that is so of the server, too.
            }
        }
        try (ServerSession session = openReplication(deadline)) {
            return StandbyPosition.of(session);
        }
    }

    public void closeKeptReplication() {
        replicationReserve.clear();
    }

    /** The server has gone, or the agent goes. */
    public void closeKept() {
        reserve.clear();
        replicationReserve.clear();
    }

    /** A session with another node's server, in which pg_rewind's rights are there and no others. */
    public ServerSession openUpstream(Upstream upstream, String password, Deadline deadline) throws SQLException {
        return connectUpstream(upstream, password, PrivateSocket.limits(deadline));
    }

    /** A session for replication commands with another node's server, by the name of a copy: nobody waits for it. */
    public ServerSession openUpstreamReplication(Upstream upstream, String password, Deadline deadline)
            throws SQLException {
        Properties properties = PrivateSocket.limits(deadline);
        properties.setProperty("ApplicationName", StandbyName.ofCopy(node));
        properties.setProperty("replication", "true");
        properties.setProperty("preferQueryMode", "simple");
        properties.setProperty("assumeMinServerVersion", "13");
        return connectUpstream(upstream, password, properties);
    }

    /**
     * Whether other nodes get into this node's server by TLS, tried as they do it.
     *
     * @param self this node, as it reaches itself
     * @return why not, in words; an empty text when they do
     * @throws SQLException when they do not get in without TLS either: then it says nothing of TLS
     */
    public String refusalOfTls(Upstream self, String password, Deadline deadline) throws SQLException {
        try (ServerSession encrypted = openUpstream(self.takingTls(true), password, deadline)) {
            return encrypted.isGone() ? "the session ended" : "";
        } catch (SQLException e) {
            Properties properties = PrivateSocket.limits(deadline);
            properties.setProperty("sslmode", "disable");
            connectUpstream(self, password, properties).close();
            return String.valueOf(e.getMessage());
        }
    }

    private static ServerSession connectUpstream(Upstream upstream, String password, Properties properties)
            throws SQLException {
        // As libpq does it: see UpstreamConfig.conninfo.
        String demand = upstream.takesTls() ? "require" : "prefer";
        properties.putIfAbsent("sslmode", demand);
        properties.setProperty("channelBinding", demand);
        properties.setProperty("sslcert", "");
        properties.setProperty("sslkey", "");
        properties.setProperty("user", UpstreamConfig.REPLICATION_ROLE);
        properties.setProperty("password", password);
        String host = upstream.host().indexOf(':') < 0 ? upstream.host() : "[" + upstream.host() + "]";
        String url = "jdbc:postgresql://" + host + ":" + upstream.port() + "/" + UpstreamConfig.DATABASE;
        properties.setProperty("options", SessionOptions.FOR_UPSTREAM);
        Connection connection = DriverManager.getConnection(url, properties);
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

    private ServerSession connect(EntryWay way, Deadline deadline) throws SQLException {
        int version = DataDirectoryLook.majorVersion(files.data()).orElse(0);
        String options = SessionOptions.of(version) + SessionOptions.limit(deadline);
        return backoff.attempt(deadline, () -> socket.connect(way, options, deadline));
    }

    private ServerSession openNewReplication(Deadline deadline) throws SQLException {
        List<EntryWay> ways = EntryWay.all(roles, List.of(UpstreamConfig.DATABASE)).stream()
                .filter(EntryWay::isWalsender)
                .toList();
        return new Entrance(ways, new Problems()).enter(way -> socket.connectForReplication(way, deadline));
    }
}

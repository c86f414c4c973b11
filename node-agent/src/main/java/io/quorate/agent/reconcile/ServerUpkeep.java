package io.quorate.agent.reconcile;

import io.quorate.agent.postgres.archive.LateArchiving;
import io.quorate.agent.postgres.archive.ServerArchive;
import io.quorate.agent.postgres.config.ForeignSettings;
import io.quorate.agent.postgres.config.HbaMistake;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.monitor.FileMistakes;
import io.quorate.agent.postgres.monitor.PendingRestarts;
import io.quorate.agent.postgres.monitor.ServerHealth;
import io.quorate.agent.postgres.repair.ClusterRoles;
import io.quorate.agent.postgres.repair.PreloadedLibraries;
import io.quorate.agent.postgres.repair.SessionWarnings;
import io.quorate.agent.postgres.repair.TlsUpkeep;
import io.quorate.agent.postgres.repair.Upkeep;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.StandbySlots;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the roles and settings that the cluster relies on when they have been changed on this node's server. It runs
 * concurrently with all operations. Anything that cannot be repaired is reported as a problem. Only one thread may use
 * an instance.
 */
public final class ServerUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(ServerUpkeep.class);
    private static final String ROLES = "roles";
    private static final String SESSIONS = "settings for sessions";
    private static final String LIBRARIES = "libraries";

    private final ServerContext on;
    private final ClusterRoles roles;
    private final SessionWarnings warnings;
    private final ForeignSettings settings;
    private final LateSync lateSync;
    private final FileMistakes mistakes;
    private final LateArchiving lateArchiving;
    private final TlsUpkeep tls;
    private final ServerArchive archive;

    public ServerUpkeep(ServerContext on) {
        this.on = on;
        this.roles = new ClusterRoles(on.settings(), on.secrets());
        this.warnings = new SessionWarnings(on);
        this.settings = new ForeignSettings(on);
        this.lateSync = new LateSync(on);
        this.mistakes = new FileMistakes(on);
        this.lateArchiving = new LateArchiving(on);
        this.tls = new TlsUpkeep(on);
        this.archive = new ServerArchive(on);
    }

    /**
     * Runs one repair pass, which is cheap when nothing has changed. It blocks, for minutes only after writes with
     * fsync off. Does nothing if no session can be opened.
     *
     * @param isPromoted true if the Raft log records this node as primary; roles are then repaired here, and reach the
     *     other nodes through WAL
     * @return messages that describe what was repaired
     * @throws IOException if the pass cannot run now; the caller should retry
     */
    public List<String> look(boolean isPromoted, Duration limit) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(limit);
        keepReserve(deadline);
        try (ServerSession session = on.sessions().open(deadline)) {
            return look(session, isPromoted, deadline);
        } catch (SQLException refused) {
            // The server observer reports the connection failure.
            return List.of();
        }
    }

    /**
     * Returns {@code max_connections} as the configuration files have it. It needs no session, and may be called from any thread.
     *
     * @throws IOException if PostgreSQL cannot read its configuration
     */
    public int maxConnections() throws IOException, InterruptedException {
        try {
            return Integer.parseInt(on.programs().configured("max_connections", Deadline.in(Duration.ofSeconds(10))));
        } catch (OperationFailed | NumberFormatException e) {
            throw new IOException("could not read max_connections: " + e.getMessage(), e);
        }
    }

    /** Creates the health checks of this server, to be run on their own thread. */
    public ServerHealth health() {
        return new ServerHealth(on, System::nanoTime);
    }

    /** Returns the component for this server's WAL archive, to be used on its own thread. */
    public ServerArchive archive() {
        return archive;
    }

    /**
     * Returns whether this node's server accepts TLS connections from the other nodes, or empty while that is unknown.
     * May be called from any thread.
     */
    public Optional<Boolean> takesTls() {
        return on.takenTls().isSo();
    }

    private void keepReserve(Deadline deadline) {
        try {
            on.sessions().keepReserve(deadline, ServerUpkeep::rehearse);
        } catch (SQLException e) {
            LOG.atDebug().setCause(e).log("could not renew the spare session; keeping the current one");
        }
    }

    private static void rehearse(ServerSession session) throws SQLException {
        SessionLook unused = SessionLook.of(session);
        HbaMistake.all(session);
        StandbySlots.rehearse(session);
    }

    private List<String> look(ServerSession session, boolean isPromoted, Deadline deadline)
            throws IOException, InterruptedException {
        List<String> done = new ArrayList<>();
        try {
            boolean isInRecovery = session.isTrue("SELECT pg_is_in_recovery()");
            new PendingRestarts(on.programs(), on.files()).tell(session, on.problems(), deadline);
            new ManagedFiles(on).writePassFile();
            on.problems().report(LIBRARIES, ProblemCode.LIBRARY_MISSING, missingLibraries(session));
            mistakes.look(session);
            lateSync.look(session);
            done.addAll(settings.takeBack(session, isInRecovery));
            done.addAll(isPromoted && !isInRecovery ? keepRoles(session) : leaveRoles());
            lateSync.run(session, !isInRecovery);
            lateArchiving.look(session).stream().map(this::log).forEach(done::add);
            tls.look(session, deadline);
            return done;
        } catch (SQLException | OperationFailed e) {
            throw new IOException("could not reconcile the roles and settings that the cluster relies on: " + e.getMessage(), e);
        }
    }

    private static List<String> missingLibraries(ServerSession session) throws SQLException {
        List<String> problems = new ArrayList<>(PreloadedLibraries.obstaclesToStart(session));
        problems.addAll(PreloadedLibraries.passedOver(session));
        problems.addAll(PreloadedLibraries.obstaclesToSessions(session));
        return problems;
    }

    private List<String> keepRoles(ServerSession session) throws SQLException, OperationFailed {
        Upkeep kept = roles.keep(session);
        on.problems().report(ROLES, ProblemCode.ROLES_INVALID, kept.problems());
        on.problems().report(SESSIONS, ProblemCode.SESSION_SETTING_UNSAFE, warnings.look(session));
        return kept.done().stream().map(this::tell).toList();
    }

    private List<String> leaveRoles() {
        on.problems().report(ROLES, List.of());
        on.problems().report(SESSIONS, List.of());
        return List.of();
    }

    private String tell(String repaired) {
        return log("repaired a role or privilege that the cluster needs: " + repaired);
    }

    private String log(String what) {
        LOG.atWarn().addKeyValue("node", on.settings().node()).log(what);
        return what;
    }
}

package io.quorate.agent.feature.reconcile;

import io.quorate.agent.postgres.archive.LateArchiving;
import io.quorate.agent.postgres.archive.OwnArchiver;
import io.quorate.agent.postgres.archive.ServerArchive;
import io.quorate.agent.postgres.config.DebianServer;
import io.quorate.agent.postgres.config.ForeignSettings;
import io.quorate.agent.postgres.config.HbaError;
import io.quorate.agent.postgres.config.Listeners;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ReplicationTimeouts;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.config.SlotWalLimit;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.monitor.ConfigFileCheck;
import io.quorate.agent.postgres.monitor.PendingRestarts;
import io.quorate.agent.postgres.monitor.ProgramCheck;
import io.quorate.agent.postgres.repair.ClusterRoles;
import io.quorate.agent.postgres.repair.DebianRegistration;
import io.quorate.agent.postgres.repair.ExternalPidFile;
import io.quorate.agent.postgres.repair.OutputPlugins;
import io.quorate.agent.postgres.repair.PreloadedLibraries;
import io.quorate.agent.postgres.repair.RepairResult;
import io.quorate.agent.postgres.repair.ServerTlsReconciler;
import io.quorate.agent.postgres.repair.SessionWarnings;
import io.quorate.agent.postgres.repair.SubscriptionDurability;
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
public final class ServerRepair {
    private static final Logger LOG = LoggerFactory.getLogger(ServerRepair.class);
    private static final String ROLES = "roles";
    private static final String SESSIONS = "settings for sessions";
    private static final String SUBSCRIPTIONS = "subscriptions";
    private static final String PLUGINS = "output plugins";
    private static final String ARCHIVER = "archiver";
    private static final String LIBRARIES = "libraries";
    private static final Duration PROGRAM_CHECK_INTERVAL = Duration.ofMinutes(10);

    /** The number of executions after which the JDBC driver lets the server keep the plan of a query. */
    private static final int PREPARE_THRESHOLD = 5;

    private final ServerContext context;
    private final ClusterRoles roles;
    private final SessionWarnings warnings;
    private final ForeignSettings settings;
    private final LateSync lateSync;
    private final ConfigFileCheck configFileCheck;
    private final LateArchiving lateArchiving;
    private final ServerTlsReconciler tls;
    private final ServerArchive archive;
    private final SlotWalLimit slotWalLimit;
    private boolean isReloadDue;
    private Deadline nextProgramCheck = Deadline.in(Duration.ofSeconds(30));
    private List<?> checkedPrograms;
    private boolean isIdle;

    public ServerRepair(ServerContext context) {
        this.context = context;
        this.checkedPrograms = new ServerFingerprint(context).programs();
        this.roles = new ClusterRoles(context.settings(), context.secrets());
        this.warnings = new SessionWarnings(context);
        this.settings = new ForeignSettings(context);
        this.lateSync = new LateSync(context);
        this.configFileCheck = new ConfigFileCheck(context);
        this.lateArchiving = new LateArchiving(context);
        this.tls = new ServerTlsReconciler(context);
        this.archive = new ServerArchive(context);
        this.slotWalLimit = new SlotWalLimit(context, System::nanoTime);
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
    public List<String> reconcile(boolean isPromoted, Duration limit) throws IOException, InterruptedException {
        isIdle = false;
        checkPrograms();
        Deadline deadline = Deadline.in(limit);
        maintainSpareSession(deadline);
        try (ServerSession session = context.sessions().open(deadline)) {
            return reconcile(session, isPromoted, deadline);
        } catch (SQLException refused) {
            // The server observer reports the connection failure.
            return List.of();
        }
    }

    /** Returns true if the last pass was complete and had nothing to do. */
    boolean isIdle() {
        return isIdle;
    }

    /** Returns the {@link ServerFingerprint}, after replacing a lost spare session. May be called from any thread. */
    List<?> fingerprint(Duration limit) {
        maintainSpareSession(Deadline.in(limit));
        return new ServerFingerprint(context).read(Deadline.in(limit));
    }

    /**
     * Limits {@code wal_sender_timeout} for the whole server, or ends that limit. The change takes effect with the next
     * {@link #reconcile}.
     *
     * @param isNeeded true if another node has an earlier agent, whose standby does not set the timeout itself
     */
    public void limitAllWalSenders(boolean isNeeded) throws IOException {
        if (new ReplicationTimeouts(context).setServerWideLimit(isNeeded)) {
            isReloadDue = true;
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .log(
                            isNeeded
                                    ? "wal_sender_timeout is 5s for all replication clients until all agents have been upgraded"
                                    : "all agents have been upgraded; wal_sender_timeout has its configured value again");
        }
    }

    /**
     * Adapts the {@link SlotWalLimit} to the disk space. The change takes effect with the next {@link #reconcile}, which
     * a failure here, such as a full disk, must not prevent.
     *
     * @param others the limit that each other data node has reported, in gigabytes
     */
    public void limitSlotWal(List<Optional<Integer>> others) {
        try {
            isReloadDue |= slotWalLimit.reconcile(others);
            context.problems().report(SlotWalLimit.PARAMETER, List.of());
        } catch (IOException e) {
            context.problems()
                    .report(
                            SlotWalLimit.PARAMETER,
                            ProblemCode.CONFIGURATION_SUSPECT,
                            List.of("could not change the default of " + SlotWalLimit.PARAMETER + ": " + e));
        }
    }

    /**
     * Returns {@code max_connections} as the configuration files have it. It needs no session, and may be called from any thread.
     *
     * @throws IOException if PostgreSQL cannot read its configuration
     */
    public int maxConnections() throws IOException, InterruptedException {
        try {
            return Integer.parseInt(
                    context.programs().configured("max_connections", Deadline.in(Duration.ofSeconds(10))));
        } catch (OperationFailed | NumberFormatException e) {
            throw new IOException("could not read max_connections: " + e.getMessage(), e);
        }
    }

    /** Returns the component for this server's WAL archive, to be used on its own thread. */
    public ServerArchive archive() {
        return archive;
    }

    /** Creates the checks of this node's own archiver. */
    public OwnArchiver ownArchiver() {
        return new OwnArchiver(context);
    }

    /**
     * Returns whether this node's server accepts TLS connections from the other nodes, or empty while that is unknown.
     * May be called from any thread.
     */
    public Optional<Boolean> acceptsTls() {
        return context.tlsAcceptance().isAccepted();
    }

    /** Hides the cluster's data from Debian's tools, whether or not the server runs. Returns messages about the changes. */
    List<String> unregisterFromDebian() {
        RepairResult result = new RepairResult(List.of(), List.of());
        try {
            if (context.fence().isRaised()) {
                result = new DebianRegistration(context.files().data(), DebianServer.defaultRoot())
                        .unregister(context.settings().userConfig());
            }
        } catch (IOException e) {
            result = new RepairResult(List.of(), List.of("could not unregister the server from Debian's tools: " + e));
        }
        context.problems().report("Debian", ProblemCode.DEBIAN_SERVER_REGISTERED, result.problems());
        return result.done().stream().map(this::log).toList();
    }

    private void checkPrograms() throws InterruptedException {
        ProgramCheck programs = new ProgramCheck(context);
        List<?> installed = new ServerFingerprint(context).programs();
        if (nextProgramCheck.hasPassed() || programs.hasFailed() || !installed.equals(checkedPrograms)) {
            checkedPrograms = installed;
            nextProgramCheck = Deadline.in(PROGRAM_CHECK_INTERVAL);
            var _ = programs.run();
        }
    }

    private void maintainSpareSession(Deadline deadline) {
        try {
            context.sessions().maintainSpareSession(deadline, ServerRepair::warmUp);
        } catch (SQLException e) {
            LOG.atDebug().setCause(e).log("could not renew the spare session; keeping the current one");
        }
    }

    private static void warmUp(ServerSession session) throws SQLException {
        for (int i = 0; i < PREPARE_THRESHOLD; i++) {
            var _ = SessionObservation.of(session);
        }
        session.rows("SELECT count(*) FROM pg_file_settings");
        HbaError.all(session);
        StandbySlots.warmUp(session);
    }

    private List<String> reconcile(ServerSession session, boolean isPromoted, Deadline deadline)
            throws IOException, InterruptedException {
        List<String> done = new ArrayList<>();
        try {
            boolean isInRecovery = session.isTrue("SELECT pg_is_in_recovery()");
            if (isPromoted && !isInRecovery) {
                new SubscriptionDurability(context).enforce(session);
            }
            context.problems()
                    .report(
                            ARCHIVER,
                            ProblemCode.ARCHIVER_MISSING,
                            isPromoted && !isInRecovery ? ownArchiver().absence(session) : List.of());
            new PendingRestarts(context.programs(), context.files()).report(session, context.problems(), deadline);
            new ManagedFiles(context).writePassFile();
            context.problems().report(LIBRARIES, ProblemCode.LIBRARY_MISSING, missingLibraries(session));
            context.problems()
                    .report(
                            PLUGINS,
                            ProblemCode.OUTPUT_PLUGIN_UNAVAILABLE,
                            new OutputPlugins(context, session).problems());
            configFileCheck.check(session);
            lateSync.check(session);
            done.addAll(settings.reset(session, isInRecovery));
            isReloadDue |= new Listeners(context).reconcile(deadline);
            if (isReloadDue) {
                session.execute("SELECT pg_reload_conf()");
                isReloadDue = false;
            }
            done.addAll(isPromoted && !isInRecovery ? reconcileRoles(session) : clearRoleProblems());
            lateSync.run(session, !isInRecovery);
            lateArchiving.poll(session).stream().map(this::log).forEach(done::add);
            tls.reconcile(session, deadline);
            ExternalPidFile.restore(session, context.files().data())
                    .map(this::log)
                    .ifPresent(done::add);
            context.problems().takeRepairs().stream().map(this::log).forEach(done::add);

            isIdle = done.isEmpty() && acceptsTls().isPresent();
            return done;
        } catch (SQLException | OperationFailed e) {
            throw new IOException(
                    "could not reconcile the roles and settings that the cluster relies on: " + e.getMessage(), e);
        }
    }

    private static List<String> missingLibraries(ServerSession session) throws SQLException {
        List<String> problems = new ArrayList<>(PreloadedLibraries.obstaclesToStart(session));
        problems.addAll(PreloadedLibraries.skippedAtStart(session));
        problems.addAll(PreloadedLibraries.obstaclesToSessions(session));
        return problems;
    }

    private List<String> reconcileRoles(ServerSession session) throws SQLException, OperationFailed {
        RepairResult kept = roles.reconcile(session);
        context.problems().report(ROLES, ProblemCode.ROLES_INVALID, kept.problems());
        context.problems().report(SESSIONS, ProblemCode.SESSION_SETTING_UNSAFE, warnings.check(session));
        context.problems()
                .report(
                        SUBSCRIPTIONS,
                        ProblemCode.SUBSCRIPTION_NOT_DURABLE,
                        new SubscriptionDurability(context).warnings(session));
        return kept.done().stream().map(this::logRepair).toList();
    }

    private List<String> clearRoleProblems() {
        context.problems().report(ROLES, List.of());
        context.problems().report(SESSIONS, List.of());
        context.problems().report(SUBSCRIPTIONS, List.of());
        return List.of();
    }

    private String logRepair(String repaired) {
        return log("repaired a role or privilege that the cluster needs: " + repaired);
    }

    private String log(String what) {
        LOG.atWarn().addKeyValue("node", context.settings().node()).log(what);
        return what;
    }
}

package io.quorate.agent.feature.settings;

import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.feature.backup.ServerBackups;
import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.config.AppliedSettings;
import io.quorate.agent.postgres.config.ClientRules;
import io.quorate.agent.postgres.config.ClusterAuthRules;
import io.quorate.agent.postgres.config.Listeners;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServedTls;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsInstallation;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.config.SettingsText;
import io.quorate.agent.postgres.config.SettingsValidation;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.agent.postgres.fetch.RestoreCommand;
import io.quorate.agent.postgres.lifecycle.PausedRecovery;
import io.quorate.agent.postgres.monitor.LossProbe;
import io.quorate.agent.postgres.monitor.PendingRestarts;
import io.quorate.agent.postgres.repair.OutputPlugins;
import io.quorate.agent.postgres.repair.PreloadedLibraries;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.ConsumerSlots;
import io.quorate.common.ProblemCode;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Applies the cluster-wide settings to this node's server, concurrently with all operations, by writing files that
 * every start reads and reloading. Settings that the server rejects, or that prevent all logins, are rolled back and
 * reported.
 */
public final class NodeSettings {
    private static final Duration POLL = Duration.ofMillis(20);
    private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(1);
    /** The number of login attempts. A server under load may be slow once without its settings being at fault. */
    private static final int LOGIN_ATTEMPTS = 3;

    private static final String TOPIC = "settings";

    private final ServerContext context;
    private final BooleanSupplier isDataForeign;
    private final ConsumerSlots slots;
    private final SettingsInstallation files;
    private final ClientRules rules;
    private final PausedRecovery recovery;
    private boolean isIncomplete;

    /**
     * Creates the component for this node's server.
     *
     * @param isDataForeign returns true if the data directory holds data that does not belong to the cluster and must
     *     not be changed
     */
    public NodeSettings(ServerContext context, BooleanSupplier isDataForeign) {
        this.context = context;
        this.recovery = new PausedRecovery(context);
        this.isDataForeign = isDataForeign;
        this.slots = new ConsumerSlots(context);
        this.files = new SettingsInstallation(context, isDataForeign);
        this.rules = new ClientRules(context.settings(), context.files(), context.userFiles());
    }

    /**
     * Returns a message for each cluster-wide setting that Quorate rejects even if PostgreSQL would accept it. This
     * method has no side effects.
     *
     * @param standbys the number of other nodes that stream from a primary
     */
    public static List<String> refusals(PostgresSettings settings, int standbys) {
        List<String> refusals = new ArrayList<>(SettingsRules.refusals(settings, standbys));
        refusals.addAll(BackupPlan.errors(settings.parameters()));
        refusals.addAll(DumpPlan.errors(settings.parameters()));
        RestoreCommand.error(settings.parameters()).ifPresent(refusals::add);
        return refusals;
    }

    /** Reconciles the replication slots that survive a failover. See {@link ConsumerSlots#reconcile}. */
    public List<String> reconcileSlots(
            SettingsVersion version, Optional<Upstream> primary, List<Optional<SlotReport>> others, Duration limit)
            throws IOException {
        return slots.reconcile(version, primary, others, limit);
    }

    /** Returns what a change of the primary would lose. May be called from any thread. */
    public SwitchoverLosses switchoverLosses(ClusterView view) {
        return new LossProbe(context).find(view);
    }

    /** Returns the names of the primary's protected slots. May be called from any thread. */
    public List<String> protectedSlots(Duration limit) throws IOException {
        try {
            return ConsumerSlots.protectedNames(context, Deadline.in(limit));
        } catch (SQLException e) {
            throw new IOException("could not list the replication slots: " + e.getMessage(), e);
        }
    }

    /**
     * Returns the parameters for which a standby's replay is paused, because the primary has higher values. See
     * {@link PausedRecovery#lacking}.
     */
    public Map<String, String> lackingForReplay(Duration limit) throws IOException, InterruptedException {
        return recovery.lacking(limit);
    }

    /**
     * Shuts down a standby whose replay is paused, so that it is restarted with sufficient values. See
     * {@link PausedRecovery#shutDownServer}.
     */
    public void shutDownPausedStandby(Map<String, String> lacking, Duration limit) {
        recovery.shutDownServer(lacking, limit);
    }

    boolean needsRetry() {
        return isIncomplete
                || recovery.isUnknown()
                || !context.problems().reported(TOPIC).isEmpty();
    }

    /** Returns the settings version in this node's files, or 0 if none has been installed. */
    public long version() throws IOException {
        return files.version();
    }

    /** Returns true if the session has the settings that are in this node's files. */
    private boolean isInEffect(ServerSession session) throws IOException, SQLException {
        String digest = session.rows("SELECT current_setting('" + SettingsText.DIGEST + "', true)")
                .get(0)
                .get(0)
                .orElse("");
        return AppliedSettings.inForce(session) == version()
                && digest.equals(SettingsText.digestIn(context.shared().current()));
    }

    /**
     * Returns a message for each problem with the settings, or an empty list if this node's server would accept them.
     * This method blocks and changes nothing. A running server is needed only for new pg_hba.conf rules, so that
     * parameters that keep a server down can still be corrected.
     *
     * @throws IOException if the settings cannot be validated; the message is meant for the operator
     */
    public List<String> problems(PostgresSettings settings, Duration limit) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(limit);
        try {
            List<String> problems = new ArrayList<>(new SettingsValidation(context).problems(settings, deadline));
            if (problems.isEmpty() && lacksLogicalWal(settings, deadline)) {
                problems.add(
                        "wal_level=logical is not in effect yet; restart the cluster before adding a logical replication slot");
            }
            problems.addAll(rules.dormantTrustRules(settings));
            problems.addAll(problemsFromServer(settings, deadline));
            problems.addAll(new ServerBackups(context).dumpObstacles(settings, deadline));
            return problems;
        } catch (OperationFailed | SQLException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Returns true if the settings name another backup repository or stanza than the recorded ones. */
    boolean movesBackups(PostgresSettings settings) {
        return BackupPlan.atNewLocation(context.shared().recorded().settings().parameters(), settings.parameters())
                .isPresent();
    }

    /** Returns the problems with the backup repository of the settings. This blocks for as long as the repository needs. */
    List<String> repositoryProblems(PostgresSettings settings) throws InterruptedException {
        try {
            return new ServerBackups(context)
                    .obstacles(settings, Deadline.afterIdleProgram(RepositoryTimeout.of(settings.parameters())));
        } catch (IOException | OperationFailed e) {
            return List.of("could not test the backup repository: " + FailureText.of(e));
        }
    }

    private List<String> problemsFromServer(PostgresSettings settings, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        ClusterAuthRules lines = new ClusterAuthRules(context);
        boolean haveLinesChanged = !lines.areInstalled(settings);
        List<String> problems = new ArrayList<>();
        try (ServerSession session = context.sessions().open(deadline)) {
            if (haveLinesChanged) {
                problems.addAll(lines.problems(session, settings));
            }
            PostgresSettings recorded = context.shared().recorded().settings();
            problems.addAll(PreloadedLibraries.problems(session, settings.parameters(), recorded.parameters()));
            problems.addAll(new OutputPlugins(context, session).refusals(settings));
        } catch (SQLException e) {
            if (haveLinesChanged) {
                throw e;
            }
        }
        return problems;
    }

    /**
     * Returns true if the first logical slot is being added while wal_level is not yet logical. A node that was offline
     * when the other nodes got their slots accepts what is recorded.
     */
    private boolean lacksLogicalWal(PostgresSettings settings, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return settings.hasLogicalSlots()
                && !context.shared().recorded().settings().hasLogicalSlots()
                && Files.exists(context.files().control())
                && !context.programs()
                        .controlData(context.files().data(), deadline)
                        .walLevel()
                        .equals(SettingsRules.LOGICAL);
    }

    /**
     * Puts this settings version into effect, as far as possible without a restart. If the server is down, only the
     * files are written. This method blocks, but is cheap when nothing has changed.
     *
     * @throws IOException if that is not possible now; the caller should retry
     */
    public void apply(SettingsVersion version, Duration limit) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(limit);
        List<String> problems = new ArrayList<>();
        try {
            String before = files.install(version, deadline);
            try (ServerSession session = context.sessions().open(deadline)) {
                putIntoEffect(session, version, before, problems, deadline);
                isIncomplete = false;
            } catch (SQLException isDown) {
                // A stopped server reads the files at its next start, but a slow one needs another attempt.
                isIncomplete = true;
            }
        } catch (OperationFailed e) {
            throw new IOException(e.getMessage(), e);
        }
        context.shared()
                .refusal(SettingsText.of(version))
                .ifPresent(reason -> problems.add(
                        "version " + version.number() + " of the cluster-wide settings is not in effect on this node: "
                                + reason + "; correct it with 'clusterctl settings'"));
        context.userFiles().missingRulesProblem(version.settings()).ifPresent(problems::add);
        context.problems().report(TOPIC, ProblemCode.SETTINGS_NOT_APPLIED, problems);
        context.problems().note(TOPIC, ProblemCode.SETTING_IGNORED, rules.rulesWithoutSocket(version.settings()));
    }

    /**
     * Remembers the version that the cluster has recorded, so that a server start before {@link #apply} uses it. Never
     * blocks.
     */
    public void recorded(SettingsVersion version) {
        context.shared().recorded(version);
    }

    private void putIntoEffect(
            ServerSession session, SettingsVersion version, String before, List<String> problems, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        boolean haveLinesChanged = new ClusterAuthRules(context).install(session, version.settings(), problems);
        boolean haveListenersChanged = new Listeners(context).reconcile(deadline);
        // From PostgreSQL 16 on, the archiver fails if it has both a command and a library.
        boolean isWithdrawn = new ManagedFiles(context).withdrawArchivePlaceholder();
        if (haveLinesChanged || haveListenersChanged || isWithdrawn || !isInEffect(session)) {
            reload(session, deadline);
            rollBackIfLoginsFail(session, before, deadline);
            new ServedTls(context).recordIfDisabled(session);
        }
        // The data directory may have been moved or replaced while the server was running.
        if (!isDataForeign.getAsBoolean()
                && DataDirectoryProbe.majorVersion(context.files().data()).isPresent()) {
            var _ = context.writer()
                    .writeChanged(context.files().settingsCopy(), SettingsCopy.text(version.settings()));
        }
        new PendingRestarts(context.programs(), context.files()).report(session, context.problems(), deadline);
    }

    private void reload(ServerSession session, Deadline deadline)
            throws IOException, SQLException, InterruptedException {
        session.execute("SELECT pg_reload_conf()");
        while (!isInEffect(session) && !deadline.hasPassed()) {
            Thread.sleep(POLL.toMillis());
        }
    }

    /**
     * Rolls back settings that prevent all logins, such as a missing session library. The agent's own sessions do not
     * load such a library, but all others would fail.
     */
    private void rollBackIfLoginsFail(ServerSession session, String before, Deadline deadline)
            throws IOException, SQLException, InterruptedException {
        Optional<String> loginFailure = loginFailure();
        String tried = context.shared().current();
        if (loginFailure.isEmpty() || tried.equals(before)) {
            return;
        }
        context.shared().put(before);
        reload(session, deadline);
        if (loginFailure().isEmpty()) {
            context.shared().refuse(tried, "could not open a session: " + loginFailure.get());
        } else {
            context.shared().put(tried);
        }
    }

    /** Returns the error that prevents new sessions, or empty if a login succeeds. */
    private Optional<String> loginFailure() {
        Optional<String> loginFailure = tryLogin();
        for (int i = 1; i < LOGIN_ATTEMPTS && loginFailure.isPresent(); i++) {
            loginFailure = tryLogin();
        }
        return loginFailure;
    }

    private Optional<String> tryLogin() {
        try (ServerSession fresh = context.sessions().openAsClient(Deadline.in(LOGIN_TIMEOUT))) {
            fresh.execute("SELECT 1");
            return Optional.empty();
        } catch (SQLException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}

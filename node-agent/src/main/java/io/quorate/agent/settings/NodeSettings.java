package io.quorate.agent.settings;

import io.quorate.agent.backup.ServerBackups;
import io.quorate.agent.backup.model.BackupPlan;
import io.quorate.agent.backup.model.DumpPlan;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.AppliedSettings;
import io.quorate.agent.postgres.config.ServedTls;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsInstallation;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.config.SettingsText;
import io.quorate.agent.postgres.config.SettingsTrial;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.agent.postgres.lifecycle.LogicalSlotsPresent;
import io.quorate.agent.postgres.lifecycle.StarvedReplay;
import io.quorate.agent.postgres.monitor.PendingRestarts;
import io.quorate.agent.postgres.repair.PreloadedLibraries;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.PermanentSlots;
import io.quorate.common.ProblemCode;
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
    private static final Duration ENTRANCE = Duration.ofSeconds(1);
    /** The number of login attempts. A server under load may be slow once without its settings being at fault. */
    private static final int ENTRANCES = 3;

    private static final String TOPIC = "settings";

    private final ServerContext on;
    private final BooleanSupplier areDataOthers;
    private final PermanentSlots slots;
    private final SettingsInstallation files;

    /**
     * Creates the component for this node's server.
     *
     * @param areDataOthers returns true if the data directory holds data that does not belong to the cluster and must
     *     not be changed
     */
    public NodeSettings(ServerContext on, BooleanSupplier areDataOthers) {
        this.on = on;
        this.areDataOthers = areDataOthers;
        this.slots = new PermanentSlots(on);
        this.files = new SettingsInstallation(on, areDataOthers);
    }

    /**
     * Returns a message for each cluster-wide setting that Quorate rejects even if PostgreSQL would accept it. This
     * method has no side effects.
     *
     * @param standbys the number of other nodes that stream from a primary
     */
    public static List<String> refusals(PostgresSettings settings, int standbys) {
        List<String> refusals = new ArrayList<>(SettingsRules.refusals(settings, standbys));
        refusals.addAll(BackupPlan.mistakes(settings.parameters()));
        refusals.addAll(DumpPlan.mistakes(settings.parameters()));
        return refusals;
    }

    /** Reconciles the replication slots that survive a failover. See {@link PermanentSlots#keep}. */
    public List<String> keepSlots(SettingsVersion version, Optional<Upstream> primary, Duration limit)
            throws IOException {
        return slots.keep(version, primary, limit);
    }

    /**
     * Returns the parameters for which a standby's replay is paused, because the primary has higher values. See
     * {@link StarvedReplay#lacking}.
     */
    public Map<String, String> lackingForReplay(Duration limit) throws IOException, InterruptedException {
        return new StarvedReplay(on).lacking(limit);
    }

    /**
     * Shuts down a standby whose replay is paused, so that it is restarted with sufficient values. See
     * {@link StarvedReplay#end}.
     */
    public void endStarvedReplay(Map<String, String> lacking, Duration limit) {
        new StarvedReplay(on).end(lacking, limit);
    }

    /** Returns the settings version in this node's files, or 0 if none has been installed. */
    public long version() throws IOException {
        return files.version();
    }

    /** Returns true if the session has the settings that are in this node's files. */
    private boolean isInForce(ServerSession session) throws IOException, SQLException {
        String digest = session.rows("SELECT current_setting('" + SettingsText.DIGEST + "', true)")
                .get(0)
                .get(0)
                .orElse("");
        return AppliedSettings.inForce(session) == version()
                && digest.equals(SettingsText.digestIn(on.shared().current()));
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
            List<String> problems = new ArrayList<>(new SettingsTrial(on).problems(settings, deadline));
            if (problems.isEmpty() && lacksLogicalWal(settings, deadline)) {
                problems.add("wal_level=logical is not in effect yet; restart the cluster before adding a logical replication slot");
            }
            problems.addAll(toldByServer(settings, deadline));
            problems.addAll(new ServerBackups(on).obstacles(settings, deadline));
            return problems;
        } catch (OperationFailed | SQLException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private List<String> toldByServer(PostgresSettings settings, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        SharedLines lines = new SharedLines(on);
        boolean haveLinesChanged = !lines.areInstalled(settings);
        List<String> problems = new ArrayList<>();
        try (ServerSession session = on.sessions().open(deadline)) {
            if (haveLinesChanged) {
                problems.addAll(lines.problems(session, settings));
            }
            PostgresSettings recorded = on.shared().recorded().settings();
            problems.addAll(PreloadedLibraries.problems(session, settings.parameters(), recorded.parameters()));
            problems.addAll(LogicalSlotsPresent.problems(
                    session, on.programs().controlData(on.files().data(), deadline), settings, recorded));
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
                && !on.shared().recorded().settings().hasLogicalSlots()
                && Files.exists(on.files().control())
                && !on.programs()
                        .controlData(on.files().data(), deadline)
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
            try (ServerSession session = on.sessions().open(deadline)) {
                bringInForce(session, version, before, problems, deadline);
            } catch (SQLException isDown) {
                // The server reads the files at its next start.
            }
        } catch (OperationFailed e) {
            throw new IOException(e.getMessage(), e);
        }
        on.shared()
                .refusal(SettingsText.of(version))
                .ifPresent(reason -> problems.add("version " + version.number() + " of the cluster-wide settings is not in effect on this node: " + reason + "; correct it with 'clusterctl settings'"));
        on.userFiles().missingLines(version.settings()).ifPresent(problems::add);
        on.problems().report(TOPIC, ProblemCode.SETTINGS_NOT_APPLIED, problems);
    }

    /**
     * Remembers the version that the cluster has recorded, so that a server start before {@link #apply} uses it. Never
     * blocks.
     */
    public void recorded(SettingsVersion version) {
        on.shared().recorded(version);
    }

    private void bringInForce(
            ServerSession session, SettingsVersion version, String before, List<String> problems, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        boolean haveLinesChanged = new SharedLines(on).install(session, version.settings(), problems);
        if (haveLinesChanged || !isInForce(session)) {
            reload(session, deadline);
            takeBackWhatLetsNobodyIn(session, before, deadline);
            new ServedTls(on).noticeOff(session);
        }
        // The data directory may have been moved or replaced while the server was running.
        if (!areDataOthers.getAsBoolean()
                && DataDirectoryLook.majorVersion(on.files().data()).isPresent()) {
            boolean unused = on.writer().writeChanged(on.files().settingsCopy(), SettingsCopy.text(version.settings()));
        }
        new PendingRestarts(on.programs(), on.files()).tell(session, on.problems(), deadline);
    }

    private void reload(ServerSession session, Deadline deadline)
            throws IOException, SQLException, InterruptedException {
        session.execute("SELECT pg_reload_conf()");
        while (!isInForce(session) && !deadline.hasPassed()) {
            Thread.sleep(POLL.toMillis());
        }
    }

    /**
     * Rolls back settings that prevent all logins, such as a missing session library. The agent's own sessions do not
     * load such a library, but all others would fail.
     */
    private void takeBackWhatLetsNobodyIn(ServerSession session, String before, Deadline deadline)
            throws IOException, SQLException, InterruptedException {
        Optional<String> obstacle = obstacle();
        String tried = on.shared().current();
        if (obstacle.isEmpty() || tried.equals(before)) {
            return;
        }
        on.shared().put(before);
        reload(session, deadline);
        if (obstacle().isEmpty()) {
            on.shared().refuse(tried, "could not open a session: " + obstacle.get());
        } else {
            on.shared().put(tried);
        }
    }

    /** Returns the error that prevents new sessions, or empty if a login succeeds. */
    private Optional<String> obstacle() {
        Optional<String> obstacle = enter();
        for (int i = 1; i < ENTRANCES && obstacle.isPresent(); i++) {
            obstacle = enter();
        }
        return obstacle;
    }

    private Optional<String> enter() {
        try (ServerSession fresh = on.sessions().openAsClient(Deadline.in(ENTRANCE))) {
            fresh.execute("SELECT 1");
            return Optional.empty();
        } catch (SQLException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}

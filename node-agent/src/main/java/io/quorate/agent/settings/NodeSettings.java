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
 * Brings the settings that are the same on all nodes to this node's server, beside all operations: by files that every start reads, and a
 * reload. What the server does not take, or lets nobody in with, is taken back, and told.
 */
public final class NodeSettings {
    private static final Duration POLL = Duration.ofMillis(20);
    private static final Duration ENTRANCE = Duration.ofSeconds(1);
    /** A server under load may be slow once, and its settings are not to blame. */
    private static final int ENTRANCES = 3;

    private static final String TOPIC = "settings";

    private final ServerContext on;
    private final BooleanSupplier areDataOthers;
    private final PermanentSlots slots;
    private final SettingsInstallation files;

    /** @param areDataOthers what stands in the place of this node's data is not the cluster's, and not to be changed */
    public NodeSettings(ServerContext on, BooleanSupplier areDataOthers) {
        this.on = on;
        this.areDataOthers = areDataOthers;
        this.slots = new PermanentSlots(on);
        this.files = new SettingsInstallation(on, areDataOthers);
    }

    /**
     * What nobody may set for all nodes, whatever PostgreSQL says of it: sentences with the reason. Pure.
     *
     * @param standbys how many other nodes stream from a primary
     */
    public static List<String> refusals(PostgresSettings settings, int standbys) {
        List<String> refusals = new ArrayList<>(SettingsRules.refusals(settings, standbys));
        refusals.addAll(BackupPlan.mistakes(settings.parameters()));
        refusals.addAll(DumpPlan.mistakes(settings.parameters()));
        return refusals;
    }

    /** Looks after the slots that every next primary has, too: {@link PermanentSlots#keep}. */
    public List<String> keepSlots(SettingsVersion version, Optional<Upstream> primary, Duration limit)
            throws IOException {
        return slots.keep(version, primary, limit);
    }

    /** What a standby's replay waits for, because its primary has been given more: {@link StarvedReplay#lacking}. */
    public Map<String, String> lackingForReplay(Duration limit) throws IOException, InterruptedException {
        return new StarvedReplay(on).lacking(limit);
    }

    /** Has such a server end, so that it is started with enough: {@link StarvedReplay#end}. */
    public void endStarvedReplay(Map<String, String> lacking, Duration limit) {
        new StarvedReplay(on).end(lacking, limit);
    }

    /** The version that this node's files have; 0 before the first. */
    public long version() throws IOException {
        return files.version();
    }

    /** Whether a session that begins now has what stands in this node's files. */
    private boolean isInForce(ServerSession session) throws IOException, SQLException {
        String digest = session.rows("SELECT current_setting('" + SettingsText.DIGEST + "', true)")
                .get(0)
                .get(0)
                .orElse("");
        return AppliedSettings.inForce(session) == version()
                && digest.equals(SettingsText.digestIn(on.shared().current()));
    }

    /**
     * What speaks against settings, as sentences; none when this node's server would take them. Changes nothing. Blocks. Only new lines for
     * clients need a server that runs: one that parameters keep down is helped by others.
     *
     * @throws IOException when it cannot be found out; the message is for people
     */
    public List<String> problems(PostgresSettings settings, Duration limit) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(limit);
        try {
            List<String> problems = new ArrayList<>(new SettingsTrial(on).problems(settings, deadline));
            if (problems.isEmpty() && lacksLogicalWal(settings, deadline)) {
                problems.add("wal_level=logical is not in force yet: restart before you add a logical slot");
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

    /** For the first logical slot. A node that was away while the others got theirs takes what is recorded. */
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
     * Brings this version into force, as far as it can be without a restart. Of a server that is down only the files are written. Cheap
     * when nothing has changed. Blocks.
     *
     * @throws IOException when that is not possible now; to be tried again
     */
    public void apply(SettingsVersion version, Duration limit) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(limit);
        List<String> problems = new ArrayList<>();
        try {
            String before = files.install(version, deadline);
            try (ServerSession session = on.sessions().open(deadline)) {
                bringInForce(session, version, before, problems, deadline);
            } catch (SQLException isDown) {
                // Its next start reads the files.
            }
        } catch (OperationFailed e) {
            throw new IOException(e.getMessage(), e);
        }
        on.shared()
                .refusal(SettingsText.of(version))
                .ifPresent(reason -> problems.add("version " + version.number()
                        + " of the cluster's settings is not in force here: " + reason
                        + "; correct it with 'clusterctl settings'"));
        on.userFiles().missingLines(version.settings()).ifPresent(problems::add);
        on.problems().report(TOPIC, ProblemCode.SETTINGS_NOT_APPLIED, problems);
    }

    /** The cluster has recorded this version: a start that comes before {@link #apply} is to have it. Never blocks. */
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
        // Somebody may have moved the directory away under the server, or put another one there.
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

    /** Such as a library for every session that is not there. The agent gets in without it, and nobody else would. */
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
            on.shared().refuse(tried, "no session could begin: " + obstacle.get());
        } else {
            on.shared().put(tried);
        }
    }

    /** What keeps a new session out; empty when one gets in. */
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

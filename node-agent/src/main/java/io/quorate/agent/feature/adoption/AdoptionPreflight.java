package io.quorate.agent.feature.adoption;

import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.ServerExitCheck;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.FormerServerLog;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.format.StoredCatalog;
import io.quorate.agent.postgres.rejoin.DataDirectorySwap;
import io.quorate.agent.postgres.session.ExternalSocket;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Examines an existing data directory before Quorate adopts it. Nothing is changed, and a server may be running. The
 * methods block until their deadline at most, and may be called from any thread.
 */
public final class AdoptionPreflight {
    private static final int FIRST_WITH_PERSISTENT_STATISTICS = 15;

    private final ServerContext context;
    private final SlotChoices slots;

    public AdoptionPreflight(
            ServerConfig settings, ServerAccount account, ServerProcesses processes, SlotChoices slots) {
        this.context = ServerContext.of(settings, account, processes);
        this.slots = slots;
    }

    /**
     * Runs only the checks that can refuse the adoption, which do not connect to the server. A check that cannot be
     * completed is reported as a refusal.
     */
    public AdoptionReport checkObstacles(Duration deadline) {
        return check(new AdoptionReport.Draft(false), false, Deadline.in(deadline));
    }

    /**
     * Runs all checks.
     *
     * @param isComplete true if long lists of names must not be shortened
     */
    public AdoptionReport check(boolean isComplete, Duration deadline) {
        return check(new AdoptionReport.Draft(isComplete), true, Deadline.in(deadline));
    }

    /**
     * Returns the slot choices, extended by what the running server shows about the consumers of its slots. The old
     * standbys have to stop before the adoption, and their slots cannot be recognized after that.
     *
     * @throws IOException if the slots cannot be read, or if a running server does not accept the agent's login
     */
    public SlotChoices choicesForCurrentConsumers(Duration deadline) throws IOException {
        List<SlotPlan.Entry> plan = slotPlan();
        return plan.isEmpty() || context.processes().all().isEmpty()
                ? slots
                : new SlotPreflight(
                                slots,
                                plan,
                                runningCatalog(Deadline.in(deadline)).slotConsumers())
                        .correctedChoices();
    }

    private AdoptionReport check(AdoptionReport.Draft draft, boolean withConsequences, Deadline limit) {
        try {
            if (isComplete(draft) && isSupported(draft)) {
                boolean isRunning = checkServer(draft, limit);
                checkOwner(draft, limit);
                checkRecovery(draft);
                ControlData control =
                        context.programs().controlData(context.files().data(), limit);
                if (!isRunning) {
                    checkShutdown(draft, control);
                }
                if (control.walLevel().equals("minimal")) {
                    // The first start is a recovery behind the standing fence, which PostgreSQL would refuse.
                    draft.refuse(
                            "the server last ran with wal_level 'minimal'; set it to 'replica' and restart the server");
                }
                AdoptedSettings adopted = new ConfigurationPreflight(context).check(draft, limit);
                if (withConsequences) {
                    checkConsequences(draft, control, adopted, isRunning, limit);
                }
            }
        } catch (IOException | OperationFailed e) {
            draft.refuse("could not examine the data directory: " + FailureText.of(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            draft.refuse("the examination was interrupted");
        }
        return draft.report();
    }

    /** Runs the checks that never refuse the adoption. */
    private void checkConsequences(
            AdoptionReport.Draft draft, ControlData control, AdoptedSettings adopted, boolean isRunning, Deadline limit)
            throws IOException, InterruptedException {
        Path data = context.files().data();
        int major = DataDirectoryProbe.majorVersion(data).orElseThrow();
        List<SlotPlan.Entry> plan = slotPlan();
        try {
            boolean keepsSlots = !plan.stream().allMatch(SlotPlan.Entry::isDropped);
            new ParameterChanges(context, limit)
                    .check(draft, major, adopted.settings().parameters(), keepsSlots);
        } catch (OperationFailed e) {
            draft.warn("could not determine which parameters change: " + e.getMessage());
        }
        FormerServerLog.adoptionWarnings(
                        context.files(),
                        context.settings().log(),
                        adopted.settings().parameters())
                .forEach(draft::warn);
        Optional<RunningCatalog> running = Optional.empty();
        List<RunningCatalog.SlotConsumer> consumers = List.of();
        if (isRunning) {
            try {
                RunningCatalog catalog = runningCatalog(limit);
                consumers = catalog.slotConsumers();
                reportPending(draft, catalog.parametersPendingRestart());
                running = Optional.of(catalog);
            } catch (IOException e) {
                draft.warn("could not query the running server as role "
                        + context.settings().superuser() + " ("
                        + FailureText.of(e) + "), so this report may lack roles and unlogged tables that have changed"
                        + " since the last checkpoint. Run CHECKPOINT before this command");
            }
        }
        new SlotPreflight(slots, plan, consumers).check(draft);
        new CatalogPreflight(context.settings(), new StoredCatalog(data, major, control)).check(draft, running, limit);
        checkControlData(draft, control);
        checkPaths(draft);
        if (major < FIRST_WITH_PERSISTENT_STATISTICS) {
            draft.change("the cumulative statistics (pg_stat_*) are reset; run ANALYZE afterwards");
        }
    }

    private static void reportPending(AdoptionReport.Draft draft, List<String> parameters) {
        if (!parameters.isEmpty()) {
            draft.warn("the configuration files have values that the server is not using yet, and that take effect"
                    + " at the adoption: " + String.join(", ", parameters));
        }
    }

    private List<SlotPlan.Entry> slotPlan() throws IOException {
        PostgresSettings earlier =
                SettingsCopy.read(context.files().settingsCopy()).orElse(PostgresSettings.NONE);
        return SlotPlan.of(context.files(), slots, earlier.slots());
    }

    private RunningCatalog runningCatalog(Deadline limit) {
        return new RunningCatalog(
                new ExternalSocket(context.files().data(), context.settings().superuser()), limit);
    }

    private boolean isComplete(AdoptionReport.Draft draft) throws IOException {
        Path data = context.files().data();
        if (context.rejoin().isUnderWay()) {
            draft.refuse("an operation on " + data + " has not finished: "
                    + context.rejoin().operation().orElse("?"));
            return false;
        }
        if (DataDirectoryProbe.majorVersion(data).isEmpty()
                || Files.notExists(context.files().control())) {
            draft.refuse(data + " is not a PostgreSQL data directory (PG_VERSION or global/pg_control is missing)");
            return false;
        }
        return true;
    }

    /** Refuses an unknown major version, whose catalogs and replication slots could be misread. */
    private boolean isSupported(AdoptionReport.Draft draft) {
        Optional<String> refusal = DataDirectoryProbe.majorVersion(
                        context.files().data())
                .flatMap(major -> MajorVersions.refusal(major.toString()));
        refusal.ifPresent(draft::refuse);
        return refusal.isEmpty();
    }

    /** Checks the version and that no server is running. Returns true if a server is running in the data directory. */
    private boolean checkServer(AdoptionReport.Draft draft, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<Long> running = new ServerExitCheck(context).running(deadline);
        if (!running.isEmpty()) {
            draft.refuseRunningServer(
                    "a server is running in " + context.files().data()
                            + ". This is expected: leave it running while you prepare the other nodes, and until"
                            + " 'clusterctl wait --for ready-to-adopt' succeeds (or follow install/migrating.md if an HA tool manages it)");
        }
        String version = context.programs().version(deadline);
        Optional<Integer> major =
                DataDirectoryProbe.majorVersion(context.files().data());
        // A prerelease version has no dot, as in 19beta1.
        if (!version.matches(major.orElseThrow() + "\\D.*")) {
            draft.refuse("the data directory is for PostgreSQL " + major.get() + ", but the programs in "
                    + context.settings().binaries() + " are version " + version);
        }
        return !running.isEmpty();
    }

    private void checkOwner(AdoptionReport.Draft draft, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String owner = String.valueOf(Files.getAttribute(context.files().data(), "unix:uid"));
        String user = context.programs().osUserId(deadline);
        if (!owner.equals(user)) {
            draft.refuse("the data directory is owned by UID " + owner + ", but PostgreSQL will run as UID " + user
                    + "; both must be the same");
        }
    }

    private void checkRecovery(AdoptionReport.Draft draft) {
        for (String name : List.of("standby.signal", "recovery.signal")) {
            if (Files.isRegularFile(context.files().data().resolve(name), LinkOption.NOFOLLOW_LINKS)) {
                draft.refuse(
                        "file " + name + " indicates a standby or an unfinished recovery; adopt the primary instead");
            }
        }
        if (Files.exists(context.files().data().resolve("backup_label"))) {
            draft.refuse(
                    "file backup_label indicates a restored backup that has never been started; start the server once"
                            + " and stop it");
        }
        if (context.fence().isRaised()) {
            draft.detail("the standing fence is already in place: Quorate has managed this data directory before");
        } else {
            draft.change("the standing fence is added to the data directory: a manually started server is read-only"
                    + " until the directory is detached from Quorate");
        }
    }

    private static void checkShutdown(AdoptionReport.Draft draft, ControlData control) {
        if (!control.isCleanlyShutDown()) {
            draft.refuse("the server was not shut down cleanly (its state is '" + control.state()
                    + "'); start it once and stop it with pg_ctl stop -m fast");
        }
    }

    private static void checkControlData(AdoptionReport.Draft draft, ControlData control) {
        draft.detail("the first start switches to a new timeline after timeline "
                + control.checkpoint().timeline());
        if (!control.hasChecksums()) {
            draft.detail(
                    "data checksums are disabled, so page corruption goes unnoticed (pg_checksums --enable enables them while"
                            + " the server is stopped)");
        }
    }

    private void checkPaths(AdoptionReport.Draft draft) throws IOException {
        if (!DataDirectoryProbe.isEmpty(context.files().data().resolve("pg_tblspc"))) {
            draft.warn(
                    "the server has tablespaces: a clone creates them at the same paths, which must be free on every node");
        }
        if (Files.isSymbolicLink(context.files().wal())) {
            draft.warn("pg_wal is a symbolic link: a clone keeps its WAL inside the data directory instead");
        }
        try {
            new DataDirectorySwap(context).requireRenamable();
        } catch (OperationFailed e) {
            draft.warn("this node's data directory cannot be replaced by a clone: " + e.getMessage());
        }
    }
}

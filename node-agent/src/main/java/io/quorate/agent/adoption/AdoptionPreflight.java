package io.quorate.agent.adoption;

import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.ServerAccount;
import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.ServerExitCheck;
import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rejoin.DataDirectorySwap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Examines an existing, stopped data directory before Quorate adopts it. Nothing is changed. */
public final class AdoptionPreflight {
    private final ServerContext context;

    public AdoptionPreflight(ServerConfig settings, ServerAccount account, ServerProcesses processes) {
        this.context = ServerContext.of(settings, account, processes);
    }

    /**
     * Runs all checks. A check that cannot be completed is reported as a refusal. Blocks until the deadline at most,
     * and may be called from any thread.
     */
    public AdoptionReport check(Duration deadline) {
        AdoptionReport.Draft draft = new AdoptionReport.Draft();
        try {
            if (isComplete(draft)) {
                Deadline limit = Deadline.in(deadline);
                boolean isRunning = checkServer(draft, limit);
                checkOwner(draft, limit);
                checkRecovery(draft);
                ControlData control =
                        context.programs().controlData(context.files().data(), limit);
                if (!isRunning) {
                    checkShutdown(draft, control);
                }
                checkControlData(draft, control);
                checkPaths(draft);
                new ConfigurationPreflight(context).check(draft, limit);
            }
        } catch (IOException | OperationFailed e) {
            draft.refuse("could not examine the data directory: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            draft.refuse("the examination was interrupted");
        }
        return draft.report();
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

    /** Checks the version and that no server is running. Returns true if a server is running in the data directory. */
    private boolean checkServer(AdoptionReport.Draft draft, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<Long> running = new ServerExitCheck(context).running(deadline);
        if (!running.isEmpty()) {
            draft.refuse("a server is running in " + context.files().data() + " (processes " + running
                    + "); stop it with pg_ctl stop -m fast, and disable the service that starts it");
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
            draft.warn("the standing fence is already in place: Quorate has managed this data directory before");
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
        draft.change("the first start switches to a new timeline after timeline "
                + control.checkpoint().timeline());
        if ("off".equals(control.fields().get("wal_log_hints setting"))) {
            draft.change("wal_log_hints is turned on, because pg_rewind needs it; somewhat more WAL is written");
        }
        if ("minimal".equals(control.fields().get("wal_level setting"))) {
            draft.change("wal_level is raised to replica, unless your configuration sets it to logical");
        }
        if (!control.hasChecksums()) {
            draft.warn(
                    "data checksums are disabled, so page corruption goes unnoticed (pg_checksums --enable enables them while"
                            + " the server is stopped)");
        }
        draft.warn("unlogged tables are emptied by every restart, because every start goes through recovery");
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

package io.quorate.agent.upgrade;

import io.quorate.agent.backup.engine.RestoredData;
import io.quorate.agent.backup.restore.RestoreRun;
import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.rejoin.DataDirectorySwap;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.upgrade.check.UserFileCopier;
import io.quorate.agent.upgrade.model.MajorUpgrade.NewSystem;
import io.quorate.agent.upgrade.model.UpgradeOrder;
import io.quorate.agent.upgrade.staging.ReplacementDirectories;
import io.quorate.agent.upgrade.staging.UpgradeServerConfig;
import io.quorate.agent.upgrade.standby.StandbyImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Creates the data for another major version next to the current data, using pg_upgrade. */
public final class UpgradeRun {
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final int MOST_JOBS = 8;
    private static final String EXTENSIONS = "update_extensions.sql";

    private final ServerContext context;
    private final UpgradeOrder order;
    private final ReplacementDirectories directories;
    private final ServerFiles old;
    private final Path fresh;

    public UpgradeRun(ServerContext context, UpgradeOrder order) {
        this.context = context;
        this.order = order;
        Staging staging = stagingOf(order);
        this.directories = new ReplacementDirectories(context, staging);
        this.old = new ServerFiles(
                staging.outgoing(context.files()), context.files().state());
        this.fresh = staging.incoming(context.files());
    }

    /**
     * Prepares the upgrade and runs {@code pg_upgrade --check} while the primary is running. Returns pg_upgrade's
     * errors, or an empty list if the upgrade can begin.
     */
    public List<String> prepare(Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        ReplacementDirectories.clear(context);
        if (order.backTo().isPresent()) {
            return List.of();
        }
        PostgresPrograms later = context.programs().forMajorVersion(order.majorVersion(), deadline);
        try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
            new EmptySystem(context, order.majorVersion()).create(session, deadline);
            new UpgradeServerConfig(context).write(session, order.majorVersion());
        }
        List<String> arguments = arguments(context.files().data(), deadline);
        arguments.add("--check");
        ProgramRun run = later.runIn(fresh, "pg_upgrade", arguments, deadline);
        if (!run.isSuccess()
                && !run.isTimedOut()
                && !context.sessions().loginRole().equals(context.settings().superuser())) {
            run = runWithReservedSuperuser(later, arguments, deadline);
        }
        return PgUpgradeErrors.of(run, fresh);
    }

    /**
     * Runs pg_upgrade while Quorate's rule for the superuser precedes the user's {@code local} rules, which may ask for a
     * password. pg_upgrade accepts no other role.
     */
    private ProgramRun runWithReservedSuperuser(PostgresPrograms later, List<String> arguments, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        try {
            try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
                context.live().reserveSuperuser(true);
                context.live().reload(session, deadline);
            }
            return later.runIn(fresh, "pg_upgrade", arguments, deadline);
        } finally {
            context.live().reserveSuperuser(false);
            context.programs().reload(Deadline.in(CONNECT));
        }
    }

    /** Removes everything that a dry run has created. */
    public void discard() throws IOException {
        directories.discardNew();
    }

    /**
     * Creates the new data. The primary's server must be down. Until this method returns, the old data is unchanged
     * except for its path.
     */
    public NewSystem createNewData(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        new DataDirectorySwap(context).requireRenamable();
        ControlData control = context.programs().controlData(context.files().data(), deadline);
        if (!control.isShutDownAsPrimary()) {
            throw new OperationNotStarted(
                    "PostgreSQL was not shut down cleanly (its state is '" + control.state() + "'); try again");
        }
        FileTime stoppedAt = Files.getLastModifiedTime(context.files().control());
        Optional<RestoredData.Recovered> restored = order.restore().isPresent()
                ? Optional.of(new RestoreRun(context, order.restore().get())
                        .recover(order.recoveryPlan().orElseThrow(), deadline))
                : Optional.empty();
        long after = order.backTo().isPresent()
                ? useRetained(order.backTo().get())
                : restored.isPresent() ? restored.get().system() : upgrade(deadline);
        new StandingFence(fresh).restore();
        int majorVersion = DataDirectoryProbe.majorVersion(fresh)
                .orElseThrow(() -> new OperationFailed("the new data in " + fresh + " has no PG_VERSION"));
        NewSystem made = new NewSystem(
                control.systemIdentifier(),
                after,
                majorVersion,
                extensions(),
                restored.map(RestoredData.Recovered::result),
                order.keepsStandbys() ? captureImage(control, stoppedAt, deadline) : List.of());
        directories.markComplete();
        return made;
    }

    /** Writes the standby image. Returns a warning if that fails, because the standbys can still be cloned. */
    private List<String> captureImage(ControlData before, FileTime stoppedAt, Deadline deadline)
            throws OperationFailed, InterruptedException {
        ControlData after = context.programs()
                .forMajorVersion(order.majorVersion(), deadline)
                .controlData(fresh, deadline);
        try {
            new StandbyImage(context).capture(before, stoppedAt, after);
            return List.of();
        } catch (IOException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException(e.toString());
            }
            return List.of("could not write the standby image, so all standbys are cloned: " + e);
        }
    }

    /**
     * Moves the script that updates extensions to the state directory, and returns its path. pg_upgrade writes its
     * scripts to its working directory; the one that would remove the old data is deleted.
     */
    private Optional<Path> extensions() throws IOException {
        context.writer().delete(fresh.resolve("delete_old_cluster.sh"));
        Path written = fresh.resolve(EXTENSIONS);
        if (Files.notExists(written)) {
            return Optional.empty();
        }
        Path kept = context.files().state().resolve(EXTENSIONS);
        context.writer().write(kept, Files.readAllBytes(written));
        context.writer().delete(written);
        return Optional.of(kept);
    }

    private long useRetained(long system) throws IOException, OperationFailed {
        Path kept = ReplacementDirectories.retained(context, system)
                .orElseThrow(
                        () -> new OperationNotStarted("the data of database system " + Long.toUnsignedString(system)
                                + " no longer exists next to " + context.files().data()));
        directories.begin(Optional.empty());
        directories.moveOld();
        context.writer().rename(kept, fresh);
        return system;
    }

    private long upgrade(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        PostgresPrograms later = context.programs().forMajorVersion(order.majorVersion(), deadline);
        List<String> arguments = arguments(old.data(), deadline);
        directories.begin(Optional.of(order.majorVersion()));
        directories.moveOld();
        // pg_upgrade needs a server that has left recovery. That server listens only on a private socket, and nothing
        // else starts a server at this path.
        StandingFence fence = new StandingFence(old.data());
        fence.removePermanently();
        try {
            ProgramRun run = later.runIn(fresh, "pg_upgrade", arguments, deadline);
            List<String> errors = PgUpgradeErrors.of(run, fresh);
            if (!errors.isEmpty()) {
                throw new OperationFailed(String.join("; ", errors));
            }
        } finally {
            try {
                List<Long> unused = context.programs().killLeftOver();
            } finally {
                fence.restore();
            }
        }
        new UserFileCopier(context.writer()).copy(old.data(), fresh);
        new UpgradeServerConfig(context).keepOriginLimit(fresh);
        return DataDirectoryProbe.systemIdentifier(
                        new ServerFiles(fresh, context.files().state()))
                .orElseThrow(() -> new OperationFailed("pg_upgrade did not create pg_control in " + fresh));
    }

    private List<String> arguments(Path from, Deadline deadline) throws OperationFailed, InterruptedException {
        List<String> arguments = new ArrayList<>(List.of(
                "--old-bindir=" + context.programs().directory(),
                "--new-bindir="
                        + context.programs()
                                .forMajorVersion(order.majorVersion(), deadline)
                                .directory(),
                "--old-datadir=" + from,
                "--new-datadir=" + fresh,
                "--username=" + context.settings().superuser(),
                "--socketdir=" + context.files().socketDirectory(),
                "--old-options=-c config_file='" + UpgradeServerConfig.oldServerConfig(context.files()) + "'",
                "--new-options=-c config_file='" + UpgradeServerConfig.newServerConfig(context.files()) + "'",
                "--jobs=" + Math.min(MOST_JOBS, Runtime.getRuntime().availableProcessors())));
        if (order.isLinked()) {
            arguments.add("--link");
        }
        return arguments;
    }

    /** Returns the staging directories that the request uses. */
    private static Staging stagingOf(UpgradeOrder order) {
        return order.restore().isPresent() || order.backTo().isPresent() ? Staging.RESTORE : Staging.UPGRADE;
    }
}

package io.quorate.agent.feature.upgrade;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.feature.backup.model.RecoveryResult;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.MajorUpgrade.NewSystem;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.rejoin.DataDirectorySwap;
import io.quorate.agent.postgres.staging.ReplacementDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Performs the steps of a {@link Replacement} on this node's files. There is one subclass for each case. */
public abstract class ReplacementRun {
    private static final String EXTENSIONS = "update_extensions.sql";

    final ServerContext context;
    final ReplacementDirectories directories;
    final Path fresh;

    /** The new database system. The recovery result is present after a restore. */
    record Created(long system, Optional<RecoveryResult> recovered) {}

    ReplacementRun(ServerContext context, Staging staging) {
        this.context = context;
        this.directories = new ReplacementDirectories(context, staging);
        this.fresh = staging.incoming(context.files());
    }

    static ReplacementRun of(ServerContext context, Replacement order) {
        if (order instanceof Replacement.Upgrade upgrade) {
            return new UpgradeRun(context, upgrade);
        }
        if (order instanceof Replacement.FromDirectory supplied) {
            return new DirectoryRun(context, supplied.path());
        }
        return order instanceof Replacement.Restore restore
                ? new RestoreSteps(context, restore)
                : new RollbackRun(context, (Replacement.Rollback) order);
    }

    /** Checks what a primary and a standby both need, without changing anything. */
    abstract Findings check(Deadline deadline) throws IOException, SQLException, OperationFailed, InterruptedException;

    /** Does the work that is possible while the primary is running, and adds the obstacles that it reveals. */
    abstract Findings prepare(Findings checked, boolean isDryRun, Consumer<String> phases, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException;

    /** Moves the old data away, and leaves the new data in {@link #fresh}. */
    abstract Created create(Findings prepared, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException;

    /** Performs the optional steps on the new data, and returns a warning for each one that fails. */
    List<String> finish(ControlData before, FileTime stoppedAt, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return List.of();
    }

    /**
     * Creates the new data. The primary's server must be down. Until this method returns, the old data is unchanged
     * except for its path.
     */
    public NewSystem createNewData(Findings prepared, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        new DataDirectorySwap(context).requireRenamable();
        ControlData control = context.programs().controlData(context.files().data(), deadline);
        if (!control.isShutDownAsPrimary()) {
            throw new OperationNotStarted(
                    "PostgreSQL was not shut down cleanly (its state is '" + control.state() + "'); try again");
        }
        FileTime stoppedAt = Files.getLastModifiedTime(context.files().control());
        Created created = create(prepared, deadline);
        new StandingFence(fresh).restore();
        int majorVersion = DataDirectoryProbe.majorVersion(fresh)
                .orElseThrow(() -> new OperationFailed("the new data in " + fresh + " has no PG_VERSION"));
        NewSystem made = new NewSystem(
                control.systemIdentifier(),
                created.system(),
                majorVersion,
                extensions(),
                created.recovered(),
                finish(control, stoppedAt, deadline));
        directories.markComplete();
        return made;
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
        context.writer().write(kept, SmallFiles.readAllBytes(written));
        context.writer().delete(written);
        return Optional.of(kept);
    }
}

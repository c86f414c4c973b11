package io.quorate.agent.feature.upgrade;

import io.quorate.agent.feature.backup.engine.SuppliedData;
import io.quorate.agent.feature.upgrade.check.UpgradeCheck;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import io.quorate.agent.postgres.staging.ReplacementDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Uses a directory that the operator has repaired or restored as the new data of a running primary. */
final class DirectoryRun extends ReplacementRun {
    private final Path directory;

    DirectoryRun(ServerContext context, Path directory) {
        super(context, Staging.RESTORE);
        this.directory = directory;
    }

    /** Checks the directory, and reports what it contains as a phase, which the client prints before it asks. */
    static Findings check(ServerContext context, Path directory, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        List<String> report = new SuppliedData(context, directory).check(deadline);
        phases.accept(report.get(0));
        return Findings.NONE.withWarnings(report.subList(1, report.size()));
    }

    /** Refuses the directories that the agent deletes or renames by itself. */
    static void requireNoWorkingDirectory(ServerContext context, Path directory) throws IOException, OperationFailed {
        if (new RetainedDirectories(context.files()).isTemporary(directory)) {
            throw new OperationNotStarted(
                    directory + " belongs to a working directory of the agent, which may delete it; rename it first");
        }
    }

    @Override
    Findings check(Deadline deadline) throws IOException, OperationFailed {
        requireNoWorkingDirectory(context, directory);
        return new SuppliedData(context, directory).isDataDirectory()
                ? Findings.of(List.of(
                        directory + " is the data directory of a working primary, so there is nothing to restore"))
                : Findings.NONE;
    }

    @Override
    Findings prepare(Findings checked, boolean isDryRun, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ReplacementDirectories.clear(context);
        Findings findings = check(context, directory, phases, deadline);
        List<String> obstacles = UpgradeCheck.versionObstacles(
                context, DataDirectoryProbe.majorVersion(directory).orElseThrow(), directory, deadline);
        if (!obstacles.isEmpty()) {
            return Findings.of(obstacles);
        }
        if (!isDryRun) {
            phases.accept("making " + directory + " a new database system");
            var _ = new SuppliedData(context, directory).makeNew(deadline);
        }
        return findings;
    }

    @Override
    Created create(Findings prepared, Deadline deadline) throws IOException, OperationFailed {
        long system = DataDirectoryProbe.systemIdentifier(
                        new ServerFiles(directory, context.files().state()))
                .orElseThrow(() -> new OperationNotStarted("could not read pg_control in " + directory));
        // As after a rollback, data that the Raft log rejects is retained and not deleted.
        directories.begin(Optional.empty());
        directories.moveOld();
        context.writer().rename(directory, fresh);
        return new Created(system, Optional.empty());
    }
}

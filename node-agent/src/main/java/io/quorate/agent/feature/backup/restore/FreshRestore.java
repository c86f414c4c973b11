package io.quorate.agent.feature.backup.restore;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.feature.backup.engine.RestoredData;
import io.quorate.agent.feature.backup.model.RecoveryPlan;
import io.quorate.agent.feature.backup.model.RecoveryResult;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaMissing;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Restores a backup into this node's empty data directory. The result is the data of an ordinary server, from which a
 * cluster can be created.
 */
public final class FreshRestore {
    static final Duration LONGEST_STALL = Duration.ofHours(2);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);

    private final ServerContext context;
    private final RestorePoint point;
    private final StanzaUse use;

    public FreshRestore(ServerConfig settings, ServerAccount account, RestorePoint point, StanzaUse use) {
        this.use = use;
        this.context = ServerContext.of(settings, account, new DataDirectoryProcesses(settings.data()));
        this.point = point;
    }

    /**
     * Runs the restore, and returns messages that describe what was done. An interrupted attempt is repeated from the
     * beginning.
     */
    public ActionResult<List<String>> run(Consumer<String> phases) throws InterruptedException {
        return attempt(point, deadline -> restore(phases, deadline));
    }

    /** The steps of a restore outside a cluster, which return the messages for the operator. */
    @FunctionalInterface
    interface Steps {
        List<String> run(Deadline deadline) throws IOException, OperationFailed, InterruptedException;
    }

    static ActionResult<List<String>> attempt(RestorePoint point, Steps steps) throws InterruptedException {
        try {
            return ActionResult.done(steps.run(Deadline.afterIdleProgram(LONGEST_STALL)));
        } catch (OperationFailed e) {
            return ActionResult.failed(
                    ("restore: " + e.getMessage()).replace(RepositoryTimeout.HOW_TO_RAISE, "--repository-timeout"));
        } catch (StanzaMissing e) {
            return ActionResult.failed("restore: stanza \"" + point.plan().stanza() + "\" does not exist in "
                    + point.plan().describeRepository()
                    + ". Mount a directory and specify it with --repository. For S3 or another repository that a"
                    + " pgBackRest configuration file defines, specify that file with --pgbackrest-config, and --repo 2"
                    + " for its second repository. Specify the old cluster with --stanza");
        } catch (IOException e) {
            return ActionResult.failed("restore: " + e);
        }
    }

    static Path staging(ServerContext context) {
        return context.files().sibling(".restoring");
    }

    /** Chooses the backup and the timeline from the repository alone, and reports the choice. */
    static RecoveryPlan plan(RestoredData restored, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        RecoveryPlan plan = restored.plan(system -> Optional.empty(), List.of(), phases, deadline);
        StoredBackup source = plan.backup();
        phases.accept("starting from backup " + source.label() + ", which ended at " + source.end()
                + plan.lineage()
                        .map(lineage -> ", and following timeline " + lineage.timeline())
                        .orElse(""));
        plan.warnings().forEach(warning -> phases.accept("warning: " + warning));
        return plan;
    }

    private List<String> restore(Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Path data = context.files().data();
        if (!DataDirectoryProbe.isEmpty(data)) {
            throw new OperationFailed("the data directory " + data + " is not empty; move its contents away first");
        }
        // Report a missing WAL volume before the backup is fetched.
        CloneLayout unusedLayout = CloneLayout.of(context, List.of());
        Path staging = staging(context);
        if (Files.exists(staging)) {
            var _ = new DataDirectoryProcesses(staging).killAll(KILL_TIMEOUT);
            FileTree.remove(staging);
        }
        context.writer().makeDirectory(context.files().state());
        context.writer().makeDirectory(context.files().logDirectory());
        context.writer().makeDirectory(context.files().socketDirectory());
        RestoredData restored = new RestoredData(context, point, staging);
        RecoveryPlan plan = plan(restored, phases, deadline);
        StoredBackup source = plan.backup();
        StanzaTakeover takeover = new StanzaTakeover(context, point.plan(), use, deadline);
        restored.fetch(source, List.of(), phases, deadline);
        phases.accept("replaying WAL up to " + point);
        RecoveryResult result =
                restored.recover(plan, new RetainedDirectories(context.files()).haveTablespaces(), deadline);
        List<String> report = new ArrayList<>();
        report.add("restored " + point + " into " + data + "; start the agent, and create the cluster from this data");
        report.add(result.summary());
        if (point.isLatest()) {
            report.add("the archive ends at that point: commits that the old cluster had not archived are lost");
            if (point.plan().repo() != 1 || hadSecondRepository(staging)) {
                int other = point.plan().repo() == 1 ? 2 : 1;
                report.add("only " + point.plan().repoName() + " was read. If it was down or out of use, repo" + other
                        + " may have later WAL: to use that, move " + data + " away, and restore again with --repo "
                        + other);
            }
        }
        result.warnings().forEach(warning -> report.add("warning: " + warning));
        boolean takesOver = takeover.apply(staging, report::add, phases, deadline);
        new RestoreLayout(context)
                .moveWal(
                        context.files(),
                        new ServerFiles(staging, context.files().state()));
        context.writer().rename(staging, data);
        if (takesOver && point.plan().repo() != 1) {
            report.add("WAL archiving needs both repositories. If repo1 is lost, provide an empty one, and run"
                    + " 'clusterctl backup setup --create-stanza' once the cluster has a primary");
        }
        if (takesOver && source.isFormer()) {
            report.add(
                    "the stanza has since been used for other data, and does not accept WAL from the restored data; give the new cluster another stanza"
                            + " with 'clusterctl backup setup --stanza NAME'");
        }
        return report;
    }

    /** Does not parse the restored settings, because an error in them must not cost the restored data. */
    private boolean hadSecondRepository(Path restored) throws IOException {
        Path copy = new ServerFiles(restored, context.files().state()).settingsCopy();
        return Files.exists(copy)
                && ConfigText.lines(RawText.read(copy)).stream()
                        .anyMatch(line -> ConfigText.nameIn(line).equals(Optional.of(BackupPlan.REPO2_FULL)));
    }
}

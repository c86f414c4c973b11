package io.quorate.agent.feature.backup.restore;

import io.quorate.agent.feature.backup.engine.BackupInfo;
import io.quorate.agent.feature.backup.engine.PgBackRest;
import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.agent.postgres.fetch.RestoreCommand;
import io.quorate.common.ClusterOption;
import io.quorate.common.InheritedBackups;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Applies a {@link StanzaUse} to restored data, before a cluster can be created from it. */
final class StanzaTakeover {
    /** The cluster-wide parameters of a drill. They override the configuration files that the backup contains. */
    static final Map<String, String> ISOLATION = Map.of(
            "archive_mode", "off",
            "archive_command", "",
            "archive_cleanup_command", "",
            "max_logical_replication_workers", "0");

    /** The exit code of pg_isready if no server responds. Lower codes mean that a server does. */
    private static final int NO_RESPONSE = 2;

    private final ServerContext context;
    private final BackupPlan plan;
    private final StanzaUse use;
    private final Optional<BackupInfo> before;

    /** Records the end of the archive, so create this object before the restore. */
    StanzaTakeover(ServerContext context, BackupPlan plan, StanzaUse use, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        this.context = context;
        this.plan = plan;
        this.use = use;
        PgBackRest tool = new PgBackRest(context, plan);
        tool.requireReachable();
        this.before = use == StanzaUse.DRILL ? Optional.empty() : Optional.of(tool.info(deadline));
    }

    /** Returns true if the new cluster keeps the backup settings of the old one. */
    boolean apply(Path data, Consumer<String> report, Consumer<String> warnings, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String stanza = "stanza \"" + plan.stanza() + "\"";
        if (use == StanzaUse.TAKE_OVER) {
            resumeExpiry(data);
            suspicion(before.orElseThrow(), deadline)
                    .ifPresent(what -> warnings.accept("warning: the old cluster " + what
                            + ". Stop it before you start the agent, or two clusters write to " + stanza));
            report.accept("the new cluster takes over " + stanza);
            return true;
        }
        isolate(new ServerFiles(data, context.files().state()));
        report.accept("the new cluster does not write to " + stanza + ": WAL archiving, backups, dumps and logical"
                + " subscriptions are off. To keep the cluster, run 'clusterctl backup setup' and"
                + " 'clusterctl settings set --reset max_logical_replication_workers'");
        return false;
    }

    /** Removes the suspension of expiry that the old cluster may have had, because the operator has now confirmed the takeover. */
    private void resumeExpiry(Path data) throws IOException {
        Path copy = new ServerFiles(data, context.files().state()).settingsCopy();
        for (Path file : List.of(copy, data.resolve(ServerFiles.AUTO_CONFIG))) {
            String old = Files.exists(file) ? RawText.read(file) : "";
            String text = ConfigText.lines(old).stream()
                    .filter(line -> !ConfigText.nameIn(line).equals(Optional.of(InheritedBackups.PARAMETER)))
                    .collect(Collectors.joining());
            if (!text.equals(old)) {
                context.writer().write(file, RawText.bytes(text));
            }
        }
    }

    /** Returns why the old cluster may be running. A failed check must not cost the restored data, and does not mean "no". */
    private Optional<String> suspicion(BackupInfo earlier, Deadline deadline) throws InterruptedException {
        try {
            return signOfLife(earlier, deadline).map(sign -> "seems to be running: " + sign);
        } catch (IOException | OperationFailed e) {
            return Optional.of("may be running, because the check failed: " + FailureText.of(e));
        }
    }

    private Optional<String> signOfLife(BackupInfo earlier, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        BackupInfo now = new PgBackRest(context, plan).info(deadline);
        if (!now.lastSegment().equals(earlier.lastSegment())) {
            return Optional.of("WAL was archived during the restore");
        }
        // An idle cluster archives nothing.
        for (String address : now.servers()) {
            int colon = address.lastIndexOf(':');
            String host = address.substring(0, colon).replaceAll("^\\[|]$", "");
            ProgramRun run = context.programs()
                    .run("pg_isready", List.of("--host=" + host, "--port=" + address.substring(colon + 1)), deadline);
            if (run.isTimedOut() || run.exitCode() > NO_RESPONSE) {
                throw new OperationFailed("pg_isready " + run.summary());
            }
            if (run.exitCode() != NO_RESPONSE) {
                return Optional.of("PostgreSQL responds at " + address);
            }
        }
        return Optional.empty();
    }

    private void isolate(ServerFiles files) throws IOException {
        PostgresSettings old = SettingsCopy.read(files.settingsCopy()).orElse(PostgresSettings.NONE);
        Map<String, String> parameters = new TreeMap<>(old.parameters());
        parameters.keySet().removeIf(StanzaTakeover::reachesProduction);
        parameters.putAll(ISOLATION);
        PostgresSettings isolated =
                new PostgresSettings(parameters, old.hbaLines(), old.identLines()).withSlots(old.slots());
        context.writer().write(files.settingsCopy(), SettingsCopy.text(isolated));
        // ALTER SYSTEM overrides the cluster-wide parameters.
        Path auto = files.data().resolve(ServerFiles.AUTO_CONFIG);
        String kept = ConfigText.lines(RawText.read(auto)).stream()
                .filter(line -> !reachesProduction(ConfigText.nameIn(line).orElse("")))
                .collect(Collectors.joining());
        context.writer().write(auto, RawText.bytes(kept));
    }

    static boolean reachesProduction(String name) {
        return ISOLATION.containsKey(name)
                || name.equals("archive_library")
                || name.equals(RestoreCommand.PARAMETER)
                || name.equals(InheritedBackups.PARAMETER)
                || name.equals(ClusterOption.ARCHIVE_REQUIRED.parameter())
                || name.startsWith(BackupPlan.PREFIX)
                || name.startsWith(DumpPlan.PREFIX);
    }
}

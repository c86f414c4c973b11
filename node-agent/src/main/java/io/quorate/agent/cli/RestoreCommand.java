package io.quorate.agent.cli;

import io.quorate.agent.backup.model.BackupPlan;
import io.quorate.agent.backup.model.RecoveryTarget;
import io.quorate.agent.backup.model.RestorePoint;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code quorate-agent restore}, which restores a backup as the initial data of a new cluster. */
@Command(
        name = RestoreCommand.NAME,
        description =
                "Restore a backup into this node's data directory before the agent's first start, so that a new cluster is created from it. Run 'quorate-agent init' with --adopt first. Run this command as the agent's user or as root. To restore a running cluster, use 'clusterctl restore'.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent restore --stanza shop --repository /mnt/backups")
final class RestoreCommand implements Callable<Integer> {
    static final String NAME = "restore";

    private final CliContext context;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Option(
            names = "--stanza",
            paramLabel = "NAME",
            description = "pgBackRest stanza of the lost cluster. Default: the name of the new cluster.")
    private @Nullable String stanza;

    @Option(
            names = "--repository",
            paramLabel = "DIRECTORY",
            description =
                    "Directory of the backup repository. Default: the repository in the pgBackRest configuration file.")
    private @Nullable Path repository;

    @Option(
            names = "--pgbackrest-config",
            paramLabel = "FILE",
            description = "Path of the pgBackRest configuration file. Default: pgBackRest's default file.")
    private @Nullable Path pgBackRestConfig;

    @Option(
            names = "--repository-timeout",
            paramLabel = "DURATION",
            description = "How long pgBackRest may wait for the repository without progress. Default: 10min.")
    private @Nullable String repositoryTimeout;

    @Option(
            names = "--to",
            paramLabel = "STATE",
            defaultValue = "latest",
            description = {
                "latest: recover to the end of the WAL archive. This is the default.",
                "A time with its UTC offset, such as 2026-12-23T07:33:11+01:00: recover all transactions that committed before that time.",
                "A backup label: recover to the end of that backup.",
                "lsn:LSN or xid:ID: recover to just before that WAL location, or just before that transaction committed.",
                "name:NAME: recover to a restore point created with pg_create_restore_point."
            })
    private String state = "";

    @Option(
            names = "--inclusive",
            description = "Also replay the transaction given by xid:ID, or the WAL record at lsn:LSN.")
    private boolean isInclusive;

    @Option(
            names = "--timeline",
            paramLabel = "NUMBER",
            description =
                    "Recover along this timeline. Default: the timeline that the cluster was on at the recovery target.")
    private @Nullable String timeline;

    @Option(
            names = "--backup",
            paramLabel = "LABEL",
            description =
                    "Start from this backup, even if it is damaged. Default: the newest undamaged backup from which the recovery target can be reached.")
    private @Nullable String backup;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    RestoreCommand(CliContext context) {
        this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        Optional<AgentConfig> loaded = config.read(context.environment(), err).map(LoadedConfig::config);
        if (loaded.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        RestorePoint point = point(loaded.get());
        try {
            Optional<Integer> exitCodeAsOwner = RunAsOwner.runNew(config.path(context.environment()), arguments(), err);
            return exitCodeAsOwner.isPresent()
                    ? exitCodeAsOwner.get()
                    : context.dataDirectories()
                            .restore(loaded.get(), point, err::println)
                            .print(spec);
        } catch (IOException e) {
            err.println("run this command as the agent's user or as root (" + e + ")");
            return AgentExit.PRECONDITION.code();
        }
    }

    private RestorePoint point(AgentConfig agent) {
        Map<String, String> plan = new HashMap<>();
        plan.put("backup.stanza", stanza == null ? agent.cluster() : stanza);
        if (repository != null) {
            plan.put("backup.repository", repository.toAbsolutePath().toString());
        }
        if (pgBackRestConfig != null) {
            plan.put("backup.config", pgBackRestConfig.toAbsolutePath().toString());
        }
        if (repositoryTimeout != null) {
            plan.put(RepositoryTimeout.PARAMETER, repositoryTimeout);
        }
        RepositoryTimeout.error(plan).ifPresent(error -> {
            throw new ParameterException(
                    spec.commandLine(), error.replace(RepositoryTimeout.PARAMETER, "--repository-timeout"));
        });
        try {
            return new RestorePoint(
                    BackupPlan.of(plan).orElseThrow(),
                    RecoveryTarget.parse(state),
                    isInclusive,
                    Optional.ofNullable(timeline).map(RestorePoint::parseTimeline),
                    Optional.ofNullable(backup));
        } catch (IllegalArgumentException wrong) {
            throw new ParameterException(spec.commandLine(), String.valueOf(wrong.getMessage()), wrong);
        }
    }

    private List<String> arguments() {
        List<String> arguments = new ArrayList<>(List.of(
                NAME,
                "--config",
                config.path(context.environment()).toAbsolutePath().toString(),
                "--to",
                state));
        if (isInclusive) {
            arguments.add("--inclusive");
        }
        if (timeline != null) {
            arguments.addAll(List.of("--timeline", timeline));
        }
        if (backup != null) {
            arguments.addAll(List.of("--backup", backup));
        }
        if (stanza != null) {
            arguments.addAll(List.of("--stanza", stanza));
        }
        if (repository != null) {
            arguments.addAll(List.of("--repository", repository.toAbsolutePath().toString()));
        }
        if (pgBackRestConfig != null) {
            arguments.addAll(List.of(
                    "--pgbackrest-config", pgBackRestConfig.toAbsolutePath().toString()));
        }
        if (repositoryTimeout != null) {
            arguments.addAll(List.of("--repository-timeout", repositoryTimeout));
        }
        return arguments;
    }
}

package io.quorate.client.cli.settings;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.cli.invocation.ExitCode;
import io.quorate.client.cli.invocation.Invocation;
import io.quorate.client.view.BackupSettings;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Turns backups on for the whole cluster, changes how they are made, or turns them off. */
@Command(
        name = "setup",
        sortOptions = false,
        description = {
            "Turns on backups with pgBackRest, which has to be installed on each node: the WAL archive, a schedule, and trials to restore.",
            "What is not given stays as it is. The settings are those of 'clusterctl settings', with names that begin with backup."
        })
public final class BackupSetupCommand implements Callable<Integer> {
    private static final Duration QUESTION = Duration.ofSeconds(3);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--repository",
            paramLabel = "DIRECTORY",
            description = {
                "Where the backups go: a directory that all nodes reach and PostgreSQL's user may write to.",
                "Without it pgBackRest's own file on each node says where the repository is."
            })
    private @Nullable String repository;

    @Option(
            names = "--stanza",
            paramLabel = "NAME",
            description = "pgBackRest's name for the cluster. Standard: the cluster's own.")
    private @Nullable String stanza;

    @Option(
            names = "--pgbackrest-config",
            paramLabel = "FILE",
            description =
                    "pgBackRest's own file on each node, with S3, SFTP, keys and encryption. Standard: its usual one.")
    private @Nullable String config;

    @Option(
            names = "--from-standby",
            paramLabel = "on|off",
            description =
                    "Copy a standby where pgBackRest reaches one: its own file has to name the other nodes. Standard: off.")
    private @Nullable String fromStandby;

    @Option(
            names = "--full",
            paramLabel = "CRONTAB",
            description = "When to make a full backup. Standard: '0 1 * * 0', Sundays at one.")
    private @Nullable String full;

    @Option(
            names = "--incremental",
            paramLabel = "CRONTAB",
            description = "When to back up what has changed. Standard: '0 1 * * 1-6'.")
    private @Nullable String incremental;

    @Option(
            names = "--proof",
            paramLabel = "CRONTAB",
            description = "When to restore the newest one for a trial. Standard: '0 4 * * 0'.")
    private @Nullable String proof;

    @Option(
            names = "--keep",
            paramLabel = "N",
            description = {
                "How many full backups to keep.",
                "Standard: 2 in a new --repository, else what pgBackRest's own file says."
            })
    private @Nullable String keep;

    @Option(names = "--off", description = "Make none any more. The repository and the archive stay as they are.")
    private boolean isOff;

    @Mixin
    private final SettingsChange.Options options = new SettingsChange.Options();

    public BackupSetupCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            Outcome<ClusterStatus> status = invocation.statusFirst(client, QUESTION);
            return invocation
                    .report(status, known -> change(client, known.getCluster()))
                    .number();
        }
    }

    private ExitCode change(ClusterClient client, String cluster) {
        Map<String, String> wishes = new TreeMap<>();
        wish(wishes, BackupSettings.REPOSITORY, repository);
        wish(wishes, BackupSettings.STANZA, stanza);
        wish(wishes, BackupSettings.CONFIG, config);
        wish(wishes, BackupSettings.FROM_STANDBY, fromStandby);
        wish(wishes, BackupSettings.FULL, full);
        wish(wishes, BackupSettings.INCREMENTAL, incremental);
        wish(wishes, BackupSettings.PROOF, proof);
        wish(wishes, BackupSettings.KEEP, keep);
        return new SettingsChange(invocation, spec.commandLine(), options).run(client, kept -> {
            BackupSettings settings = BackupSettings.of(kept.last());
            return isOff ? settings.off() : settings.with(wishes, cluster);
        });
    }

    static void wish(Map<String, String> wishes, String name, @Nullable String value) {
        if (value != null) {
            wishes.put(name, value);
        }
    }
}

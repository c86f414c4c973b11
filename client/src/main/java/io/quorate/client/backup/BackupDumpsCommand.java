package io.quorate.client.backup;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.settings.SettingsChange;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Enables, configures or disables scheduled dumps for the whole cluster. */
@Command(
        name = "dumps",
        sortOptions = false,
        description = {
            "Schedule pg_dump on the primary, with one file for each database. This does not need pgBackRest.",
            "Settings that you do not specify stay unchanged. The newest dump is never removed."
        },
        footer = "  clusterctl backup dumps --directory /mnt/dumps --days 7")
public final class BackupDumpsCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--directory",
            paramLabel = "DIRECTORY",
            description =
                    "Directory for the dumps. It must be shared by all nodes and writable by the PostgreSQL user.")
    private @Nullable String directory;

    @Option(
            names = "--times",
            paramLabel = "CRONTAB",
            description = "Schedule for the dumps. Default: '0 2 * * *' (daily at 02:00).")
    private @Nullable String times;

    @Option(names = "--days", paramLabel = "N", description = "Number of daily dumps to keep. Default: 7.")
    private @Nullable String days;

    @Option(names = "--weeks", paramLabel = "N", description = "Number of weekly dumps to keep. Default: 4.")
    private @Nullable String weeks;

    @Option(names = "--months", paramLabel = "N", description = "Number of monthly dumps to keep. Default: 12.")
    private @Nullable String months;

    @Option(names = "--off", description = "Disable dumps. Existing dumps are kept.")
    private boolean isOff;

    @Mixin
    private final SettingsChange.Options options = new SettingsChange.Options();

    public BackupDumpsCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        Map<String, String> changes = new TreeMap<>();
        BackupSetupCommand.putIfGiven(changes, BackupSettings.DUMPS + "directory", directory);
        BackupSetupCommand.putIfGiven(changes, BackupSettings.DUMPS + "times", times);
        BackupSetupCommand.putIfGiven(changes, BackupSettings.DUMPS + "keep_daily", days);
        BackupSetupCommand.putIfGiven(changes, BackupSettings.DUMPS + "keep_weekly", weeks);
        BackupSetupCommand.putIfGiven(changes, BackupSettings.DUMPS + "keep_monthly", months);
        try (ClusterClient client = invocation.connect()) {
            return new SettingsChange(invocation, spec.commandLine(), options)
                    .run(client, kept -> {
                        BackupSettings settings = BackupSettings.of(kept.last());
                        return isOff ? settings.withoutDumps() : settings.withDumps(changes);
                    })
                    .number();
        }
    }
}

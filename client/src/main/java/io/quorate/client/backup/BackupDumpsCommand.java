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

/** Turns dumps on for the whole cluster, changes how they are made, or turns them off. */
@Command(
        name = "dumps",
        sortOptions = false,
        description = {
            "Has the primary write a file for each database with pg_dump, again and again. It needs no pgBackRest.",
            "What is not given stays as it is. The newest dump is never removed."
        },
        footer = "  clusterctl backup dumps --directory /mnt/dumps --days 7")
public final class BackupDumpsCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--directory",
            paramLabel = "DIRECTORY",
            description = "Where they go: all nodes reach it, and PostgreSQL's user may write to it.")
    private @Nullable String directory;

    @Option(names = "--times", paramLabel = "CRONTAB", description = "When. Standard: '0 2 * * *', each night at two.")
    private @Nullable String times;

    @Option(names = "--days", paramLabel = "N", description = "Keep one of each of so many days. Standard: 7.")
    private @Nullable String days;

    @Option(names = "--weeks", paramLabel = "N", description = "The same of weeks. Standard: 4.")
    private @Nullable String weeks;

    @Option(names = "--months", paramLabel = "N", description = "The same of months. Standard: 12.")
    private @Nullable String months;

    @Option(names = "--off", description = "Make none any more. Those that there are stay.")
    private boolean isOff;

    @Mixin
    private final SettingsChange.Options options = new SettingsChange.Options();

    public BackupDumpsCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        Map<String, String> wishes = new TreeMap<>();
        BackupSetupCommand.wish(wishes, BackupSettings.DUMPS + "directory", directory);
        BackupSetupCommand.wish(wishes, BackupSettings.DUMPS + "times", times);
        BackupSetupCommand.wish(wishes, BackupSettings.DUMPS + "keep_daily", days);
        BackupSetupCommand.wish(wishes, BackupSettings.DUMPS + "keep_weekly", weeks);
        BackupSetupCommand.wish(wishes, BackupSettings.DUMPS + "keep_monthly", months);
        try (ClusterClient client = invocation.connect()) {
            return new SettingsChange(invocation, spec.commandLine(), options)
                    .run(client, kept -> {
                        BackupSettings settings = BackupSettings.of(kept.last());
                        return isOff ? settings.withoutDumps() : settings.withDumps(wishes);
                    })
                    .number();
        }
    }
}

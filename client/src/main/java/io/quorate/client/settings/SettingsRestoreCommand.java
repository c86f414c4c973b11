package io.quorate.client.settings;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.LossOption;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Restores an earlier version of the cluster-wide settings. */
@Command(
        name = "restore",
        sortOptions = false,
        description =
                "Restore an earlier settings version as a new version. This includes the backup settings and the permanent slots, so it can end backups and drop slots. Version 0 removes all cluster-wide settings.",
        footer = "  clusterctl settings restore 3")
final class SettingsRestoreCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "VERSION", description = "Version number from 'clusterctl settings history'.")
    private long version;

    @Mixin
    private final SettingsChange.Options options = new SettingsChange.Options();

    @Mixin
    private final LossOption loss = new LossOption();

    SettingsRestoreCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return new SettingsChange(invocation, spec.commandLine(), options, loss, SettingsLosses::ofFile)
                    .run(
                            client,
                            kept -> BackupParameters.withArchiveRecord(
                                    SettingsDraft.of(kept.get(spec.commandLine(), version)),
                                    SettingsDraft.of(kept.last())))
                    .number();
        }
    }
}

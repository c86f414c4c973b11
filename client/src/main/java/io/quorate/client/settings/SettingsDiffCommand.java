package io.quorate.client.settings;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SettingsVersion;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Compares two versions of the cluster-wide settings. */
@Command(
        name = "diff",
        sortOptions = false,
        description = "Show the differences between two settings versions.",
        footer = "  clusterctl settings diff 3 5")
final class SettingsDiffCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Invocation.SEARCHING_QUERY;

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "FROM",
            description = "Version to compare from. Default: the previous version.")
    @Nullable
    private Long from;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "TO",
            description = "Version to compare to. Default: the current version.")
    @Nullable
    private Long to;

    SettingsDiffCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.settings(invocation.timeout(TIMEOUT)), this::printResult)
                    .number();
        }
    }

    private ExitCode printResult(SettingsHistory history) {
        RetainedSettings kept = RetainedSettings.of(history);
        long last = kept.last().getNumber();
        SettingsVersion before = kept.get(spec.commandLine(), from == null ? Math.max(0, last - 1) : from);
        SettingsVersion after = kept.get(spec.commandLine(), to == null ? last : to);
        SettingsDifference difference = SettingsDifference.between(SettingsDraft.of(before), SettingsDraft.of(after));
        SettingsText text = new SettingsText(invocation.style(), TimeOfDay.clock(false));
        invocation.result(
                () -> SettingsText.differenceJson(before.getNumber(), after.getNumber(), difference),
                () -> text.difference(difference));
        return invocation.confirmed(history.getSource(), "a newer settings version may exist");
    }
}

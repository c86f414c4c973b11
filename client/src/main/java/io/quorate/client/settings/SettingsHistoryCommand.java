package io.quorate.client.settings;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.proto.v1.SettingsHistory;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Lists the versions of the cluster-wide settings. */
@Command(
        name = "history",
        sortOptions = false,
        description = "List the recent settings versions with their time, author and changes.",
        footer = "  clusterctl settings history")
final class SettingsHistoryCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Invocation.SEARCHING_QUERY;

    private final Invocation invocation;

    SettingsHistoryCommand(Invocation invocation) {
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
        SettingsText text = new SettingsText(invocation.style(), TimeOfDay.clock(invocation.isMachineReadable()));
        invocation.result(
                () -> text.historyJson(history.getVersionsList()), () -> text.history(history.getVersionsList()));
        return invocation.confirmed(history.getSource(), "a newer settings version may exist");
    }
}

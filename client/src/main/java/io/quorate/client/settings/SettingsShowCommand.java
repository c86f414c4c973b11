package io.quorate.client.settings;

import io.quorate.client.ClusterClient;
import io.quorate.client.NodeAnswer;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SettingsVersion;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Shows the cluster-wide settings and their state on each node. */
@Command(
        name = "show",
        sortOptions = false,
        description = {
            "Show the cluster-wide PostgreSQL settings, the version that each server has",
            "applied, and the parameters that are pending a restart."
        },
        footer = "  clusterctl settings show")
public final class SettingsShowCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Invocation.SEARCHING_QUERY;

    private final Invocation invocation;

    public SettingsShowCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.settings(invocation.timeout(TIMEOUT)), history -> printResult(client, history))
                    .number();
        }
    }

    private ExitCode printResult(ClusterClient client, SettingsHistory history) {
        SettingsVersion last = RetainedSettings.of(history).last();
        SortedMap<String, NodeAnswer> nodes =
                invocation.statusFirst(client, TIMEOUT) instanceof Outcome.Done<ClusterStatus> status
                        ? client.check(status.value(), invocation.timeout(TIMEOUT))
                        : new TreeMap<>();
        SettingsText text = new SettingsText(invocation.style(), TimeOfDay.clock(invocation.isMachineReadable()));
        invocation.result(() -> text.showJson(last, nodes), () -> text.show(last, nodes));
        return invocation.confirmed(history.getSource(), "a newer settings version may exist");
    }
}

package io.quorate.client.backup;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Requester;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.RunBackupRequest;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Makes a backup besides those of the schedule. */
@Command(
        name = "now",
        sortOptions = false,
        description = "Makes a backup of the primary now. It goes on when this command is ended.",
        footer = {"  clusterctl backup now", "  clusterctl backup now --type full"})
final class BackupNowCommand implements Callable<Integer> {
    private static final Duration QUESTION = Duration.ofSeconds(10);

    private final Invocation invocation;

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            description = {
                "full, diff (since the last full one) or incr (since the last).",
                "Standard: incr. The first one is always full."
            })
    private String type = "incr";

    BackupNowCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.status(invocation.atLeast(QUESTION)), status -> make(client, status))
                    .number();
        }
    }

    private ExitCode make(ClusterClient client, ClusterStatus status) {
        if (status.getPrimary().isEmpty()) {
            invocation.progress("clusterctl: refused: there is no primary");
            return ExitCode.REFUSED;
        }
        RunBackupRequest request = RunBackupRequest.newBuilder()
                .setType(type)
                .setRequestedBy(Requester.name())
                .build();
        return new BackupRun(invocation, "backup now").on(client, status, status.getPrimary(), request);
    }
}

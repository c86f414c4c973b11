package io.quorate.client.backup;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.client.model.DataNodes;
import io.quorate.client.settings.SettingsChange;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.GetBackupsReply;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Lists the backups in the repository. */
@Command(
        name = "list",
        sortOptions = false,
        description = "List the backups in the repository, oldest first, and show which one was verified last.",
        footer = "  clusterctl backup list")
final class BackupListCommand implements Callable<Integer> {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);

    private final Invocation invocation;

    @Mixin
    private final RepoOption repo = new RepoOption();

    BackupListCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.status(invocation.atLeast(QUERY_TIMEOUT)), status -> list(client, status))
                    .number();
        }
    }

    /** Shows the primary's view, because a standby may see another repository. Each node knows only its own verifications. */
    private ExitCode list(ClusterClient client, ClusterStatus status) {
        SortedMap<String, Outcome<GetBackupsReply>> answers = client.backups()
                .listPatiently(
                        status,
                        new TreeSet<>(DataNodes.names(status)),
                        repo.number(),
                        invocation.atLeast(QUERY_TIMEOUT),
                        Collections.max(List.of(QUERY_TIMEOUT, invocation.timeout(SettingsChange.REPOSITORY_WAIT))));
        List<GetBackupsReply> known = answers.values().stream()
                .filter(Outcome.Done.class::isInstance)
                .map(done -> ((Outcome.Done<GetBackupsReply>) done).value())
                .toList();
        if (known.isEmpty()) {
            Outcome<GetBackupsReply> failure = answers.values().stream()
                    .findFirst()
                    .orElse(new Outcome.Unreached<>("no node has a PostgreSQL server"));
            return invocation.report(failure, _ -> ExitCode.OK);
        }
        answers.forEach((node, answer) -> answer.obstacle()
                .ifPresent(why ->
                        invocation.progress("clusterctl: warning: " + node + " could not list the backups: " + why)));
        GetBackupsReply shown = answers.get(status.getPrimary()) instanceof Outcome.Done<GetBackupsReply> primary
                ? primary.value()
                : known.get(0);
        GetBackupsReply verification = known.stream()
                .filter(answer -> shown.getBackupsList().stream()
                        .anyMatch(backup -> backup.getLabel().equals(answer.getProvedLabel()) && !backup.getDamaged()))
                .max(Comparator.comparingLong(GetBackupsReply::getProvedAtMs))
                .orElse(GetBackupsReply.getDefaultInstance());
        GetBackupsReply all = shown.toBuilder()
                .setProvedLabel(verification.getProvedLabel())
                .setProvedAtMs(verification.getProvedAtMs())
                .build();
        var clock = TimeOfDay.clock(invocation.isMachineReadable());
        invocation.result(() -> BackupText.json(all, clock), () -> BackupText.table(all, clock));
        return ExitCode.OK;
    }
}

package io.quorate.client.policy;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PolicyHistory;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Lists the versions of the policy. */
@Command(
        name = "history",
        sortOptions = false,
        description = "List the last 20 versions of the policy with their time, author and changes.",
        footer = "  clusterctl policy history")
final class PolicyHistoryCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Invocation.SEARCHING_QUERY;

    private final Invocation invocation;

    PolicyHistoryCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            invocation
                                    .statusFirst(client, TIMEOUT)
                                    .then(PolicyShowCommand::requirePolicy)
                                    .then(status -> history(client, status)),
                            this::printResult)
                    .number();
        }
    }

    private Outcome<PolicyHistory> history(ClusterClient client, ClusterStatus status) {
        if (FormatWait.obstacle(status).isEmpty()) {
            return client.policyHistory(invocation.timeout(TIMEOUT));
        }
        // Older agents lack the call, but their policy cannot have changed.
        return new Outcome.Done<>(PolicyHistory.newBuilder()
                .setSource(status.getSource())
                .addVersions(PolicyText.active(status))
                .build());
    }

    private ExitCode printResult(PolicyHistory history) {
        invocation.result(
                () -> PolicyText.historyJson(history), () -> PolicyText.history(history, TimeOfDay.clock(false)));
        return invocation.confirmed(history.getSource(), "a newer policy may exist");
    }
}

package io.quorate.client.member;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** The members as they are recorded: also of those that do not answer. */
@Command(
        name = "list",
        sortOptions = false,
        description = "Shows what is recorded of each member: the part that it has to play, and its addresses.",
        footer = "  clusterctl member list")
final class MemberListCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    MemberListCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.status(invocation.timeout(TIMEOUT)), status -> {
                        invocation.result(() -> MemberText.listJson(status), () -> MemberText.list(status));
                        return ExitCode.OK;
                    })
                    .number();
        }
    }
}

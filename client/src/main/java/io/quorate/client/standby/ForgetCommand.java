package io.quorate.client.standby;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Requester;
import io.quorate.proto.v1.ForgetSourceRequest;
import io.quorate.proto.v1.StandbyClusterReply.Verdict;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Makes a promoted cluster forget its former source. */
@Command(
        name = "forget",
        sortOptions = false,
        description = {
            "Stop watching the former source for a second primary.",
            "Use this when its hosts are retired after a migration."
        },
        footer = "  clusterctl standby-cluster forget")
final class ForgetCommand implements Callable<Integer> {
    private final Invocation invocation;

    ForgetCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        ForgetSourceRequest request = ForgetSourceRequest.newBuilder()
                .setRequestedBy(Requester.name())
                .build();
        try (ClusterClient client = invocation.connect()) {
            RoleChangeRunner runner = new RoleChangeRunner(invocation, client);
            return invocation
                    .report(
                            runner.send(
                                    agent -> agent.forget(request),
                                    invocation.timeout(RoleChangeRunner.PATIENCE),
                                    Set.of(Verdict.VERDICT_NOT_YET)),
                            reply -> RoleChangeRunner.isAccepted(reply)
                                    ? runner.finish(
                                            reply,
                                            status -> Optional.empty(),
                                            status -> status.getCluster() + " has no source")
                                    : runner.unchanged(reply, ""))
                    .number();
        }
    }
}

package io.quorate.client.member;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.proto.v1.RemoveMemberReply;
import io.quorate.proto.v1.RemoveMemberRequest;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Removes a node from the cluster. */
@Command(
        name = "remove",
        sortOptions = false,
        description = {
            "Remove a node from the cluster. Stop its agent and its PostgreSQL server first.",
            "Its data is left in place. To bring the node back, add it as a new member."
        },
        footer = "  clusterctl member remove n3")
final class MemberRemoveCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    @Parameters(paramLabel = "NODE", converter = NodeNameConverter.class, description = "Name of the node.")
    private String node = "";

    @Option(names = "--dry-run", description = "Only check whether the operation is possible.")
    private boolean isDryRun;

    MemberRemoveCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        RemoveMemberRequest request = RemoveMemberRequest.newBuilder()
                .setNode(node)
                .setRequestedBy(Requester.name())
                .setDryRun(isDryRun)
                .build();
        try (ClusterClient client = invocation.connect()) {
            Outcome<RemoveMemberReply> outcome = StoppedMemberWait.send(
                    invocation, client, node, TIMEOUT, timeout -> client.removeMember(request, timeout));
            return invocation
                    .report(outcome, done -> {
                        invocation.result(
                                () -> MemberText.removedJson(node, isDryRun), () -> MemberText.removed(node, isDryRun));
                        return ExitCode.OK;
                    })
                    .number();
        }
    }
}

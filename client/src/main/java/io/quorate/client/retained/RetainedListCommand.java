package io.quorate.client.retained;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.client.model.DataNodes;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.RetainedItems;
import java.time.Duration;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Lists the retained data of the data nodes. */
@Command(
        name = "list",
        sortOptions = false,
        description = {
            "List the retained data, with its size and what it can still be used for.",
            "The exit code is 5 if the list lacks a node that could not be asked."
        },
        footer = {"  clusterctl retained list", "  clusterctl retained list n3 -o json"})
final class RetainedListCommand implements Callable<Integer> {
    /** The limit for a node that the status shows as unreachable. It may only be in a network partition. */
    private static final Duration UNREACHABLE_TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    @Parameters(
            paramLabel = "NODE",
            arity = "0..1",
            converter = NodeNameConverter.class,
            description = "Node to list. Default: all data nodes.")
    private @Nullable String node;

    RetainedListCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        String only = node;
        try (ClusterClient client = invocation.connect()) {
            Outcome<ClusterStatus> status = client.status(invocation.atLeast(RetainedCommand.STATUS_TIMEOUT))
                    .then(all -> only == null ? new Outcome.Done<>(all) : RetainedCommand.withDataNode(all, only));
            return invocation.report(status, found -> list(client, found)).number();
        }
    }

    private ExitCode list(ClusterClient client, ClusterStatus status) {
        SortedMap<String, RetainedItems> known = new TreeMap<>();
        SortedMap<String, String> unknown = new TreeMap<>();
        for (String name : DataNodes.names(status)) {
            if (node == null || node.equals(name)) {
                Outcome<RetainedItems> answer = ask(client, status, name);
                if (answer instanceof Outcome.Done<RetainedItems> done) {
                    known.put(name, done.value());
                }
                answer.obstacle().ifPresent(why -> unknown.put(name, why));
            }
        }
        unknown.forEach((name, why) ->
                invocation.progress("clusterctl: warning: could not list the retained data of " + name + ": " + why));
        RetainedItemText text = new RetainedItemText(TimeOfDay.clock(invocation.isMachineReadable()));
        invocation.result(() -> text.listJson(known, unknown), () -> text.list(known));
        return unknown.isEmpty() ? ExitCode.OK : ExitCode.DEGRADED;
    }

    private Outcome<RetainedItems> ask(ClusterClient client, ClusterStatus status, String name) {
        boolean isReachable = status.getMembersList().stream()
                .anyMatch(member -> member.getMember().getName().equals(name) && member.getReachable());
        return invocation
                .progressWaitOfEach(isReachable ? RetainedCommand.STALL : UNREACHABLE_TIMEOUT)
                .call(timeout -> client.retained()
                        .list(status, Set.of(name), timeout)
                        .values()
                        .iterator()
                        .next());
    }
}

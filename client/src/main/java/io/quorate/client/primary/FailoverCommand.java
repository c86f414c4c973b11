package io.quorate.client.primary;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.proto.v1.FailoverRequest;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Promotes a node without the cooperation of the old primary. */
@Command(
        name = "failover",
        sortOptions = false,
        description = {
            "Promote a node without the cooperation of the current primary.",
            "Writes that the node has not received are lost. If the primary is working, use 'switchover' instead."
        },
        footer = {"  clusterctl failover --to n2 --dry-run", "  clusterctl failover --to n2"})
public final class FailoverCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--to",
            paramLabel = "NODE",
            required = true,
            converter = NodeNameConverter.class,
            description = "Node to promote.")
    private String target = "";

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    public FailoverCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        FailoverRequest request = FailoverRequest.newBuilder()
                .setTo(target)
                .setDryRun(steps.isDryRun())
                .setRequestedBy(Requester.name())
                .build();
        try (ClusterClient client = invocation.connect()) {
            if (!steps.isDryRun()) {
                invocation.progress("Writes that " + target + " has not received may be lost.");
            }
            PrimaryChangeRunner run =
                    new PrimaryChangeRunner(invocation, client, new SwitchoverText("failover", steps.isDryRun()));
            return run.confirmed(spec.commandLine(), steps, this::question)
                    .orElseGet(() -> run.follow((phases, timeout) -> client.failover(request, phases, timeout)))
                    .number();
        }
    }

    private String question(String cluster, String primary) {
        return "Force a failover to " + target + " in cluster " + cluster + ", replacing " + primary + "?";
    }
}

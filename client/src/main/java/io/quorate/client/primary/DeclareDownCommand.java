package io.quorate.client.primary;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.output.JsonText;
import io.quorate.common.status.ProblemList;
import io.quorate.common.status.WriteAvailability;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DeclareDownReply;
import io.quorate.proto.v1.DeclareDownRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Declares that the host of a paused primary is off, and waits for the election that follows. */
@Command(
        name = "declare-down",
        sortOptions = false,
        description = {
            "Declare that the host of a paused primary is off, and elect a new primary.",
            "The lease does not expire during a pause, and no other node can stop that server. If it is in fact running, two nodes accept writes.",
            "The command is refused while the node's agent or PostgreSQL responds. It ends the pause, and is safe to repeat."
        },
        footer = {"  clusterctl declare-down n1", "  clusterctl declare-down n1 --epoch 3 --confirm n1"})
public final class DeclareDownCommand implements Callable<Integer> {
    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(75);
    private static final Duration ELECTION_TIMEOUT = Duration.ofMinutes(1);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NODE", converter = NodeNameConverter.class, description = "Node that holds the lease.")
    private String node = "";

    @Option(
            names = "--epoch",
            paramLabel = "N",
            description =
                    "Epoch of its lease, from 'clusterctl status'. Default: the current epoch, which the prompt shows.")
    private @Nullable Long epoch;

    @Option(
            names = "--confirm",
            paramLabel = "NODE",
            description = "Name of the node, to confirm without a prompt that its host is off. Requires --epoch.")
    private @Nullable String confirmed;

    @Option(names = "--dry-run", description = "Only check whether the declaration would be accepted.")
    private boolean isDryRun;

    public DeclareDownCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        checkOptions();
        long named = epoch == null ? 0 : epoch;
        try (ClusterClient client = invocation.connect()) {
            if (confirmed != null && !isDryRun) {
                return declare(client, named).number();
            }
            return invocation
                    .report(send(client, named, true), plan -> isDryRun ? printPlan(plan) : prompt(client, plan))
                    .number();
        }
    }

    private void checkOptions() {
        if (epoch != null && epoch < 1) {
            throw usage("invalid value \"" + epoch + "\" for --epoch: expected a positive integer");
        }
        if (confirmed != null && !confirmed.equals(node)) {
            throw usage(
                    "invalid value \"" + confirmed + "\" for --confirm: expected the name of the node, '" + node + "'");
        }
        if (confirmed != null && epoch == null) {
            throw usage(
                    "--confirm requires --epoch, so that a repeated command cannot end a later lease: see 'clusterctl status'");
        }
        if (confirmed == null && !isDryRun && !invocation.shell().canPrompt()) {
            throw usage("cannot ask for confirmation without a terminal: if the host of " + node
                    + " is off, add --confirm " + node + (epoch == null ? " and --epoch" : ""));
        }
    }

    private ParameterException usage(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    private Outcome<DeclareDownReply> send(ClusterClient client, long named, boolean onlyChecks) {
        invocation.progress("checking from every reachable node that " + node + " does not respond");
        return client.declareDown(
                DeclareDownRequest.newBuilder()
                        .setNode(node)
                        .setEpoch(named)
                        .setRequestedBy(Requester.name())
                        .setDryRun(onlyChecks)
                        .build(),
                invocation.atLeast(CHECK_TIMEOUT));
    }

    private ExitCode printPlan(DeclareDownReply plan) {
        String verdict = plan.getAlreadyDeclared()
                ? declared(plan)
                : node + " can be declared down in epoch " + plan.getEpoch() + "; nothing was changed";
        plan.getFindingsList().forEach(invocation::progress);
        invocation.result(() -> json(plan, Optional.empty()), () -> verdict + "\n");
        return ExitCode.OK;
    }

    private ExitCode prompt(ClusterClient client, DeclareDownReply plan) {
        if (plan.getAlreadyDeclared()) {
            return awaitElection(client, plan);
        }
        plan.getFindingsList().forEach(invocation::progress);
        invocation.progress("A network partition looks the same. If PostgreSQL is still running on " + node
                + ", two nodes will accept writes.");
        String question = "To confirm that the host of " + node + " is off, and to end its lease of epoch "
                + plan.getEpoch() + " and the pause, type the name of the node:";
        return Confirmation.isTyped(invocation, question, node) ? declare(client, plan.getEpoch()) : ExitCode.REFUSED;
    }

    private ExitCode declare(ClusterClient client, long named) {
        return invocation.report(send(client, named, false), reply -> {
            if (confirmed != null) {
                reply.getFindingsList().forEach(invocation::progress);
            }
            return awaitElection(client, reply);
        });
    }

    private ExitCode awaitElection(ClusterClient client, DeclareDownReply reply) {
        invocation.progress(declared(reply) + "; the election continues even if you interrupt this command");
        Outcome<ClusterStatus> outcome = invocation
                .progressWait(ELECTION_TIMEOUT)
                .untilStatus(client, status -> obstacle(status, reply.getEpoch()), reason -> {});
        if (outcome instanceof Outcome.Done<ClusterStatus> done) {
            ClusterStatus status = done.value();
            if (status.getPause().getStopped()) {
                invocation.result(
                        () -> json(reply, Optional.empty()),
                        () -> declared(reply) + "; the cluster stays stopped until 'clusterctl start'\n");
                return ExitCode.OK;
            }
            invocation.result(
                    () -> json(reply, Optional.of(status)),
                    () -> status.getPrimary() + " is the primary of epoch " + status.getEpoch()
                            + " and accepts writes\n");
            return ExitCode.OK;
        }
        invocation.result(
                () -> json(reply, Optional.empty()), () -> declared(reply) + ", but no node accepts writes yet\n");
        outcome.obstacle().ifPresent(reason -> invocation.progress("clusterctl: " + reason));
        return ExitCode.OUTCOME_UNKNOWN;
    }

    private static Optional<String> obstacle(ClusterStatus status, long declaredEpoch) {
        WriteAvailability writes = WriteAvailability.of(status);
        if (status.getPause().getStopped()
                || (status.getEpoch() > declaredEpoch && writes.writes() == WriteAvailability.Writes.YES)) {
            return Optional.empty();
        }
        return Optional.of(ProblemList.of(status).stream()
                .findFirst()
                .map(problem -> problem.getWhat() + "; " + problem.getRemedy())
                .orElse(writes.reason()));
    }

    private String declared(DeclareDownReply reply) {
        return node + (reply.getAlreadyDeclared() ? " was already" : " was") + " declared down in epoch "
                + reply.getEpoch();
    }

    private String json(DeclareDownReply reply, Optional<ClusterStatus> elected) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("node", node);
            fields.field("declared_epoch", reply.getEpoch());
            fields.field("dry_run", isDryRun);
            fields.field("already_declared", reply.getAlreadyDeclared());
            fields.texts("findings", reply.getFindingsList());
            fields.text("primary", elected.map(ClusterStatus::getPrimary));
            fields.number("epoch", elected.map(ClusterStatus::getEpoch));
        }));
    }
}

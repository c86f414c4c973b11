package io.quorate.agent.api.grpc;

import io.grpc.Status;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.operator.DeclareDown;
import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.rpc.CallFailure;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.DeclareDownReply;
import io.quorate.proto.v1.DeclareDownRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Handles, on the coordinator, the declaration that the host of a paused primary is off. The methods never block. */
record DeclareDownCalls(NodeId self, Supplier<ClusterView> views, OperatorCommands commands, Probes probes) {
    /** Runs a {@link MemberProbe} on one of the agents. */
    @FunctionalInterface
    interface Probes {
        CompletableFuture<List<String>> objections(NodeId agent, NodeId member);
    }

    CompletableFuture<DeclareDownReply> declare(DeclareDownRequest request) {
        commands.requireCoordinator();
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        if (request.getEpoch() < (request.getDryRun() ? 0 : 1)) {
            throw Refusals.invalid("invalid value \"" + request.getEpoch()
                    + "\" for epoch: expected the epoch of the lease, as shown by 'clusterctl status'");
        }
        Supplier<CompletableFuture<DeclareDownReply>> run =
                () -> commands.requireConfirmed().thenCompose(confirmed -> checkAndDeclare(request, requestedBy));
        return request.getDryRun()
                ? run.get()
                : commands.runAndRecordRejection(OperatorRule.DECLARE_DOWN, requestedBy, run);
    }

    private CompletableFuture<DeclareDownReply> checkAndDeclare(DeclareDownRequest request, String requestedBy) {
        ClusterView view = views.get();
        NodeId node = RequestChecks.requiredNode(request.getNode(), view.state());
        Epoch epoch = request.getEpoch() == 0 ? view.state().lastEpoch() : new Epoch(request.getEpoch());
        DeclareDown declaration = new DeclareDown(view, node, epoch);
        DeclareDownReply.Builder reply = DeclareDownReply.newBuilder().setEpoch(epoch.number());
        if (declaration.isDone()) {
            return CompletableFuture.completedFuture(
                    reply.setAlreadyDeclared(true).build());
        }
        Refusals.require(declaration.refusals());
        List<NodeId> agents = view.state().members().keySet().stream()
                .filter(agent -> agent.equals(self) || (!agent.equals(node) && view.isReachable(agent)))
                .toList();
        return requireSilence(agents, node, view.state().layout()).thenCompose(silent -> {
            reply.addFindings("neither the agent of " + node + " nor its PostgreSQL server responds to "
                            + Wording.list(agents))
                    .addAllFindings(new DeclareDown(views.get(), node, epoch).outlook());
            return request.getDryRun()
                    ? CompletableFuture.completedFuture(reply.build())
                    : apply(declaration, requestedBy)
                            .thenApply(isNew -> reply.setAlreadyDeclared(!isNew).build());
        });
    }

    private CompletableFuture<Void> requireSilence(List<NodeId> agents, NodeId node, Layout layout) {
        List<CompletableFuture<List<String>>> answers = agents.stream()
                .map(agent -> probes.objections(agent, node)
                        .exceptionally(failure -> List.of(unchecked(agent, node, Status.fromThrowable(failure)))))
                .toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    List<String> objections = answers.stream()
                            .flatMap(answer -> answer.join().stream())
                            .distinct()
                            .toList();
                    if (!objections.isEmpty()) {
                        throw Refusals.refused(
                                node + " may still be running: " + String.join("; ", objections)
                                        + ". Turn off its host and try again or, if that host works, make sure that its agent runs and use 'clusterctl resume'");
                    }
                    if (!layout.hasMajority(agents::contains)) {
                        throw Refusals.refused("only " + Wording.list(agents) + " could check " + node
                                + ", which is not a majority of the members: start the other agents, and try again");
                    }
                });
    }

    private static String unchecked(NodeId agent, NodeId node, Status failure) {
        return "the agent of " + agent + " could not check " + node
                + (failure.getCode() == Status.Code.UNIMPLEMENTED
                        ? ", because it is too old and must be upgraded"
                        : ": " + CallFailure.describe(failure));
    }

    /**
     * Proposes the commands, unless the lease has changed during the checks. Returns false if a concurrent declaration
     * came first.
     */
    private CompletableFuture<Boolean> apply(DeclareDown declaration, String requestedBy) {
        DeclareDown now = new DeclareDown(views.get(), declaration.node(), declaration.epoch());
        if (now.isDone()) {
            return CompletableFuture.completedFuture(false);
        }
        Refusals.require(now.refusals());
        if (!now.view().state().lease().equals(declaration.view().state().lease())) {
            throw Refusals.refused(now.node() + " is running: it has renewed its lease during the checks");
        }
        CompletableFuture<?> applied = CompletableFuture.completedFuture(true);
        for (ClusterCommand command : now.commands(requestedBy)) {
            applied = applied.thenCompose(_ -> commands.apply(command, state -> state));
        }
        return applied.thenApply(_ -> {
            commands.recordRequest(
                    "declared that the host of " + now.node() + " is off, which ended its lease of epoch "
                            + now.epoch(),
                    requestedBy);
            return true;
        });
    }
}

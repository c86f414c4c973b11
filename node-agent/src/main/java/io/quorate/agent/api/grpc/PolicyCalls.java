package io.quorate.agent.api.grpc;

import io.quorate.agent.config.PolicyAssignments;
import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.decision.operator.PolicyChange;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.common.OperationKind;
import io.quorate.common.status.PolicyValues;
import io.quorate.consensus.codec.PolicyCodec;
import io.quorate.consensus.command.ChangePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.SitePolicy;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.Parameter;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Handles the API call that changes the policy. Only the coordinator accepts a change. No method blocks. */
final class PolicyCalls {
    private final ClusterViews views;
    private final OperatorCommands commands;

    PolicyCalls(ClusterViews views, OperatorCommands commands) {
        this.views = views;
        this.commands = commands;
    }

    CompletableFuture<ChangePolicyReply> change(ChangePolicyRequest request) {
        commands.requireCoordinator();
        // Even "false" needs the later format, because a new cluster enables the setting when it switches to that
        // format.
        commands.requireFormat(
                PolicyValues.setsDegradedSwitchover(request)
                        ? ClusterCommand.DEGRADED_FORMAT
                        : ClusterCommand.RECONFIGURATION_FORMAT);
        ClusterView view = views.now();
        PolicyVersion before = view.state().desiredPolicy();
        if (request.hasAfter() && request.getAfter() != before.number()) {
            throw Refusals.refused("the policy was changed to version " + before.number() + " by "
                    + before.requestedBy() + " in the meantime: see 'clusterctl policy history', and try again");
        }
        ClusterSettings settings = parse(before.settings(), request);
        ChangePolicyReply.Builder reply = ChangePolicyReply.newBuilder().setBefore(PolicyCodec.toProto(before));
        if (settings.equals(before.settings())) {
            return commands.requireConfirmed()
                    .thenApply(_ -> reply.setVersion(reply.getBefore()).build());
        }
        if (!settings.sites().equals(SitePolicy.DEFAULT)) {
            commands.requireFormat(ClusterCommand.SITES_FORMAT);
        }
        Refusals.require(OperationConflicts.refusals(view, OperationKind.POLICY_CHANGE));
        PolicyChange change = new PolicyChange(view, settings, request.getLetWritesWait());
        Refusals.require(change.refusals());
        PolicyVersion next = new PolicyVersion(
                before.number() + 1,
                settings,
                RequestChecks.requestedBy(request.getRequestedBy()),
                System.currentTimeMillis());
        reply.setVersion(PolicyCodec.toProto(next))
                .addAllWarnings(change.warnings())
                .addAllNotes(change.notes());
        if (request.getDryRun()) {
            return CompletableFuture.completedFuture(reply.build());
        }
        return commands.apply(new ChangePolicy(next), _ -> {
            String changes = PolicyValues.changes(
                    reply.getBefore().getSettings(), reply.getVersion().getSettings());
            commands.recordRequest(
                    "changed the policy to version " + next.number() + ": " + changes, next.requestedBy());
            return reply.build();
        });
    }

    private static ClusterSettings parse(ClusterSettings current, ChangePolicyRequest request) {
        Map<String, String> texts = new TreeMap<>();
        for (Parameter assignment : request.getAssignmentsList()) {
            if (texts.put(assignment.getName(), assignment.getValue()) != null) {
                throw Refusals.invalid("policy setting \"" + assignment.getName() + "\" is specified more than once");
            }
        }
        try {
            return PolicyAssignments.apply(current, texts);
        } catch (IllegalArgumentException e) {
            throw Refusals.invalid(String.valueOf(e.getMessage()));
        }
    }
}

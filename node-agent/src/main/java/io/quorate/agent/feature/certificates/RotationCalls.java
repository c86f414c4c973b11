package io.quorate.agent.feature.certificates;

import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.pki.NextAuthority;
import io.quorate.consensus.codec.AccessCodec;
import io.quorate.consensus.command.UpdateRotation;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.AuthorityRotation;
import io.quorate.consensus.model.AuthorityRotation.Step;
import io.quorate.consensus.model.ClientCertificate;
import io.quorate.consensus.model.ClusterState;
import io.quorate.proto.v1.RotateAuthorityRequest;
import io.quorate.proto.v1.RotateAuthorityRequest.Goal;
import io.quorate.proto.v1.StoreAuthorityRequest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;

/** Starts, continues and cancels a rotation of the certificate authority for an operator. The methods never block. */
final class RotationCalls {
    private final ClusterLog log;
    private final OperatorCommands commands;
    private final Participants participants;
    /** Keeps two requests from storing different keys on the nodes. */
    private final AtomicBoolean isStarting = new AtomicBoolean();

    RotationCalls(ClusterLog log, OperatorCommands commands, Participants participants) {
        this.log = log;
        this.commands = commands;
        this.participants = participants;
    }

    /**
     * Records the request, and returns the resulting rotation.
     *
     * @param caller the certificate of the request; empty for the one that an agent provides on its node
     */
    CompletableFuture<io.quorate.proto.v1.AuthorityRotation> rotate(
            RotateAuthorityRequest request, String requestedBy, Optional<ClientCertificate> caller) {
        ClusterState state = log.applied().state();
        Optional<AuthorityRotation> current = state.access().rotation();
        Step step = requestedStep(request.getGoal(), current);
        requireLastingAccess(request.getGoal(), current, caller);
        if (current.isEmpty()) {
            if (!isStarting.compareAndSet(false, true)) {
                throw Refusals.refused("another request is starting a rotation: see 'clusterctl access list'");
            }
            return commands.requireConfirmed()
                    .thenCompose(confirmed -> start(state, step, request.getDryRun(), requestedBy))
                    .whenComplete((reply, failure) -> isStarting.set(false));
        }
        AuthorityRotation next = current.get().in(step);
        if (request.getDryRun() || step == current.get().step()) {
            return commands.requireConfirmed().thenApply(confirmed -> AccessCodec.toProto(next));
        }
        return record(state, next, step == Step.CANCELLING ? "cancelled" : "continued", requestedBy);
    }

    private static Step requestedStep(Goal goal, Optional<AuthorityRotation> current) {
        if (goal == Goal.GOAL_UNSPECIFIED || goal == Goal.UNRECOGNIZED) {
            throw Refusals.invalid("invalid value \"" + goal + "\" for goal: expected complete, prepare or cancel");
        }
        if (current.isEmpty()) {
            if (goal == Goal.GOAL_CANCEL) {
                throw Refusals.refused("no rotation of the certificate authority is in progress");
            }
            return goal == Goal.GOAL_PREPARE ? Step.PREPARING : Step.TRUSTING;
        }
        AuthorityRotation rotation = current.get();
        if (rotation.step() == Step.CANCELLING && goal != Goal.GOAL_CANCEL) {
            throw Refusals.refused(
                    "the previous rotation is being cancelled: run 'clusterctl access rotate-ca --cancel' to wait for that");
        }
        if (goal == Goal.GOAL_COMPLETE) {
            return rotation.isHeld() ? Step.TRUSTING : rotation.step();
        }
        if (goal == Goal.GOAL_PREPARE && rotation.isHeld()) {
            return rotation.step();
        }
        if (goal == Goal.GOAL_CANCEL && (rotation.canBeCancelled() || rotation.step() == Step.CANCELLING)) {
            return Step.CANCELLING;
        }
        throw Refusals.refused("the nodes are already switching to certificate authority " + rotation.authority()
                + ": run 'clusterctl access rotate-ca' to wait for the end of the rotation");
    }

    /** Refuses a request after which the caller could not even read the result. */
    private static void requireLastingAccess(
            Goal goal, Optional<AuthorityRotation> current, Optional<ClientCertificate> caller) {
        if (goal == Goal.GOAL_PREPARE || caller.isEmpty()) {
            return;
        }
        boolean isFromNewAuthority = current.map(AuthorityRotation::authority)
                .equals(Optional.of(caller.get().authority()));
        if (isFromNewAuthority == (goal == Goal.GOAL_CANCEL)) {
            throw Refusals.refused("this would invalidate the client certificate of "
                    + caller.get().name() + ", which this command uses: run the command as root on a node");
        }
    }

    /** Stores the new key on every member before the rotation is recorded, so that it survives the loss of any node. */
    private CompletableFuture<io.quorate.proto.v1.AuthorityRotation> start(
            ClusterState state, Step step, boolean isDryRun, String requestedBy) {
        NextAuthority next = NextAuthority.create();
        StoreAuthorityRequest request = StoreAuthorityRequest.newBuilder()
                .setAuthority(isDryRun ? "" : next.text())
                .build();
        Set<String> previous = new ConcurrentSkipListSet<>();
        return participants
                .call(
                        state.members().keySet(),
                        member -> member.store(request).thenAccept(reply -> previous.addAll(reply.getTrustedList())))
                .thenCompose(failures -> {
                    if (!failures.reasons().isEmpty()) {
                        throw Refusals.refused(
                                "every member must take part in a rotation of the certificate authority; "
                                        + String.join("; ", failures.describe()));
                    }
                    AuthorityRotation rotation = new AuthorityRotation(
                            step,
                            next.fingerprint(),
                            List.copyOf(previous),
                            state.access().revocations().size());
                    return isDryRun
                            ? CompletableFuture.completedFuture(AccessCodec.toProto(rotation).toBuilder()
                                    .clearAuthority()
                                    .build())
                            : record(state, rotation, "started", requestedBy);
                });
    }

    private CompletableFuture<io.quorate.proto.v1.AuthorityRotation> record(
            ClusterState state, AuthorityRotation next, String verb, String requestedBy) {
        return commands.apply(UpdateRotation.of(state, Optional.of(next)), applied -> {
            commands.recordRequest(verb + " the rotation to certificate authority " + next.authority(), requestedBy);
            return AccessCodec.toProto(next);
        });
    }
}

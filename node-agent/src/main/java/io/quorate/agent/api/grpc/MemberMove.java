package io.quorate.agent.api.grpc;

import io.quorate.agent.config.HostChange;
import io.quorate.agent.core.decision.operator.MemberRemoval;
import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.common.LegacyText;
import io.quorate.common.OperationKind;
import io.quorate.common.RefusalCode;
import io.quorate.common.status.InstanceHints;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.command.ClusterCommand.AddMember;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.MoveMemberReply;
import io.quorate.proto.v1.MoveMemberRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One request to change the addresses of a member. The member replaces itself under a new Raft identity.
 *
 * @param self the coordinator
 */
record MemberMove(NodeId self, ClusterView view, OperatorCommands commands, MoveMemberRequest request) {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final int MAX_POLLS = 100;

    /**
     * Returns the command for the move, or empty if the same move is already recorded and the node has not joined yet.
     *
     * @throws io.grpc.StatusRuntimeException if the request is invalid or refused
     */
    Optional<AddMember> command() {
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        Member before = memberIn(view.state());
        NodeId node = before.id();
        Member after = moved(before).withRaftIncarnation(view.state().lastRaftIncarnation() + 1);
        if (after.addresses().equals(before.addresses())) {
            if (before.moves() > 0 && !commands.isVoter(before)) {
                return Optional.empty();
            }
            throw Refusals.refused(node + " already has the addresses " + String.join(", ", before.addresses()));
        }
        if (!view.state().layout().hasMajority(voter -> !voter.equals(node))) {
            throw Refusals.refused("the cluster has no majority while " + node
                    + " is stopped: stop all nodes, and use 'quorate-agent recover-quorum --move' instead");
        }
        if (node.equals(self) || view.isReachable(node)) {
            String instance = view.seen(node)
                    .map(seen -> seen.status().remarks().instance())
                    .orElse("");
            throw Refusals.refused(
                    RefusalCode.MEMBER_REACHABLE,
                    node
                            + LegacyText.STILL_REACHABLE
                            + InstanceHints.forInstance(
                                    instance, ": stop the node with 'systemctl stop quorate-agent' first"));
        }
        Refusals.require(OperationConflicts.refusals(view, OperationKind.MEMBER_MOVE, node));
        Refusals.require(new MemberRemoval(view, self, node, Optional.of(after)).refusals());
        return Optional.of(new AddMember(after, Optional.of(node), requestedBy));
    }

    private Member moved(Member before) {
        if (!before.isData() && !request.getPostgresAddress().isEmpty()) {
            throw Refusals.invalid("invalid value \"" + request.getPostgresAddress()
                    + "\" for postgres: expected no address, because " + before.id() + " is a witness");
        }
        Member defaults;
        try {
            defaults = request.getHost().isEmpty() ? before : HostChange.of(before, request.getHost());
        } catch (IllegalArgumentException e) {
            throw Refusals.invalid(String.valueOf(e.getMessage()));
        }
        Member after = before.movedTo(
                grpcAddress("raft", request.getRaftAddress(), defaults.raftAddress()),
                grpcAddress("api", request.getApiAddress(), defaults.apiAddress()),
                request.getPostgresAddress().isEmpty()
                        ? defaults.postgresAddress()
                        : RequestChecks.address("postgres", request.getPostgresAddress()));
        if (Set.copyOf(after.addresses()).size() < after.addresses().size()) {
            throw Refusals.invalid("invalid value \"" + String.join(", ", after.addresses())
                    + "\" for the addresses of " + before.id() + ": expected a different port for each service");
        }
        return after;
    }

    private static String grpcAddress(String what, String given, String otherwise) {
        return given.isEmpty() ? otherwise : RequestChecks.grpcAddress(what, given);
    }

    private Member memberIn(ClusterState state) {
        return Objects.requireNonNull(state.members().get(RequestChecks.requiredNode(request.getNode(), state)));
    }

    MoveMemberReply reply(ClusterState state) {
        return MoveMemberReply.newBuilder()
                .setMember(MemberCodec.toProto(memberIn(state)))
                .setEndpoint(state.latestMember(self).map(Member::apiAddress).orElse(""))
                .build();
    }

    /** Delays the reply until the leader has changed the voters, so that success means that an old copy has no vote. */
    CompletableFuture<MoveMemberReply> replyWhenOldVoterIsRemoved(ClusterState state) {
        return awaitRemoval(state.formerMember(memberIn(state).id()), MAX_POLLS).thenApply(_ -> reply(state));
    }

    private CompletableFuture<Void> awaitRemoval(Optional<Member> former, int pollsLeft) {
        if (former.filter(commands::isVoter).isEmpty()) {
            // A later entry can be committed only after the change of the voters.
            return commands.requireConfirmed();
        }
        if (pollsLeft == 0) {
            throw Refusals.unknown("the move of " + request.getNode()
                    + " is recorded, but its old address is still a Raft voter: repeat the command");
        }
        return CompletableFuture.runAsync(
                        () -> {}, CompletableFuture.delayedExecutor(POLL.toMillis(), TimeUnit.MILLISECONDS))
                .thenCompose(_ -> awaitRemoval(former, pollsLeft - 1));
    }
}

package io.quorate.agent.api.grpc;

import io.quorate.agent.core.decision.operator.MemberPreflight;
import io.quorate.agent.core.decision.operator.MemberRemoval;
import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.agent.network.rpc.ApiIdentity;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.network.transport.CallerGate;
import io.quorate.agent.pki.JoinToken;
import io.quorate.agent.pki.MemberIncarnation;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.common.OperationKind;
import io.quorate.common.RefusalCode;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.AddMember;
import io.quorate.consensus.command.ClusterCommand.ChangeMember;
import io.quorate.consensus.command.ClusterCommand.RemoveMember;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import io.quorate.proto.v1.AddMemberReply;
import io.quorate.proto.v1.AddMemberRequest;
import io.quorate.proto.v1.ChangeMemberReply;
import io.quorate.proto.v1.ChangeMemberRequest;
import io.quorate.proto.v1.Equipment;
import io.quorate.proto.v1.InviteMemberReply;
import io.quorate.proto.v1.InviteMemberRequest;
import io.quorate.proto.v1.JoinReply;
import io.quorate.proto.v1.JoinRequest;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.MoveMemberReply;
import io.quorate.proto.v1.MoveMemberRequest;
import io.quorate.proto.v1.RemoveMemberReply;
import io.quorate.proto.v1.RemoveMemberRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Handles the API calls with which operators change the cluster membership and with which an added node joins. Only the
 * coordinator accepts these calls, apart from the request for a node's settings. The methods never block.
 */
final class MemberCalls {
    private final ApiIdentity identity;
    private final ClusterViews views;
    private final OperatorCommands commands;
    private final JoinProvisioner joinProvisioner;

    MemberCalls(ApiIdentity identity, ClusterViews views, OperatorCommands commands, JoinProvisioner joinProvisioner) {
        this.joinProvisioner = joinProvisioner;
        this.identity = identity;
        this.views = views;
        this.commands = commands;
    }

    CompletableFuture<AddMemberReply> add(AddMemberRequest request) {
        commands.requireCoordinator();
        ClusterState state = views.now().state();
        Member member = member(request.getMember(), state);
        if (request.getNeedsInvitation()) {
            requireTls();
            // Check that a join token can be created. This token is discarded.
            joinProvisioner.issueJoinToken(member.id(), MemberIncarnation.of(member, state));
        }
        Optional<NodeId> leaving = RequestChecks.node("in_place_of", request.getInPlaceOf());
        leaving.ifPresent(node -> requireMayLeave(node, Optional.of(member)));
        if (member.isData()
                && leaving.flatMap(state::latestMember).filter(Member::isData).isEmpty()) {
            requireCapacity(views.now());
        }
        AddMember command = new AddMember(member, leaving, RequestChecks.requestedBy(request.getRequestedBy()));
        AddMemberReply reply = AddMemberReply.newBuilder()
                .setMember(MemberCodec.toProto(member))
                .build();
        return request.getDryRun() ? dryRun(command, _ -> reply) : commands.apply(command, _ -> reply);
    }

    CompletableFuture<MoveMemberReply> move(MoveMemberRequest request) {
        commands.requireCoordinator();
        commands.requireFormat(ClusterCommand.RECONFIGURATION_FORMAT);
        MemberMove move = new MemberMove(identity.node(), views.now(), commands, request);
        Optional<AddMember> command = move.command();
        if (request.getDryRun()) {
            return command.map(change -> dryRun(change, move::reply))
                    .orElseGet(() -> confirmed().thenApply(move::reply));
        }
        return command.map(change -> commands.apply(change, state -> state))
                .orElseGet(this::confirmed)
                .thenCompose(move::replyWhenOldVoterIsRemoved);
    }

    CompletableFuture<RemoveMemberReply> remove(RemoveMemberRequest request) {
        commands.requireCoordinator();
        NodeId node = RequestChecks.requiredNode(request.getNode(), views.now().state());
        requireMayLeave(node, Optional.empty());
        RemoveMember command = new RemoveMember(node, RequestChecks.requestedBy(request.getRequestedBy()));
        RemoveMemberReply reply = RemoveMemberReply.getDefaultInstance();
        return request.getDryRun() ? dryRun(command, _ -> reply) : commands.apply(command, _ -> reply);
    }

    CompletableFuture<ChangeMemberReply> change(ChangeMemberRequest request) {
        commands.requireCoordinator();
        NodeId node = RequestChecks.requiredNode(request.getNode(), views.now().state());
        ChangeMember command =
                new ChangeMember(change(node, request), RequestChecks.requestedBy(request.getRequestedBy()));
        Refusals.require(OperationConflicts.refusals(views.now(), OperationKind.MEMBER_CHANGE, node));
        if (!request.getFewStandbys()) {
            MemberPreflight.check(views.now(), command.change()).ifPresent(refusal -> {
                throw Refusals.refused(refusal + " (use --few-standbys to proceed anyway)");
            });
        }
        return request.getDryRun()
                ? dryRun(command, state -> changed(state, node))
                : commands.apply(command, state -> changed(state, node));
    }

    private static Member.Change change(NodeId node, ChangeMemberRequest request) {
        Member.Change change;
        try {
            change = MemberCodec.change(node, request);
        } catch (IllegalArgumentException wrong) {
            throw Refusals.invalid(String.valueOf(wrong.getMessage()));
        }
        if (change.isEmpty()) {
            throw Refusals.invalid(
                    "no change was specified for " + node + ": specify " + Member.Change.CHANGEABLE_PROPERTIES);
        }
        return change;
    }

    private static ChangeMemberReply changed(ClusterState state, NodeId node) {
        ChangeMemberReply.Builder reply = ChangeMemberReply.newBuilder();
        Optional.ofNullable(state.members().get(node)).map(MemberCodec::toProto).ifPresent(reply::setMember);
        return reply.build();
    }

    /**
     * Creates a join token for a member. The token does not have to be stored, because it is valid until that member
     * has joined.
     */
    CompletableFuture<InviteMemberReply> invite(InviteMemberRequest request) {
        commands.requireCoordinator();
        requireTls();
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        return confirmed().thenApply(state -> {
            Member member = joining(state, request.getNode());
            InviteMemberReply reply = InviteMemberReply.newBuilder()
                    .setInvitation(joinProvisioner
                            .issueJoinToken(member.id(), MemberIncarnation.of(member, state))
                            .text())
                    .setEndpoint(Optional.ofNullable(state.members().get(identity.node()))
                            .map(Member::apiAddress)
                            .orElse(""))
                    .build();
            commands.recordRequest("created a join token for " + member.id(), requestedBy);
            return reply;
        });
    }

    /**
     * Rejects a call that was not authenticated with TLS. During the migration to TLS, all other requests are accepted
     * over plaintext, but secrets remain valid after the migration has finished.
     */
    private static void requireTls() {
        if (CallerGate.caller().isEmpty()) {
            throw Refusals.refused(
                    "a join token gives access to the cluster's secrets and is issued only over TLS. Finish the migration to TLS first ('clusterctl status' lists the remaining nodes), then pass a client certificate file with --access, or run the command on a node. To add a member without TLS, specify --raft, --api and --postgres, copy the agent configuration file and the secrets to the new machine, and run 'quorate-agent join --endpoints' there");
        }
    }

    /**
     * Returns what an added node needs to join. A majority first confirms that this node is still the coordinator,
     * because it may have been replaced.
     */
    CompletableFuture<JoinReply> join(JoinRequest request) {
        if (request.getSettingsOnly()) {
            return CompletableFuture.completedFuture(ownSettings());
        }
        commands.requireCoordinator();
        Optional<JoinToken> joinToken = JoinProvisioner.currentJoinToken();
        if (joinToken.isEmpty() && !request.getCluster().equals(identity.cluster())) {
            throw Refusals.invalid("invalid value \"" + request.getCluster() + "\" for cluster: expected \""
                    + identity.cluster() + "\", the cluster of this node");
        }
        if (request.hasDamaged()) {
            VoterRepair repair = VoterRepair.of(commands, request);
            return request.hasKept() ? repair.recordKept(confirmed(), request) : repair.carryOut(confirmed());
        }
        String node = joinToken.map(token -> token.node().name()).orElse(request.getNode());
        Optional<Equipment.Builder> secrets = joinToken.map(_ -> joinProvisioner.secrets());
        return confirmed().thenApply(state -> {
            Member member = joining(state, node);
            joinToken.ifPresent(shown -> requireCurrentIncarnation(shown, MemberIncarnation.of(member, state)));
            JoinReply.Builder reply = JoinReply.newBuilder()
                    .setMember(MemberCodec.toProto(member))
                    .setRecoveryOrder(joinProvisioner.recoveryOrder());
            if (secrets.isPresent()) {
                reply.setEquipment(JoinProvisioner.withState(secrets.get(), state));
                commands.recordRequest("sent the cluster's secrets to joining node " + node, node + " (invited)");
            }
            return reply.build();
        });
    }

    /** Returns this node's settings to a host whose join token is valid in the state that this node has applied. */
    private JoinReply ownSettings() {
        JoinToken token = JoinProvisioner.currentJoinToken()
                .orElseThrow(
                        () -> Refusals.refused("the settings of a node are sent only to a host with a join token"));
        ClusterState state = views.now().state();
        Member member = joining(state, token.node().name());
        requireCurrentIncarnation(token, MemberIncarnation.of(member, state));
        return JoinReply.newBuilder()
                .setMember(MemberCodec.toProto(member))
                .setEquipment(JoinProvisioner.withState(joinProvisioner.settings(), state))
                .build();
    }

    /**
     * Rejects a join token that was issued for an earlier incarnation of the member, so that the machine that used it
     * cannot fetch the secrets again.
     */
    private static void requireCurrentIncarnation(JoinToken token, MemberIncarnation incarnation) {
        if (!token.incarnation().equals(incarnation)) {
            throw Refusals.refused("the join token for " + token.node()
                    + " was issued before the member was added again: run 'clusterctl member invite " + token.node()
                    + "' to get a new token");
        }
    }

    /**
     * Returns the member with the given name, and rejects the call unless that member was added and has not joined yet.
     */
    private Member joining(ClusterState state, String name) {
        Member member = RequestChecks.node("node", name)
                .flatMap(node -> Optional.ofNullable(state.members().get(node)))
                .orElseThrow(() -> Refusals.refused(
                        name + " has not been added to the cluster: run 'clusterctl member add " + name + "' first"));
        if (member.raftIncarnation() == Member.FIRST_INCARNATION) {
            throw Refusals.refused(member.id()
                    + " is an initial member of the cluster and cannot join. If it has lost its disks, run 'clusterctl member replace "
                    + member.id() + "' to add it again");
        }
        if (commands.isVoter(member)) {
            throw Refusals.refused(member.id()
                    + " has already joined. If it has since lost its disks or its Raft log, and with them its Raft votes, run 'clusterctl member replace "
                    + member.id() + "' to add it again");
        }
        return member;
    }

    /** Applies the command to a copy of the current state without proposing it, for a dry run. */
    private <T> CompletableFuture<T> dryRun(ClusterCommand command, Function<ClusterState, T> reply) {
        return confirmed().thenApply(state -> {
            Transition transition = ClusterStateMachine.apply(state, command);
            transition.rejection().ifPresent(rejection -> {
                throw Refusals.refused(rejection, command, state);
            });
            return reply.apply(transition.state());
        });
    }

    private CompletableFuture<ClusterState> confirmed() {
        return commands.requireConfirmed().thenApply(_ -> views.now().state());
    }

    /** Builds the member from the request, with its addresses in normalized form. */
    private static Member member(io.quorate.proto.v1.Member message, ClusterState state) {
        // A name keeps its number of moves, because an old copy may still use a lower one.
        int moves = Optional.of(message.getName())
                .filter(NodeId::isValid)
                .flatMap(name -> state.latestMember(new NodeId(name)))
                .map(Member::moves)
                .orElse(0);
        boolean isWitness = message.getKind() == MemberKind.MEMBER_KIND_WITNESS;
        io.quorate.proto.v1.Member.Builder member = message.toBuilder()
                .setRaftAddress(RequestChecks.grpcAddress("raft", message.getRaftAddress()))
                .setApiAddress(RequestChecks.grpcAddress("api", message.getApiAddress()))
                .setPostgresAddress(isWitness ? "" : RequestChecks.address("postgres", message.getPostgresAddress()))
                .setRaftIncarnation(state.lastRaftIncarnation() + 1)
                .setMoves(moves)
                .clearRepairedRaftIncarnation()
                .setMaintenanceAsked(false);
        try {
            return MemberCodec.fromProto(member.build());
        } catch (CodecException e) {
            throw Refusals.invalid(String.valueOf(e.getMessage()));
        }
    }

    private void requireMayLeave(NodeId node, Optional<Member> successor) {
        Refusals.require(OperationConflicts.refusals(views.now(), OperationKind.MEMBER_CHANGE, node));
        MemberRemoval removal = new MemberRemoval(views.now(), identity.node(), node, successor);
        Refusals.require(
                removal.replacesReachableNode() ? RefusalCode.MEMBER_REACHABLE : RefusalCode.OTHER, removal.refusals());
    }

    /** Checks that every server could serve one more standby, which would otherwise take the slot of a synchronous one. */
    private static void requireCapacity(ClusterView view) {
        int standbys = view.dataMembersExcept(Optional.empty()).size();
        if (standbys <= SettingsRules.OWN_SLOTS) {
            return;
        }
        Refusals.require(NodeSettings.refusals(view.state().postgresSettings().settings(), standbys).stream()
                .map(refusal -> refusal + ": change it with 'clusterctl settings set' first")
                .toList());
        if (view.promotableExcept(Optional.empty()).stream()
                .flatMap(member -> view.fresh(member.id()).stream())
                .anyMatch(status -> status.remarks().isRestartPending())) {
            throw Refusals.refused(
                    "the servers may not have enough WAL senders and replication slots yet: run 'clusterctl restart --pending' first");
        }
    }
}

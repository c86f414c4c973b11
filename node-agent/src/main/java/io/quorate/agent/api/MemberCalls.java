package io.quorate.agent.api;

import io.quorate.agent.decision.operator.MemberPreflight;
import io.quorate.agent.decision.operator.MemberRemoval;
import io.quorate.agent.pki.Invitation;
import io.quorate.agent.pki.MemberLife;
import io.quorate.agent.rpc.ApiIdentity;
import io.quorate.agent.rpc.ClusterViews;
import io.quorate.agent.rpc.OperatorCommands;
import io.quorate.agent.rpc.Refusals;
import io.quorate.agent.rpc.RequestChecks;
import io.quorate.agent.transport.CallerGate;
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
import io.quorate.proto.v1.RemoveMemberReply;
import io.quorate.proto.v1.RemoveMemberRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Who belongs to the cluster, as operators change it, and what a node is told that was added. Answered by the coordinator; never blocks. */
final class MemberCalls {
    private final ApiIdentity identity;
    private final ClusterViews views;
    private final OperatorCommands commands;
    private final Newcomers newcomers;

    MemberCalls(ApiIdentity identity, ClusterViews views, OperatorCommands commands, Newcomers newcomers) {
        this.newcomers = newcomers;
        this.identity = identity;
        this.views = views;
        this.commands = commands;
    }

    CompletableFuture<AddMemberReply> add(AddMemberRequest request) {
        commands.requireCoordinator();
        ClusterState state = views.now().state();
        Member member = member(request.getMember(), state.lastRaftIncarnation() + 1);
        if (request.getNeedsInvitation()) {
            requireTls();
            // Tried, and given to nobody.
            newcomers.invite(member.id(), MemberLife.of(member, state));
        }
        Optional<NodeId> leaving = RequestChecks.node("in_place_of", request.getInPlaceOf());
        leaving.ifPresent(node -> requireMayLeave(node, Optional.of(member.id())));
        AddMember command = new AddMember(member, leaving, RequestChecks.requestedBy(request.getRequestedBy()));
        AddMemberReply reply = AddMemberReply.newBuilder()
                .setMember(MemberCodec.toProto(member))
                .build();
        return request.getDryRun() ? tried(command, unused -> reply) : commands.apply(command, unused -> reply);
    }

    CompletableFuture<RemoveMemberReply> remove(RemoveMemberRequest request) {
        commands.requireCoordinator();
        NodeId node = RequestChecks.requiredNode(request.getNode(), views.now().state());
        requireMayLeave(node, Optional.empty());
        RemoveMember command = new RemoveMember(node, RequestChecks.requestedBy(request.getRequestedBy()));
        RemoveMemberReply reply = RemoveMemberReply.getDefaultInstance();
        return request.getDryRun() ? tried(command, unused -> reply) : commands.apply(command, unused -> reply);
    }

    CompletableFuture<ChangeMemberReply> change(ChangeMemberRequest request) {
        commands.requireCoordinator();
        NodeId node = RequestChecks.requiredNode(request.getNode(), views.now().state());
        ChangeMember command =
                new ChangeMember(change(node, request), RequestChecks.requestedBy(request.getRequestedBy()));
        if (!request.getFewStandbys()) {
            MemberPreflight.check(views.now(), command.change()).ifPresent(refusal -> {
                throw Refusals.refused(refusal + " (--few-standbys accepts that)");
            });
        }
        return request.getDryRun()
                ? tried(command, state -> changed(state, node))
                : commands.apply(command, state -> changed(state, node));
    }

    private static Member.Change change(NodeId node, ChangeMemberRequest request) {
        Member.Change change;
        try {
            change = MemberCodec.change(node, request);
        } catch (IllegalArgumentException wrong) {
            throw Refusals.invalid(String.valueOf(wrong.getMessage()));
        }
        if (change.isNone()) {
            throw Refusals.invalid("nothing to change of " + node + ": expected " + Member.Change.CHOICE);
        }
        return change;
    }

    private static ChangeMemberReply changed(ClusterState state, NodeId node) {
        ChangeMemberReply.Builder reply = ChangeMemberReply.newBuilder();
        Optional.ofNullable(state.members().get(node)).map(MemberCodec::toProto).ifPresent(reply::setMember);
        return reply.build();
    }

    /** Nobody has to remember an invitation: it is good for a member until that has joined. */
    CompletableFuture<InviteMemberReply> invite(InviteMemberRequest request) {
        commands.requireCoordinator();
        requireTls();
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        return confirmed().thenApply(state -> {
            Member member = joining(state, request.getNode());
            InviteMemberReply reply = InviteMemberReply.newBuilder()
                    .setInvitation(newcomers
                            .invite(member.id(), MemberLife.of(member, state))
                            .text())
                    .setEndpoint(Optional.ofNullable(state.members().get(identity.node()))
                            .map(Member::apiAddress)
                            .orElse(""))
                    .build();
            commands.noteOrder("invites the machine of " + member.id(), requestedBy);
            return reply;
        });
    }

    /** Until a change to TLS has ended, plaintext may order everything else; but secrets stay good for longer. */
    private static void requireTls() {
        if (CallerGate.caller().isEmpty()) {
            throw Refusals.refused(
                    "an invitation leads to the cluster's secrets, and is given by TLS only: finish the change"
                            + " to TLS first ('clusterctl status' names who is left), then name a file with --access, or ask on a node."
                            + " Without TLS a member is added by --raft, --api and --postgres; its machine gets the agent's file and"
                            + " the secrets from you, and runs 'quorate-agent join --endpoints'");
        }
    }

    /** A majority confirms first that this node still coordinates: it may have been replaced since. */
    CompletableFuture<JoinReply> join(JoinRequest request) {
        commands.requireCoordinator();
        Optional<Invitation> invited = Newcomers.invitation();
        if (invited.isEmpty() && !request.getCluster().equals(identity.cluster())) {
            throw Refusals.invalid(
                    "cluster is '" + request.getCluster() + "': this is a node of '" + identity.cluster() + "'");
        }
        String node = invited.map(shown -> shown.node().name()).orElse(request.getNode());
        Optional<Equipment.Builder> secrets = invited.map(unused -> newcomers.secrets());
        return confirmed().thenApply(state -> {
            Member member = joining(state, node);
            invited.ifPresent(shown -> requirePresent(shown, MemberLife.of(member, state)));
            JoinReply.Builder reply = JoinReply.newBuilder()
                    .setMember(MemberCodec.toProto(member))
                    .setRecoveryOrder(newcomers.recoveryOrder());
            if (secrets.isPresent()) {
                reply.setEquipment(Newcomers.with(secrets.get(), state.members().values()));
                commands.noteOrder("gives the cluster's secrets to the machine of " + node, node + " (invited)");
            }
            return reply.build();
        });
    }

    /** Whoever was invited as a former life of the member, and has got the secrets then, gets no more by it. */
    private static void requirePresent(Invitation shown, MemberLife life) {
        if (!shown.life().equals(life)) {
            throw Refusals.refused("the invitation for " + shown.node() + " was made before " + shown.node()
                    + " was taken in anew: 'clusterctl member invite " + shown.node() + "' prints a new one");
        }
    }

    /** A member that has not joined yet. */
    private Member joining(ClusterState state, String name) {
        Member member = RequestChecks.node("node", name)
                .flatMap(node -> Optional.ofNullable(state.members().get(node)))
                .orElseThrow(() -> Refusals.refused(
                        name + " has not been added to the cluster: do that first, with 'clusterctl member add " + name
                                + "'"));
        if (member.raftIncarnation() == Member.FIRST_INCARNATION) {
            throw Refusals.refused(member.id()
                    + " belongs to the cluster from its beginning on. If its disks are lost: 'clusterctl member replace "
                    + member.id() + "' takes it in anew");
        }
        if (commands.isVoter(member)) {
            throw Refusals.refused(member.id()
                    + " has joined already. If its disks, or its Raft log, are lost since, what it has voted"
                    + " for is forgotten: 'clusterctl member replace " + member.id() + "' takes it in anew");
        }
        return member;
    }

    /** What the log would answer now. */
    private <T> CompletableFuture<T> tried(ClusterCommand command, Function<ClusterState, T> reply) {
        return confirmed().thenApply(state -> {
            Transition transition = ClusterStateMachine.apply(state, command);
            transition.rejection().ifPresent(rejection -> {
                throw Refusals.refused(rejection);
            });
            return reply.apply(transition.state());
        });
    }

    private CompletableFuture<ClusterState> confirmed() {
        return commands.requireConfirmed().thenApply(unused -> views.now().state());
    }

    /** As it is written everywhere else, whatever was typed. */
    private static Member member(io.quorate.proto.v1.Member message, int incarnation) {
        boolean isWitness = message.getKind() == MemberKind.MEMBER_KIND_WITNESS;
        io.quorate.proto.v1.Member.Builder member = message.toBuilder()
                .setRaftAddress(RequestChecks.address("raft", message.getRaftAddress()))
                .setApiAddress(RequestChecks.address("api", message.getApiAddress()))
                .setPostgresAddress(isWitness ? "" : RequestChecks.address("postgres", message.getPostgresAddress()))
                .setRaftIncarnation(incarnation)
                .setMaintenanceAsked(false);
        try {
            return MemberCodec.fromProto(member.build());
        } catch (CodecException e) {
            throw Refusals.invalid(String.valueOf(e.getMessage()));
        }
    }

    private void requireMayLeave(NodeId node, Optional<NodeId> successor) {
        Refusals.require(new MemberRemoval(views.now(), identity.node(), node, successor).refusals());
    }
}

package io.quorate.agent.app.bootstrap;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.JoinProvisioner;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.pki.JoinToken;
import io.quorate.agent.pki.MemberIncarnation;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.GetStatusRequest;
import io.quorate.proto.v1.JoinReply;
import io.quorate.proto.v1.JoinRequest;
import io.quorate.proto.v1.ProbeRequest;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Serves the cluster API during the bootstrap. It reports that the cluster does not exist yet, and lets the machines of
 * the initial members join. A join token can be reused during the bootstrap, and is spent afterwards, because the
 * bootstrap required a response from every member.
 */
final class BootstrapJoinService extends ClusterServiceGrpc.ClusterServiceImplBase {
    private final AgentConfig config;
    private final ProbeResponder responder;
    private final JoinProvisioner joinTokens;

    BootstrapJoinService(AgentConfig config, ProbeResponder responder) {
        this.config = config;
        this.responder = responder;
        this.joinTokens = new JoinProvisioner(config, "");
    }

    @Override
    public void join(JoinRequest request, StreamObserver<JoinReply> reply) {
        try {
            JoinReply answer = answer(JoinProvisioner.currentJoinToken());
            reply.onNext(answer);
            reply.onCompleted();
        } catch (StatusRuntimeException refused) {
            reply.onError(refused);
        }
    }

    /** Rejects status requests, because the cluster does not exist yet. */
    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ClusterStatus> reply) {
        String nodes =
                config.members().stream().map(member -> member.id().name()).collect(Collectors.joining(", "));
        reply.onError(Status.UNAVAILABLE
                .withDescription("cluster " + config.cluster() + " is being created, which requires the agents of "
                        + nodes + ": each agent's log shows which nodes it is waiting for")
                .asRuntimeException());
    }

    private JoinReply answer(Optional<JoinToken> token) {
        JoinToken presented = token.orElseThrow(() -> refused("cluster " + config.cluster()
                + " is being created: until that is complete, a machine needs a join token to join"));
        NodeId node = presented.node();
        if (!presented.incarnation().equals(MemberIncarnation.INITIAL)) {
            throw refused(
                    "the join token for " + node + " was issued for an existing cluster " + config.cluster()
                            + ", but that cluster is only being created now: repeat the 'quorate-agent init' command to print a new token");
        }
        Member member = config.members().stream()
                .filter(each -> each.id().equals(node))
                .findFirst()
                .orElseThrow(() -> refused(node + " is not one of the initial members of cluster " + config.cluster()
                        + ": add it after the cluster has been created"));
        if (responder.answer(ProbeRequest.getDefaultInstance()).getInitialised()) {
            throw refused("cluster " + config.cluster() + " has already been created with " + node
                    + " as a member: the join token is no longer valid");
        }
        return JoinReply.newBuilder()
                .setMember(MemberCodec.toProto(member))
                .setEquipment(JoinProvisioner.withMembers(joinTokens.secrets(), config.members()))
                .build();
    }

    private static StatusRuntimeException refused(String why) {
        return Status.FAILED_PRECONDITION.withDescription(why).asRuntimeException();
    }
}

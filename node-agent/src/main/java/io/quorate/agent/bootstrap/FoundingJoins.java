package io.quorate.agent.bootstrap;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.Newcomers;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.pki.Invitation;
import io.quorate.agent.pki.MemberLife;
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
 * Tells people that the cluster does not stand yet, and makes nodes of the machines with which the cluster is to be founded. An invitation may be shown again as long as that lasts; with the
 * founding it is spent: that took the answers of all.
 */
final class FoundingJoins extends ClusterServiceGrpc.ClusterServiceImplBase {
    private final AgentConfig config;
    private final ProbeResponder responder;
    private final Newcomers newcomers;

    FoundingJoins(AgentConfig config, ProbeResponder responder) {
        this.config = config;
        this.responder = responder;
        this.newcomers = new Newcomers(config, "");
    }

    @Override
    public void join(JoinRequest request, StreamObserver<JoinReply> reply) {
        try {
            JoinReply answer = answer(Newcomers.invitation());
            reply.onNext(answer);
            reply.onCompleted();
        } catch (StatusRuntimeException refused) {
            reply.onError(refused);
        }
    }

    /** Whoever looks at a cluster that does not stand yet. */
    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ClusterStatus> reply) {
        String nodes =
                config.members().stream().map(member -> member.id().name()).collect(Collectors.joining(", "));
        reply.onError(Status.UNAVAILABLE
                .withDescription("cluster " + config.cluster() + " is being founded, which takes the agents of " + nodes
                        + ": the log of each says whom it waits for")
                .asRuntimeException());
    }

    private JoinReply answer(Optional<Invitation> invited) {
        Invitation shown = invited.orElseThrow(() -> refused("cluster " + config.cluster()
                + " is being founded: until it stands, only machines with an invitation join"));
        NodeId node = shown.node();
        if (!shown.life().equals(MemberLife.FOUNDER)) {
            throw refused("the invitation for " + node + " was made when cluster " + config.cluster()
                    + " stood, and it is being founded now: the same 'quorate-agent init' prints a new one");
        }
        Member member = config.members().stream()
                .filter(each -> each.id().equals(node))
                .findFirst()
                .orElseThrow(() -> refused(node + " is not among the nodes with which cluster " + config.cluster()
                        + " is being founded: add it when the cluster stands"));
        if (responder.answer(ProbeRequest.getDefaultInstance()).getInitialised()) {
            throw refused("cluster " + config.cluster() + " has been founded, and " + node
                    + " with it: the invitation is spent");
        }
        return JoinReply.newBuilder()
                .setMember(MemberCodec.toProto(member))
                .setEquipment(Newcomers.with(newcomers.secrets(), config.members()))
                .build();
    }

    private static StatusRuntimeException refused(String why) {
        return Status.FAILED_PRECONDITION.withDescription(why).asRuntimeException();
    }
}

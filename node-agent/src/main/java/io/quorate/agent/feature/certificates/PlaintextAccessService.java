package io.quorate.agent.feature.certificates;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.proto.v1.AccessServiceGrpc;
import io.quorate.proto.v1.AuthorityRotation;
import io.quorate.proto.v1.GetNodeAccessRequest;
import io.quorate.proto.v1.NodeAccess;
import io.quorate.proto.v1.RevokeAccessReply;
import io.quorate.proto.v1.RevokeAccessRequest;
import io.quorate.proto.v1.RotateAuthorityRequest;
import io.quorate.proto.v1.StoreAuthorityReply;
import io.quorate.proto.v1.StoreAuthorityRequest;

/** Refuses the calls that concern credentials on an agent that does not use TLS. */
public final class PlaintextAccessService extends AccessServiceGrpc.AccessServiceImplBase {

    @Override
    public void revokeAccess(RevokeAccessRequest request, StreamObserver<RevokeAccessReply> reply) {
        refuse(reply);
    }

    @Override
    public void rotateAuthority(RotateAuthorityRequest request, StreamObserver<AuthorityRotation> reply) {
        refuse(reply);
    }

    @Override
    public void getNodeAccess(GetNodeAccessRequest request, StreamObserver<NodeAccess> reply) {
        refuse(reply);
    }

    @Override
    public void storeAuthority(StoreAuthorityRequest request, StreamObserver<StoreAuthorityReply> reply) {
        refuse(reply);
    }

    private static void refuse(StreamObserver<?> reply) {
        reply.onError(Refusals.refused("the agent does not use TLS, so it checks no certificates: enable TLS first"));
    }
}

package io.quorate.client;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DemoteClusterRequest;
import io.quorate.proto.v1.ForgetSourceRequest;
import io.quorate.proto.v1.PromoteClusterRequest;
import io.quorate.proto.v1.StandbyClusterReply;
import io.quorate.proto.v1.StandbyClusterServiceGrpc;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Sends the requests that promote or demote a whole cluster to one of its voting data nodes. */
public final class StandbyClusterRequests {
    private static final int TIMEOUT_SECONDS = 20;

    private final Channels channels;
    private final ClusterStatus status;
    private final String node;

    StandbyClusterRequests(Channels channels, ClusterStatus status, String node) {
        this.channels = channels;
        this.status = status;
        this.node = node;
    }

    public Outcome<StandbyClusterReply> promote(PromoteClusterRequest request) {
        return ask(StandbyClusterServiceGrpc.getPromoteMethod(), request);
    }

    public Outcome<StandbyClusterReply> demote(DemoteClusterRequest request) {
        return ask(StandbyClusterServiceGrpc.getDemoteMethod(), request);
    }

    public Outcome<StandbyClusterReply> forget(ForgetSourceRequest request) {
        return ask(StandbyClusterServiceGrpc.getForgetMethod(), request);
    }

    private <Q> Outcome<StandbyClusterReply> ask(MethodDescriptor<Q, StandbyClusterReply> method, Q request) {
        Outcome<StandbyClusterReply> answer = MemberRequests.ask(
                        channels,
                        method,
                        request,
                        MemberRequests.addresses(status, Set.of(node)),
                        Deadline.after(TIMEOUT_SECONDS, TimeUnit.SECONDS))
                .getOrDefault(node, new Outcome.Unreached<>("the address of the agent of " + node + " is unknown"));
        return answer instanceof Outcome.Refused<StandbyClusterReply> refused
                        && refused.reason().startsWith("Method not found")
                ? new Outcome.Refused<>("the agent of " + node + " is too old for this command: upgrade it")
                : answer;
    }
}

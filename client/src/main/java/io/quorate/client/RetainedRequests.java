package io.quorate.client;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DeleteRetainedRequest;
import io.quorate.proto.v1.GetRetainedRequest;
import io.quorate.proto.v1.RetainedItems;
import io.quorate.proto.v1.RetainedServiceGrpc;
import java.time.Duration;
import java.util.Set;
import java.util.SortedMap;

/** Sends the requests that concern the data that the nodes have retained. */
public final class RetainedRequests {
    private final Channels channels;

    RetainedRequests(Channels channels) {
        this.channels = channels;
    }

    /** Returns the retained data of each of the given nodes, by node name. */
    public SortedMap<String, Outcome<RetainedItems>> list(ClusterStatus status, Set<String> nodes, Duration timeout) {
        return MemberRequests.askEach(
                channels,
                status,
                nodes,
                RetainedServiceGrpc.getGetRetainedMethod(),
                GetRetainedRequest.getDefaultInstance(),
                timeout);
    }

    /** Asks a node to delete retained data, or only to check whether it can. Returns Done with the affected items. */
    public Outcome<RetainedItems> delete(
            ClusterStatus status, String node, DeleteRetainedRequest request, Duration timeout) {
        return MemberRequests.askEach(
                        channels, status, Set.of(node), RetainedServiceGrpc.getDeleteRetainedMethod(), request, timeout)
                .values()
                .iterator()
                .next();
    }
}

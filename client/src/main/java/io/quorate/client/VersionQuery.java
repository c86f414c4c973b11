package io.quorate.client;

import io.grpc.Deadline;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.GetVersionRequest;
import io.quorate.proto.v1.VersionReply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Queries the version of every agent, and reports which agents did not respond. */
final class VersionQuery {
    private VersionQuery() {}

    static List<AgentVersion> ask(Channels channels, List<Endpoint> endpoints, Deadline deadline) {
        List<AgentVersion> versions = new ArrayList<>();
        try (ParallelCall<GetVersionRequest, VersionReply> inquiry = new ParallelCall<>(
                channels, ClusterServiceGrpc.getGetVersionMethod(), GetVersionRequest.getDefaultInstance(), deadline)) {
            endpoints.forEach(inquiry::ask);
            while (!inquiry.outstanding().isEmpty()) {
                Optional<ParallelCall.Reply<VersionReply>> reply = inquiry.next(deadline);
                if (reply.isEmpty()) {
                    break;
                }
                versions.add(versionOf(reply.get()));
            }
            inquiry.outstanding()
                    .forEach(silent -> versions.add(new AgentVersion.Silent(silent, CallResult.TIMED_OUT)));
        }
        versions.sort(Comparator.comparingInt(version -> endpoints.indexOf(version.endpoint())));
        return versions;
    }

    private static AgentVersion versionOf(ParallelCall.Reply<VersionReply> reply) {
        return reply.message()
                .<AgentVersion>map(version -> new AgentVersion.Told(reply.endpoint(), version))
                .orElseGet(() ->
                        new AgentVersion.Silent(reply.endpoint(), reply.end().reason()));
    }
}

package io.quorate.client;

import io.grpc.Deadline;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.CheckNodeRequest;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Asks the agents of all members in parallel to check their nodes, and estimates the offsets between their clocks. */
final class NodeCheckQuery {
    private NodeCheckQuery() {}

    /** Returns the result for every member, by name, no later than the deadline. */
    static SortedMap<String, NodeAnswer> ask(Channels channels, ClusterStatus status, Deadline deadline) {
        SortedMap<String, NodeAnswer> answers = new TreeMap<>();
        Map<Endpoint, String> names = new HashMap<>();
        for (MemberStatus member : status.getMembersList()) {
            String name = member.getMember().getName();
            Optional<Endpoint> address = StatusSurvey.addressOf(member);
            address.ifPresent(endpoint -> names.put(endpoint, name));
            answers.put(
                    name,
                    unreached(
                            address.isPresent() ? CallResult.TIMED_OUT : "the address of the node's agent is unknown"));
        }
        try (ParallelCall<CheckNodeRequest, CheckNodeReply> inquiry = new ParallelCall<>(
                channels, ClusterServiceGrpc.getCheckNodeMethod(), CheckNodeRequest.getDefaultInstance(), deadline)) {
            names.keySet().forEach(inquiry::ask);
            while (!inquiry.outstanding().isEmpty()) {
                Optional<ParallelCall.Reply<CheckNodeReply>> reply = inquiry.next(deadline);
                if (reply.isEmpty()) {
                    break;
                }
                names.computeIfPresent(reply.get().endpoint(), (endpoint, name) -> {
                    answers.put(name, answerOf(reply.get()));
                    return name;
                });
            }
        }
        return answers;
    }

    private static NodeAnswer unreached(String reason) {
        return new NodeAnswer(new Outcome.Unreached<>(reason), 0, 0);
    }

    /**
     * Estimates the agent's clock with Cristian's algorithm, which assumes that the request and the response took
     * equally long.
     */
    private static NodeAnswer answerOf(ParallelCall.Reply<CheckNodeReply> reply) {
        long agentsMs = reply.message().map(CheckNodeReply::getTookMs).orElse(0L);
        long roundTripMs = Math.max(0, TimeUnit.NANOSECONDS.toMillis(reply.endedAt() - reply.askedAt()) - agentsMs);
        long clockMs = reply.message().map(CheckNodeReply::getClockMs).orElse(0L);
        return new NodeAnswer(
                MemberRequests.outcomeOf(reply),
                clockMs + roundTripMs / 2 - TimeUnit.NANOSECONDS.toMillis(reply.endedAt()),
                roundTripMs / 2 + 1);
    }
}

package io.quorate.agent.feature.certificates;

import io.grpc.Status;
import io.quorate.agent.network.rpc.CallFailure;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Sends a request of a rotation to several members in parallel.
 *
 * @param participant returns the participant for a member, which may be this node
 */
record Participants(Function<NodeId, RotationParticipant> participant) {
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The reason for each member that did not confirm the request, by name. */
    record Failures(Map<NodeId, String> reasons) {
        List<String> describe() {
            return reasons.entrySet().stream()
                    .map(each -> each.getKey() + ": " + each.getValue())
                    .toList();
        }
    }

    /** Calls the members. The future completes within {@link #TIMEOUT}, and never exceptionally. */
    CompletableFuture<Failures> call(
            Collection<NodeId> members, Function<RotationParticipant, CompletableFuture<?>> request) {
        Map<NodeId, String> reasons = new ConcurrentSkipListMap<>();
        CompletableFuture<?>[] calls = members.stream()
                .map(member -> request.apply(participant.apply(member))
                        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .handle((reply, failure) -> failure == null ? "" : reasons.put(member, reason(failure))))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(calls).thenApply(all -> new Failures(reasons));
    }

    private static String reason(Throwable failure) {
        Status status = Status.fromThrowable(failure);
        if (status.getCode() == Status.Code.FAILED_PRECONDITION || status.getCode() == Status.Code.UNAUTHENTICATED) {
            return String.valueOf(status.getDescription());
        }
        return AgentTransport.certificateErrorIn(failure)
                .orElse("the agent does not respond: " + CallFailure.describe(status));
    }
}

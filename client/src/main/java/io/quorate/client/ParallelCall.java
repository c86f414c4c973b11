package io.quorate.client;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends the same request to several agents in parallel. The replies are queued, one for each agent. Not thread-safe.
 */
final class ParallelCall<Q, P> implements AutoCloseable {
    private final Channels channels;
    private final MethodDescriptor<Q, P> method;
    private final Q request;
    private final Deadline deadline;
    private final Map<Endpoint, AgentCall<Q, P>> outstanding = new LinkedHashMap<>();
    private final List<Endpoint> asked = new ArrayList<>();
    private final BlockingQueue<Reply<P>> replies = new LinkedBlockingQueue<>();

    ParallelCall(Channels channels, MethodDescriptor<Q, P> method, Q request, Deadline deadline) {
        this.channels = channels;
        this.method = method;
        this.request = request;
        this.deadline = deadline;
    }

    /**
     * The reply of one agent. The times are values of {@link System#nanoTime}. If there is no message, {@code end}
     * gives the reason.
     */
    record Reply<P>(Endpoint endpoint, Optional<P> message, CallResult end, long askedAt, long endedAt) {}

    /** Sends the request to the agent, unless it has already been sent there. */
    void ask(Endpoint endpoint) {
        if (asked.contains(endpoint)) {
            return;
        }
        asked.add(endpoint);
        start(endpoint, new AgentCall<>(channels, endpoint, method, deadline));
    }

    private void start(Endpoint endpoint, AgentCall<Q, P> call) {
        outstanding.put(endpoint, call);
        // gRPC may call a listener from different threads, but never concurrently.
        List<P> answers = new ArrayList<>();
        long askedAt = System.nanoTime();
        call.start(request, answers::add, end -> replies.add(replyOf(endpoint, answers, end, askedAt)));
    }

    private static <P> Reply<P> replyOf(Endpoint endpoint, List<P> answers, CallResult end, long askedAt) {
        boolean isSuccess = end.verdict() == CallResult.Verdict.ANSWERED;
        // A stream reports its result in the last message.
        Optional<P> message = isSuccess ? answers.stream().reduce((earlier, later) -> later) : Optional.empty();
        return new Reply<>(endpoint, message, end, askedAt, System.nanoTime());
    }

    /** Returns the agents that have not replied yet. */
    List<Endpoint> outstanding() {
        return List.copyOf(outstanding.keySet());
    }

    /**
     * Waits for the next reply. Returns empty if the limit has passed or the thread was interrupted; the interrupt flag
     * stays set.
     */
    Optional<Reply<P>> next(Deadline limit) {
        try {
            Reply<P> reply = poll(limit);
            while (reply != null && reply.end().isLocalFailure()) {
                start(reply.endpoint(), AgentCall.waitingForReady(channels, reply.endpoint(), method, deadline));
                reply = poll(limit);
            }
            if (reply != null) {
                outstanding.remove(reply.endpoint());
            }
            return Optional.ofNullable(reply);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    private @Nullable Reply<P> poll(Deadline limit) throws InterruptedException {
        return replies.poll(limit.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() {
        outstanding.values().forEach(AgentCall::cancel);
    }
}

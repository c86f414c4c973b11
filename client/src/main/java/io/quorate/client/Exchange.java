package io.quorate.client;

import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Sends one command to one agent and waits for the call to finish. The responses are delivered on the calling thread.
 */
final class Exchange<P> {
    // gRPC ends a call at its deadline by itself. This extra time applies only if its timer is late.
    private static final long SLACK_MS = 500;
    private static final long RECONNECT_MS = 5000;
    private static final long POLL_MS = 20;

    private final BlockingQueue<Optional<P>> arrived = new LinkedBlockingQueue<>();
    private volatile CallResult end;

    private Exchange(Endpoint endpoint) {
        this.end = new CallResult(endpoint, Status.CANCELLED.withDescription("interrupted"), new Metadata(), true);
    }

    /** The last response and the final status of the call. */
    record Result<P>(Optional<P> last, CallResult end) {}

    static <Q, P> Result<P> run(
            Channels channels,
            Endpoint endpoint,
            MethodDescriptor<Q, P> method,
            Q request,
            Deadline deadline,
            Consumer<P> progress) {
        AgentCall<Q, P> call = new AgentCall<>(channels, endpoint, method, deadline);
        Result<P> result = send(call, endpoint, request, deadline, progress);
        if (call.needsDirectRetry(result.end(), result.last().isPresent())) {
            channels.stopUsingSocket();
            return run(channels, endpoint, method, request, deadline, progress);
        }
        if (!result.end().isLocalFailure()) {
            return result;
        }
        // If the preceding queries used the local socket, this call has to open the connection.
        Runnable endWait = channels.waits().begin("the agent at " + endpoint + " has not accepted a connection");
        awaitReady(channels.to(endpoint), deadline.minimum(Deadline.after(RECONNECT_MS, TimeUnit.MILLISECONDS)));
        endWait.run();
        return send(new AgentCall<>(channels, endpoint, method, deadline), endpoint, request, deadline, progress);
    }

    /** Waits for a connection. A call that waited by itself would wait for a stopped agent until the command times out. */
    private static void awaitReady(ManagedChannel channel, Deadline limit) {
        channel.resetConnectBackoff();
        while (channel.getState(true) != ConnectivityState.READY
                && !limit.isExpired()
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        }
    }

    private static <Q, P> Result<P> send(
            AgentCall<Q, P> call, Endpoint endpoint, Q request, Deadline deadline, Consumer<P> progress) {
        Exchange<P> exchange = new Exchange<>(endpoint);
        call.start(request, message -> exchange.arrived.add(Optional.of(message)), exchange::endWith);
        try {
            return exchange.await(deadline, progress);
        } finally {
            call.cancel();
        }
    }

    private void endWith(CallResult how) {
        end = how;
        arrived.add(Optional.empty());
    }

    private Result<P> await(Deadline deadline, Consumer<P> progress) {
        Optional<P> last = Optional.empty();
        try {
            while (true) {
                long remaining = deadline.timeRemaining(TimeUnit.MILLISECONDS) + SLACK_MS;
                Optional<P> next = arrived.poll(remaining, TimeUnit.MILLISECONDS);
                if (next == null || next.isEmpty()) {
                    return new Result<>(last, end);
                }
                next.ifPresent(progress);
                last = next;
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return new Result<>(last, end);
        }
    }
}

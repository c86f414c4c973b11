package io.quorate.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.common.LocalApi;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/** A single call to one agent, with one response or a stream of responses. The callbacks run on a transport thread. */
final class AgentCall<Q, P> {
    private static final Metadata.Key<String> FORWARDED =
            Metadata.Key.of(LocalApi.FORWARDED_HEADER, Metadata.ASCII_STRING_MARSHALLER);

    private final Channels channels;
    private final Endpoint endpoint;
    private final boolean isQuery;
    private final boolean usesSocket;
    private final ClientCall<Q, P> call;
    private final Runnable endWait;

    AgentCall(Channels channels, Endpoint endpoint, MethodDescriptor<Q, P> method, Deadline deadline) {
        this(channels, endpoint, method, CallOptions.DEFAULT.withDeadline(deadline));
    }

    private AgentCall(Channels channels, Endpoint endpoint, MethodDescriptor<Q, P> method, CallOptions options) {
        this.endpoint = endpoint;
        this.channels = channels;
        this.isQuery = LocalApi.QUERIES.contains(method.getFullMethodName());
        Optional<LocalSocket> socket = channels.socketFor(endpoint, isQuery);
        this.usesSocket = socket.isPresent();
        this.call = socket.isPresent()
                ? new SocketCall<>(socket.get(), endpoint, method, Objects.requireNonNull(options.getDeadline()))
                : channels.to(endpoint).newCall(method, options);
        this.endWait = channels.waits().begin("the agent at " + endpoint + " " + step(method));
    }

    private static String step(MethodDescriptor<?, ?> method) {
        return switch (String.valueOf(method.getBareMethodName())) {
            case "ChangeSettings" -> "is testing the new settings on the nodes";
            case "CheckNode" -> "is checking its node";
            case "Switchover", "Failover" -> "is changing the primary";
            default -> "has not answered yet";
        };
    }

    /**
     * Creates a call that does not fail when the connection cannot be established, but keeps trying to connect until
     * the deadline.
     */
    static <Q, P> AgentCall<Q, P> waitingForReady(
            Channels channels, Endpoint endpoint, MethodDescriptor<Q, P> method, Deadline deadline) {
        return new AgentCall<>(
                channels,
                endpoint,
                method,
                CallOptions.DEFAULT.withDeadline(deadline).withWaitForReady());
    }

    /** Starts the call. {@code onEnd} is called exactly once, after all messages, and no later than the deadline. */
    void start(Q request, Consumer<P> onMessage, Consumer<CallResult> onEnd) {
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata response) {
                        if (usesSocket && !response.containsKey(FORWARDED)) {
                            channels.noteLocalAgent(endpoint);
                        }
                    }

                    @Override
                    public void onMessage(P message) {
                        onMessage.accept(message);
                        call.request(1);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        endWait.run();
                        onEnd.accept(new CallResult(endpoint, status, trailers, wasGivenToConnection()));
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(request);
        call.halfClose();
    }

    boolean isQueryOnSocket() {
        return usesSocket && isQuery;
    }

    /**
     * Returns true if the call failed on the local socket and must be repeated on a direct connection. A command is
     * repeated only if it certainly had no effect.
     */
    boolean needsDirectRetry(CallResult end, boolean hasResponse) {
        return isQueryOnSocket()
                ? end.verdict() != CallResult.Verdict.ANSWERED
                : usesSocket && !hasResponse && end.verdict() == CallResult.Verdict.UNREACHED;
    }

    void cancel() {
        endWait.run();
        call.cancel("no longer needed", null);
    }

    /**
     * Returns true if the call was assigned to a connection, and so may have been sent. Only such a call has connection
     * attributes, which gRPC provides once the call is closed.
     */
    private boolean wasGivenToConnection() {
        return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) != null;
    }
}

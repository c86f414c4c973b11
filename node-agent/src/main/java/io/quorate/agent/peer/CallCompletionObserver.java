package io.quorate.agent.peer;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.transport.AgentTransport;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Observes the completion of a gRPC call. The callback receives an empty string on success, and otherwise the status
 * code, followed by the reason if an operator has to act.
 */
final class CallCompletionObserver<T> implements StreamObserver<T> {
    /** Precedes a reason that persists until an operator fixes it. */
    static final String REASON_SEPARATOR = ": ";

    private final Consumer<T> onReply;
    private final Consumer<String> onCompletion;

    CallCompletionObserver(Consumer<T> onReply, Consumer<String> onCompletion) {
        this.onReply = onReply;
        this.onCompletion = onCompletion;
    }

    @Override
    public void onNext(T reply) {
        onReply.accept(reply);
    }

    @Override
    public void onError(Throwable failure) {
        Status status = Status.fromThrowable(failure);
        String code = status.getCode().name();
        onCompletion.accept(
                reason(status).map(reason -> code + REASON_SEPARATOR + reason).orElse(code));
    }

    private static Optional<String> reason(Status status) {
        if (status.getCause() instanceof UnknownHostException) {
            return Optional.of("could not resolve its host name");
        }
        return status.getCode() == Status.Code.UNAUTHENTICATED
                ? Optional.ofNullable(status.getDescription())
                : AgentTransport.certificateErrorIn(status.getCause());
    }

    @Override
    public void onCompleted() {
        onCompletion.accept("");
    }
}

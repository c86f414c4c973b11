package io.quorate.agent.network.peer;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.common.host.FailureText;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.function.Consumer;

/** Observes the replies and the completion of a gRPC call. */
final class CallCompletionObserver<T> implements StreamObserver<T> {

    private final Consumer<T> onReply;
    private final Consumer<CallCompletion> onCompletion;

    CallCompletionObserver(Consumer<T> onReply, Consumer<CallCompletion> onCompletion) {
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
        onCompletion.accept(new CallCompletion(status.getCode(), reason(status)));
    }

    private static Optional<String> reason(Status status) {
        if (status.getCause() instanceof UnknownHostException unknown) {
            return Optional.of(FailureText.of(unknown));
        }
        return status.getCode() == Status.Code.UNAUTHENTICATED
                ? Optional.ofNullable(status.getDescription())
                : AgentTransport.certificateErrorIn(status.getCause());
    }

    @Override
    public void onCompleted() {
        onCompletion.accept(CallCompletion.OK);
    }
}

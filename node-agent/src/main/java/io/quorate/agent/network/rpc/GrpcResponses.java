package io.quorate.agent.network.rpc;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the result of a future as a gRPC response. An unexpected exception is logged with the name of the operation and
 * returned as INTERNAL.
 */
public final class GrpcResponses {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcResponses.class);

    private GrpcResponses() {}

    public static <T> void send(StreamObserver<T> caller, String operation, CompletableFuture<T> answer) {
        // Without a cancel handler, responding to a client that has disconnected would throw an exception.
        ((ServerCallStreamObserver<T>) caller).setOnCancelHandler(() -> {});
        CompletableFuture<T> _ = answer.whenComplete((value, failure) -> {
            if (failure != null) {
                fail(caller, operation, failure);
            } else {
                caller.onNext(value);
                caller.onCompleted();
            }
        });
    }

    /**
     * Sends the response immediately. {@code afterwards} runs on a gRPC server thread once the response has been sent
     * or the client has disconnected.
     */
    public static <T> void sendThen(StreamObserver<T> caller, T value, Runnable afterwards) {
        ServerCallStreamObserver<T> call = (ServerCallStreamObserver<T>) caller;
        call.setOnCancelHandler(afterwards);
        call.setOnCloseHandler(afterwards);
        call.onNext(value);
        call.onCompleted();
    }

    public static void fail(StreamObserver<?> caller, String operation, Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof StatusRuntimeException) {
            caller.onError(cause);
            return;
        }
        LOG.atError().setCause(cause).addKeyValue("operation", operation).log("an API call failed unexpectedly");
        caller.onError(ErrorBarrier.INTERNAL.asRuntimeException());
    }
}

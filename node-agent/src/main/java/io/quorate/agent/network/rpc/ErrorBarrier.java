package io.quorate.agent.network.rpc;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Catches unexpected exceptions from the gRPC services and logs them with the name of the operation. The caller
 * receives INTERNAL and a pointer to the agent log, but no internal details.
 */
public final class ErrorBarrier implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorBarrier.class);

    public static final Status INTERNAL =
            Status.INTERNAL.withDescription("internal error in the agent: see the agent log for details");

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            @Override
            public void onHalfClose() {
                try {
                    super.onHalfClose();
                } catch (RuntimeException e) {
                    String operation = call.getMethodDescriptor().getFullMethodName();
                    LOG.atError()
                            .setCause(e)
                            .addKeyValue("operation", operation)
                            .log("an API call failed unexpectedly");
                    endWithInternal(call);
                }
            }
        };
    }

    private static void endWithInternal(ServerCall<?, ?> call) {
        try {
            call.close(INTERNAL, new Metadata());
        } catch (IllegalStateException e) {
            LOG.atDebug().setCause(e).log("the API call had already been closed");
        }
    }
}

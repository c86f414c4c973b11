package io.quorate.consensus.ratis;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Passes requests with log entries to Ratis one at a time. A leader that reconnects can have two streams to a follower,
 * and Ratis fails if both append at once. Heartbeats do not wait.
 *
 * <p>Ratis also acknowledges a repeated request at once, even if its entries are only in memory. Such a request
 * therefore waits here until they are flushed.
 */
final class AppendGate implements ServerInterceptor {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Object appending = new Object();
    private final Predicate<LogEntryProto> awaitsFlush;

    AppendGate(Predicate<LogEntryProto> awaitsFlush) {
        this.awaitsFlush = awaitsFlush;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            @Override
            public void onMessage(Q request) {
                pass(request, () -> super.onMessage(request));
            }
        };
    }

    /** Runs the handler of the request, unless its call is cancelled while it waits for a flush. */
    void pass(Object request, Runnable handler) {
        if (!(request instanceof AppendEntriesRequestProto append) || append.getEntriesCount() == 0) {
            handler.run();
            return;
        }
        synchronized (appending) {
            while (awaitsFlush.test(append.getEntries(append.getEntriesCount() - 1))) {
                if (Context.current().isCancelled()) {
                    return;
                }
                LockSupport.parkNanos(POLL_NANOS);
            }
            handler.run();
        }
    }
}

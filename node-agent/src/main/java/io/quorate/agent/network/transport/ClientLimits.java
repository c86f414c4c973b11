package io.quorate.agent.network.transport;

import static java.util.Objects.requireNonNull;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.quorate.agent.pki.Caller;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the memory that a viewer or a pool can occupy in the agent, whose heap also serves the lease. The limits apply
 * to each name, so a faulty client cannot lock out another one. Operators and nodes can stop the cluster anyway.
 */
final class ClientLimits extends ServerStreamTracer.Factory {
    static final int MAX_CONNECTIONS = 100;
    static final int MAX_CALLS = 200;
    static final int MAX_REQUEST_BYTES = 4096;

    private static final Logger LOG = LoggerFactory.getLogger(ClientLimits.class);
    private static final Context.Key<Call> CALL = Context.key("quorate-limited-call");

    private final Map<Caller, Deque<Runnable>> connections = new HashMap<>();
    private final Set<Caller> reported = new HashSet<>();
    private final Map<Caller, Integer> calls = new HashMap<>();

    private static boolean isLimited(Caller caller) {
        return caller.role() == Caller.Role.VIEWER || caller.role() == Caller.Role.POOL;
    }

    /**
     * Counts a connection. Above the limit, the oldest one must go, because its host may have vanished long ago.
     *
     * @param close closes the connection, and identifies it
     * @return the action that closes the oldest connection, if there are too many
     */
    synchronized Optional<Runnable> addConnection(Caller caller, Runnable close) {
        if (!isLimited(caller)) {
            return Optional.empty();
        }
        Deque<Runnable> open = connections.computeIfAbsent(caller, first -> new ArrayDeque<>());
        open.add(close);
        if (open.size() <= MAX_CONNECTIONS) {
            return Optional.empty();
        }
        if (reported.add(caller)) {
            LOG.atWarn()
                    .log(
                            "{} has more than {} connections, so its oldest ones are closed: issue a certificate with its own name to each host",
                            caller.name(),
                            MAX_CONNECTIONS);
        }
        return Optional.of(open.remove());
    }

    synchronized void removeConnection(Runnable close) {
        connections.values().removeIf(open -> open.remove(close) && open.isEmpty());
    }

    /** Counts the call that the current thread is handling until it ends, or returns the reason for refusing it. */
    synchronized Optional<Status> addCall(Caller caller) {
        Call call = requireNonNull(CALL.get());
        if (!isLimited(caller) || call.isClosed) {
            return Optional.empty();
        }
        if (calls.getOrDefault(caller, 0) >= MAX_CALLS) {
            return Optional.of(
                    Status.RESOURCE_EXHAUSTED.withDescription(
                            caller.name() + " already has " + MAX_CALLS
                                    + " open calls on this node, which is the limit: issue a certificate with its own name to each host"));
        }
        calls.merge(caller, 1, Integer::sum);
        call.countedFor = caller;
        return Optional.empty();
    }

    private synchronized void removeCall(Call call) {
        call.isClosed = true;
        Caller caller = call.countedFor;
        if (caller != null) {
            calls.computeIfPresent(caller, (name, open) -> open > 1 ? open - 1 : null);
        }
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Call();
    }

    /** Unlike an interceptor, a tracer sees a request while it arrives, and an exception from it cancels the call. */
    private final class Call extends ServerStreamTracer {
        private final AtomicLong received = new AtomicLong();
        private final AtomicLong expanded = new AtomicLong();
        private volatile @Nullable Caller countedFor;
        private boolean isClosed;

        @Override
        public Context filterContext(Context context) {
            return context.withValue(CALL, this);
        }

        @Override
        public void inboundMessage(int sequence) {
            received.set(0);
            expanded.set(0);
        }

        @Override
        public void inboundWireSize(long bytes) {
            check(received.addAndGet(bytes));
        }

        @Override
        public void inboundUncompressedSize(long bytes) {
            check(expanded.addAndGet(bytes));
        }

        private void check(long bytes) {
            Caller caller = countedFor;
            if (caller != null && bytes > MAX_REQUEST_BYTES) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription(
                                caller.describe() + ": a request may have at most " + MAX_REQUEST_BYTES + " bytes")
                        .asRuntimeException();
            }
        }

        @Override
        public void streamClosed(Status status) {
            removeCall(this);
        }
    }
}

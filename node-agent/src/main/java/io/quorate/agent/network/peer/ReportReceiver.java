package io.quorate.agent.network.peer;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.ReportReply;
import io.quorate.proto.v1.ReportRequest;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives one stream of status reports. gRPC calls its methods one at a time.
 *
 * <p>The sender creates a report only after it has received the previous response, so the time since that response
 * limits the age of the report. This detects a report that was delayed by a network partition or by a suspended process,
 * without comparing the clocks of two hosts. Reports that are sent as single calls, by older agents or on a slow link,
 * have no such limit.
 */
final class ReportReceiver implements StreamObserver<ReportRequest> {
    /** Limits the age of an accepted report. With a longer {@code status_interval}, each report takes a new stream. */
    static final Duration MAX_SILENCE = Duration.ofMillis(1500);

    /** Limits the life of a stream, because a caller is authorized only when it opens one. */
    static final Duration MAX_LIFETIME = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(ReportReceiver.class);

    private final ServerCallStreamObserver<ReportReply> sender;
    private final Handler handler;
    private final LongSupplier nanoTime;
    private final long openedAt;
    private long respondedAt;
    private boolean isClosed;

    /** Validates and stores one report. */
    @FunctionalInterface
    interface Handler {
        ReportReply accept(ReportRequest request) throws StatusException;
    }

    private ReportReceiver(ServerCallStreamObserver<ReportReply> sender, Handler handler, LongSupplier nanoTime) {
        this.sender = sender;
        this.handler = handler;
        this.nanoTime = nanoTime;
        this.openedAt = nanoTime.getAsLong();
    }

    /** Accepts a stream, and requests the first report with an empty response. */
    static ReportReceiver open(StreamObserver<ReportReply> sender, Handler handler, LongSupplier nanoTime) {
        ReportReceiver receiver = new ReportReceiver((ServerCallStreamObserver<ReportReply>) sender, handler, nanoTime);
        // Without a cancel handler, responding to a caller that has disconnected would throw an exception.
        receiver.sender.setOnCancelHandler(() -> {});
        receiver.respond(ReportReply.getDefaultInstance());
        return receiver;
    }

    @Override
    public void onNext(ReportRequest request) {
        if (isClosed || hasPassed(MAX_SILENCE, respondedAt) || !sender.isReady()) {
            // A sender that is not ready does not read its responses, which would accumulate here.
            onCompleted();
            return;
        }
        boolean isLast = hasPassed(MAX_LIFETIME, openedAt);
        try {
            respond(handler.accept(request));
            if (isLast) {
                onCompleted();
            }
        } catch (StatusException rejected) {
            fail(rejected);
        } catch (RuntimeException bug) {
            LOG.atError().setCause(bug).log("could not process a status report");
            fail(Status.INTERNAL.asException());
        }
    }

    @Override
    public void onError(Throwable cancelled) {
        isClosed = true;
    }

    @Override
    public void onCompleted() {
        if (!isClosed) {
            isClosed = true;
            sender.onCompleted();
        }
    }

    private boolean hasPassed(Duration limit, long since) {
        return nanoTime.getAsLong() - since > limit.toNanos();
    }

    private void respond(ReportReply reply) {
        respondedAt = nanoTime.getAsLong();
        sender.onNext(reply);
    }

    private void fail(StatusException failure) {
        isClosed = true;
        sender.onError(failure);
    }
}

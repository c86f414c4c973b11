package io.quorate.agent.network.peer;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.LatencyMeter;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ReportReply;
import io.quorate.proto.v1.ReportRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends status reports to one agent over a stream, or with one call each if that agent is too old for streams. This class
 * is confined to the reporter's thread.
 *
 * <p>At most one report is in flight, and none is queued. If a report becomes due in the meantime, a new one is created
 * when the response arrives. {@link ReportReceiver} relies on this.
 */
final class ReportSender {
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);

    private final Supplier<Optional<ManagedChannel>> channel;
    private final Executor thread;
    private final Supplier<Optional<ReportRequest>> newReport;
    private final Consumer<ReportReply> onReply;
    private final Consumer<CallCompletion> onOutcome;
    private final LatencyMeter roundTrips = LatencyMeter.ofLink();
    private @Nullable ReportStream stream;
    private String receiver = "";
    private boolean supportsStreams = true;

    /** Whether the last report was late. A single call then delivers the next one, because a new stream needs a round trip first. */
    private boolean isSlow;

    private boolean isAwaitingResponse;
    private boolean isReportDue;
    private boolean isFailing;
    private boolean isReceiverSilent;

    /**
     * Creates a sender, which connects at the first report.
     *
     * @param thread runs tasks on the reporter's thread
     * @param newReport creates a report of the current status, or returns empty if there is none
     * @param onOutcome receives the outcome of each delivery
     */
    ReportSender(
            Supplier<Optional<ManagedChannel>> channel,
            Executor thread,
            Supplier<Optional<ReportRequest>> newReport,
            Consumer<ReportReply> onReply,
            Consumer<CallCompletion> onOutcome) {
        this.channel = channel;
        this.thread = thread;
        this.newReport = newReport;
        this.onReply = onReply.andThen(reply -> isReceiverSilent = reply.getSilent());
        this.onOutcome = onOutcome;
    }

    /** Sends a report that was just created, or a newer one as soon as the other agent is ready for it. */
    void offer(ReportRequest request) {
        // The lookup also closes the channel, and with it the stream, if the node's address has changed.
        Optional<ManagedChannel> current = channel.get();
        isReportDue = isAwaitingResponse;
        if (isAwaitingResponse) {
            if (stream != null) {
                stream.cancelIfOverdue();
            }
        } else if (stream != null) {
            stream.send(request);
        } else if (supportsStreams && !isSlow) {
            stream = current.map(ReportStream::new).orElse(null);
        } else {
            current.ifPresent(open -> call(open, request));
        }
    }

    /** Returns the round trips. Those to an agent that has exited or fallen silent say nothing about its link afterwards. */
    Optional<Latency> roundTrips(Optional<SeenStatus> ofReceiver) {
        String current =
                ofReceiver.map(seen -> seen.status().agentIncarnation()).orElse("");
        if (!current.equals(receiver)) {
            receiver = current;
            roundTrips.reset();
        } else if (isFailing
                && ofReceiver
                        .filter(seen -> seen.isFresh(SeenStatus.INTERMITTENT))
                        .isEmpty()) {
            roundTrips.reset();
        }
        return isReceiverSilent ? Optional.empty() : roundTrips.read(System.nanoTime());
    }

    private void endRoundTrip(boolean succeeded) {
        isFailing = !succeeded;
        roundTrips.end(System.nanoTime(), succeeded);
    }

    private void call(ManagedChannel open, ReportRequest request) {
        isAwaitingResponse = true;
        roundTrips.begin(System.nanoTime());
        PeerServiceGrpc.newStub(open)
                .withExecutor(thread)
                .withDeadlineAfter(RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .report(request, new CallCompletionObserver<>(onReply, end -> {
                    // The agent may be restarting with a newer version.
                    supportsStreams |= !end.isOk();
                    isSlow = end.code() == Status.Code.DEADLINE_EXCEEDED;
                    endRoundTrip(end.isOk());
                    onOutcome.accept(end);
                    sendIfDue();
                }));
    }

    private void sendIfDue() {
        isAwaitingResponse = false;
        if (isReportDue) {
            newReport.get().ifPresent(this::offer);
        }
    }

    /** One call of {@code StreamReports}. The next one is opened only after gRPC has reported the end of this one. */
    private final class ReportStream {
        private final ClientCall<ReportRequest, ReportReply> call;
        private final StreamObserver<ReportRequest> requests;
        private long waitingSince;
        private boolean isAccepted;
        private boolean isCancelled;

        ReportStream(ManagedChannel open) {
            call = open.newCall(PeerServiceGrpc.getStreamReportsMethod(), CallOptions.DEFAULT.withExecutor(thread));
            requests = ClientCalls.asyncBidiStreamingCall(
                    call, new CallCompletionObserver<>(this::onResponse, this::onEnd));
            awaitResponse();
        }

        void send(ReportRequest request) {
            awaitResponse();
            requests.onNext(request);
        }

        void cancelIfOverdue() {
            if (System.nanoTime() - waitingSince >= RESPONSE_TIMEOUT.toNanos()) {
                isCancelled = true;
                call.cancel("the agent did not respond in time", null);
            }
        }

        private void awaitResponse() {
            isAwaitingResponse = true;
            roundTrips.begin(System.nanoTime());
            waitingSince = System.nanoTime();
        }

        private void onResponse(ReportReply reply) {
            endRoundTrip(true);
            if (isAccepted) {
                onReply.accept(reply);
                onOutcome.accept(CallCompletion.OK);
            } else {
                isAccepted = true;
                isReportDue = true;
            }
            if (!isCancelled) {
                sendIfDue();
            }
        }

        private void onEnd(CallCompletion end) {
            stream = null;
            endRoundTrip(end.isOk() || end.code() == Status.Code.UNIMPLEMENTED);
            isSlow = isCancelled;
            if (end.code() == Status.Code.UNIMPLEMENTED) {
                supportsStreams = false;
                isReportDue = true;
            } else if (end.isOk()) {
                // The other agent expects a new stream, and may have discarded the last report.
                isReportDue = true;
            } else {
                onOutcome.accept(isCancelled ? CallCompletion.TIMED_OUT : end);
            }
            sendIfDue();
        }
    }
}

package io.quorate.agent.network.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ReportReply;
import io.quorate.proto.v1.ReportRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a sender and a receiver over a real connection. The test's thread acts as the reporter's thread. */
@Timeout(30)
final class ReportStreamTest {
    private static final NodeId B = new NodeId("node-b");

    private final AtomicLong receiverTime = new AtomicLong();
    private final AtomicInteger streams = new AtomicInteger();
    private final List<Long> received = new CopyOnWriteArrayList<>();
    private final BlockingQueue<Runnable> callbacks = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> outcomes = new LinkedBlockingQueue<>();
    private final LoopbackAgents agents = new LoopbackAgents();
    private final PeerChannels channels =
            agents.start(new NodeId("node-a"), new ScriptedLog()).channels();
    private final ApiServer server = agents.serve(B, List.of(new Peer()));
    private final ReportSender sender = new ReportSender(
            () -> channels.channel(B),
            callbacks::add,
            () -> Optional.of(newReport()),
            reply -> {},
            end -> outcomes.add(end.isOk() ? "" : end.describe()));
    private volatile boolean isOldVersion;
    private volatile boolean isRejecting;
    private volatile boolean isSilent;
    private long sequence;

    @AfterEach
    void close() {
        server.close();
        agents.close();
    }

    @Test
    void reports_share_a_stream_until_its_lifetime_ends() throws InterruptedException {
        for (long second = 0; second <= ReportReceiver.MAX_LIFETIME.toSeconds(); second++) {
            assertThat(deliver()).isEmpty();
            receiverTime.addAndGet(Duration.ofSeconds(1).toNanos());
        }
        // The sender may open the next stream as soon as it has the response to the last report.
        assertThat(streams).hasValue(1);
        long last = sequence + 1;
        assertThat(deliver()).isEmpty();
        assertThat(received).as("the report that ends the stream").contains(last);

        assertThat(deliver()).isEmpty();
        assertThat(streams).hasValue(2);
    }

    @Test
    void a_delayed_report_is_discarded_and_replaced_by_a_new_one() throws InterruptedException {
        assertThat(deliver()).isEmpty();
        long delayed = sequence + 1;

        receiverTime.addAndGet(ReportReceiver.MAX_SILENCE.toNanos() + 1);

        assertThat(deliver()).isEmpty();
        assertThat(received).doesNotContain(delayed).endsWith(sequence);
    }

    @Test
    void a_silent_agent_gets_one_report_and_then_a_new_stream() {
        isSilent = true;

        await().pollInSameThread().atMost(Duration.ofSeconds(20)).until(() -> {
            sender.offer(newReport());
            while (!callbacks.isEmpty()) {
                callbacks.remove().run();
            }
            return received.size() >= 2;
        });

        // The second outcome belongs to the single call between the two streams.
        assertThat(outcomes).startsWith("DEADLINE_EXCEEDED").isSubsetOf("DEADLINE_EXCEEDED", "UNAVAILABLE");
        assertThat(received.size()).isLessThanOrEqualTo(streams.get());
    }

    @Test
    void a_rejection_is_reported_and_the_next_report_is_delivered() throws InterruptedException {
        isRejecting = true;
        assertThat(deliver()).isEqualTo("INVALID_ARGUMENT");

        isRejecting = false;
        assertThat(deliver()).isEmpty();
    }

    @Test
    void an_older_agent_gets_calls_until_it_is_upgraded() throws InterruptedException {
        isOldVersion = true;
        assertThat(deliver()).isEmpty();
        assertThat(deliver()).isEmpty();
        assertThat(received).hasSize(2);
        assertThat(streams).hasValue(1);

        isOldVersion = false;
        assertThat(deliver()).isEqualTo("UNAVAILABLE");
        assertThat(deliver()).isEmpty();
        assertThat(streams).hasValue(2);
    }

    private String deliver() throws InterruptedException {
        sender.offer(newReport());
        while (outcomes.isEmpty()) {
            callbacks.take().run();
        }
        return outcomes.remove();
    }

    private ReportRequest newReport() {
        ReportRequest.Builder request = ReportRequest.newBuilder();
        request.getStatusBuilder().setSequence(++sequence);
        return request.build();
    }

    private final class Peer extends PeerServiceGrpc.PeerServiceImplBase {
        @Override
        public StreamObserver<ReportRequest> streamReports(StreamObserver<ReportReply> replies) {
            streams.incrementAndGet();
            if (isSilent) {
                replies.onNext(ReportReply.getDefaultInstance());
                return new CallCompletionObserver<>(this::record, failure -> {});
            }
            return isOldVersion
                    ? super.streamReports(replies)
                    : ReportReceiver.open(replies, this::accept, receiverTime::get);
        }

        @Override
        public void report(ReportRequest request, StreamObserver<ReportReply> reply) {
            if (isOldVersion) {
                record(request);
                reply.onNext(ReportReply.getDefaultInstance());
                reply.onCompleted();
            } else {
                reply.onError(Status.UNAVAILABLE.asException());
            }
        }

        private ReportReply accept(ReportRequest request) throws StatusException {
            if (isRejecting) {
                throw Status.INVALID_ARGUMENT.asException();
            }
            record(request);
            return ReportReply.getDefaultInstance();
        }

        private void record(ReportRequest request) {
            received.add(request.getStatus().getSequence());
        }
    }
}

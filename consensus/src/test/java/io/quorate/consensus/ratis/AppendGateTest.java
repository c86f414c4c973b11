package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.junit.jupiter.api.Test;

class AppendGateTest {
    private static final AppendEntriesRequestProto HEARTBEAT = AppendEntriesRequestProto.getDefaultInstance();
    private static final AppendEntriesRequestProto APPEND = AppendEntriesRequestProto.newBuilder()
            .addEntries(LogEntryProto.newBuilder().setIndex(7))
            .addEntries(LogEntryProto.newBuilder().setIndex(8))
            .build();

    private final List<String> handled = new CopyOnWriteArrayList<>();

    @Test
    void an_append_waits_for_another_append_but_a_heartbeat_does_not() throws InterruptedException {
        AppendGate gate = new AppendGate(entry -> false);
        Thread other = new Thread(() -> {
            gate.pass(HEARTBEAT, () -> handled.add("heartbeat"));
            gate.pass(APPEND, () -> handled.add("second"));
        });

        gate.pass(APPEND, () -> {
            other.start();
            await().until(() -> handled.contains("heartbeat") && other.getState() != Thread.State.RUNNABLE);
            handled.add("first");
        });
        other.join();

        assertThat(handled).containsExactly("heartbeat", "first", "second");
    }

    @Test
    void a_repeated_request_waits_until_its_last_entry_is_flushed() {
        AtomicInteger checks = new AtomicInteger();
        AppendGate gate = new AppendGate(entry -> entry.getIndex() == 8 && checks.incrementAndGet() < 3);

        gate.pass(APPEND, () -> handled.add("after " + checks + " checks"));

        assertThat(handled).containsExactly("after 3 checks");
    }

    @Test
    void a_cancelled_request_does_not_wait_for_a_flush_and_is_not_acknowledged() {
        try (Context.CancellableContext call = Context.current().withCancellation()) {
            call.cancel(null);

            call.run(() -> new AppendGate(entry -> true).pass(APPEND, () -> handled.add("append")));
        }

        assertThat(handled).isEmpty();
    }
}

package io.quorate.agent.api.grpc;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.fencing.LoadReport;
import io.quorate.agent.core.server.ServerStatistics;
import io.quorate.agent.network.peer.ScriptedLog;
import io.quorate.agent.os.scheduling.ProtectionMethod;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.CheckNodeRequest;
import io.quorate.proto.v1.DiskFigures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class CheckCallsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final DiskFigures DISK =
            DiskFigures.newBuilder().setUse("data").setTotalBytes(100).build();
    private static final ServerStatistics FIGURES = new ServerStatistics(
            List.of(
                    new ServerStatistics.Slot("quorate_b", true, Optional.of(77L), false),
                    new ServerStatistics.Slot("idle", false, Optional.empty(), true)),
            Optional.of(40L << 30),
            new ServerStatistics.Archiver(true, 3, true, "000000010000000000000007"),
            new ServerStatistics.Configuration(
                    7,
                    Optional.of("it did not start"),
                    List.of(new ServerStatistics.PendingRestart("max_connections", "100", "200", false))));

    private final ScriptedLog log = new ScriptedLog().ledBy(B);

    private CheckCalls calls(WatchedServer watched, Callable<List<DiskFigures>> disks) {
        return new CheckCalls(A, log, Optional.of(watched), disks);
    }

    private static CheckNodeReply answer(CheckCalls calls) {
        return calls.check().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }

    @Test
    void reports_everything_that_was_measured() {
        LoadReport load = new LoadReport(Optional.of(ProtectionMethod.CGROUP), 1000, Duration.ofMillis(20));
        CheckNodeReply reply = answer(
                calls(new WatchedServer(() -> 2, limit -> FIGURES, () -> Optional.of(load)), () -> List.of(DISK)));

        assertThat(reply.getNode()).isEqualTo("node-a");
        assertThat(reply.getRaft().getLeader()).isEqualTo("node-b");
        assertThat(reply.getGuards()).isEqualTo(2);
        assertThat(reply.getProtection().getMethod()).isEqualTo("cgroup");
        assertThat(reply.getProtection().getProcesses()).isEqualTo(1000);
        assertThat(reply.getProtection().getStopTimeMs()).isEqualTo(20);
        assertThat(reply.getDisksList()).containsExactly(DISK);
        assertThat(reply.getServer().getSlots(0).getRetainedBytes()).isEqualTo(77);
        assertThat(reply.getServer().getSlots(1).hasRetainedBytes()).isFalse();
        assertThat(reply.getServer().getSlots(1).getLost()).isTrue();
        assertThat(reply.getServer().getArchiver().getLastFailed()).isEqualTo("000000010000000000000007");
        assertThat(reply.getServer().getSettingsVersion()).isEqualTo(7);
        assertThat(reply.getServer().getSettingsRefusal()).isEqualTo("it did not start");
        assertThat(reply.getServer().getPendingRestarts(0).getConfigured()).isEqualTo("200");
        assertThat(reply.getUnknownList()).isEmpty();
        assertThat(reply.getWitness()).isFalse();
        assertThat(Math.abs(System.currentTimeMillis() - reply.getClockMs())).isLessThan(TIMEOUT.toMillis());
    }

    @Test
    void reports_the_reason_for_a_failed_part_and_all_other_parts() {
        CheckNodeReply reply = answer(calls(
                new WatchedServer(
                        () -> {
                            throw new UncheckedIOException("the lease directory cannot be read", new IOException());
                        },
                        limit -> {
                            throw new IOException("PostgreSQL does not respond: down");
                        },
                        Optional::empty),
                () -> List.of(DISK)));

        assertThat(reply.hasGuards()).isFalse();
        assertThat(reply.hasServer()).isFalse();
        assertThat(reply.getDisksList()).containsExactly(DISK);
        assertThat(reply.getUnknownList())
                .containsExactlyInAnyOrder(
                        "guards: the lease directory cannot be read", "server: PostgreSQL does not respond: down");
    }

    @Test
    void a_hung_disk_blocks_one_thread_and_no_caller() throws InterruptedException {
        CountDownLatch thaw = new CountDownLatch(1);
        AtomicInteger checks = new AtomicInteger();
        CheckCalls calls = calls(new WatchedServer(() -> 2, limit -> FIGURES, Optional::empty), () -> {
            checks.incrementAndGet();
            thaw.await();
            return List.of(DISK);
        });
        List<CompletableFuture<CheckNodeReply>> asked = List.of(calls.check(), calls.check(), calls.check());

        for (CompletableFuture<CheckNodeReply> each : asked) {
            CheckNodeReply reply =
                    each.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
            assertThat(reply.getUnknownList()).containsExactly("disks: no response within 2 s");
            assertThat(reply.getServer().getSlotsCount()).isEqualTo(2);
            assertThat(reply.getTookMs()).isGreaterThanOrEqualTo(2_000);
        }
        assertThat(checks).hasValue(1);

        thaw.countDown();
        assertThat(answer(calls).getDisksList()).containsExactly(DISK);
    }

    @Test
    void a_witness_reports_its_raft_log_and_its_disks() {
        CheckNodeReply reply = answer(new CheckCalls(A, log, Optional.empty(), () -> List.of(DISK)));

        assertThat(reply.getWitness()).isTrue();
        assertThat(reply.hasGuards()).isFalse();
        assertThat(reply.hasServer()).isFalse();
        assertThat(reply.getDisksCount()).isEqualTo(1);
        assertThat(reply.getUnknownList()).isEmpty();
    }

    @Test
    void every_agent_answers_for_itself() {
        try (ApiFixture agent = new ApiFixture(A, StreamTiming.DEFAULT)) {
            agent.log.ledBy(B);

            CheckNodeReply reply = agent.call().checkNode(CheckNodeRequest.getDefaultInstance());

            assertThat(reply.getNode()).isEqualTo("node-a");
            assertThat(reply.getRaft().getLeader()).isEqualTo("node-b");
        }
    }
}

package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.FakeBootClock;
import io.quorate.agent.os.LastServer;
import io.quorate.agent.os.StandInServer;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class KillAndFenceTest {
    @TempDir
    private Path directory;

    private final AtomicBoolean isForeignData = new AtomicBoolean();
    private StandInServer server;
    private StandingFence fence;
    private KillAndFence end;

    @BeforeEach
    void create() {
        server = new StandInServer(directory);
        fence = new StandingFence(server.dataDirectory());
        end = new KillAndFence(
                new DataDirectoryProcesses(
                        server.dataDirectory(), LastServer.in(directory, BootId.read()), isForeignData::get),
                new StandingFence(server.dataDirectory()),
                isForeignData::get);
    }

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void a_deadline_in_the_midst_of_a_promotion_leaves_no_process_and_a_standing_fence() throws IOException {
        long postmaster = server.startPostmaster();
        long backend = server.startBackend();
        fence.restore();
        fence.lockForPromotion();
        fence.lower(true);
        Files.createFile(server.dataDirectory().resolve("promote"));
        FakeBootClock clock = new FakeBootClock();
        LeaseClock lease = new LeaseClock(clock);
        lease.startEpoch(new Epoch(1));
        lease.applied(lease.beginRenewal(), Duration.ofSeconds(6), Duration.ofSeconds(1));

        try (DeadlineFence deadline = DeadlineFence.start(lease, clock, end)) {
            clock.advance(Duration.ofSeconds(5));
            StandInServer.awaitTrue("the standing fence", fence::isRaised);

            assertThat(deadline.isAlive()).isTrue();
        }
        assertThat(StandInServer.isLiving(postmaster)).isFalse();
        assertThat(StandInServer.isLiving(backend)).isFalse();
        assertThat(server.dataDirectory().resolve("promote")).doesNotExist();
    }

    @Test
    void does_not_wait_for_a_promotion_that_hangs_with_the_fence_lowered() throws IOException {
        StandingFence promotions = fence;
        promotions.lockForPromotion();
        promotions.lower(true);
        // This simulates a promotion thread that is stuck inside one of the fence's methods.
        synchronized (promotions) {
            CompletableFuture<Boolean> ended = CompletableFuture.supplyAsync(end::getAsBoolean);
            assertThat(ended).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(true);
        }

        assertThat(fence.isRaised()).isTrue();
    }

    @Test
    void a_fence_that_cannot_be_put_back_is_a_failure() throws IOException {
        Path obstacle = Files.createDirectory(server.dataDirectory().resolve("promote"));
        Files.createFile(obstacle.resolve("file"));

        assertThat(end.getAsBoolean()).isFalse();

        Files.delete(obstacle.resolve("file"));
        assertThat(end.getAsBoolean()).isTrue();
    }

    @Test
    void a_foreign_server_keeps_running_and_is_not_fenced() throws IOException {
        long postmaster = server.startPostmaster();
        isForeignData.set(true);

        assertThat(end.getAsBoolean()).isTrue();

        assertThat(StandInServer.isLiving(postmaster)).isTrue();
        assertThat(fence.isMarked()).isFalse();
    }

    @Test
    void an_empty_directory_that_waits_for_a_clone_stays_empty() throws IOException {
        Files.delete(server.dataDirectory().resolve("PG_VERSION"));

        assertThat(end.getAsBoolean()).isTrue();

        assertThat(server.dataDirectory()).isEmptyDirectory();
    }
}

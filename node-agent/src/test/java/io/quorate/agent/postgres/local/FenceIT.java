package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.os.ProgramRun;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that manual actions on a server, bypassing the agent, do not create a second primary. */
@Tag("fencing")
@Tag("versions")
class FenceIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final int PROMOTIONS = Integer.getInteger("fence.promotions", 6);

    private TestServers servers;
    private TestServer a;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(1);
        a = servers.node(0);
        servers.makePrimary(a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void restoring_the_fence_does_not_affect_a_running_primary() throws IOException {
        StandingFence fence = new StandingFence(a.settings().data());
        fence.removePermanently();
        assertThat(a.observe().isFenceRaised()).isFalse();

        a.done(a.server().restoreFence(LIMIT));

        a.execute("CREATE TABLE kept ()");
        assertThat(a.observe().isFenceRaised()).isTrue();
        assertThat(a.observe().process()).isEqualTo(ServerProcess.PRIMARY);
    }

    /** The server is killed in the same way as a rule would kill it. */
    @Test
    void primary_without_a_fence_still_belongs_to_the_cluster_and_is_fenced_when_killed() throws IOException {
        StandingFence fence = new StandingFence(a.settings().data());
        fence.removePermanently();
        assertThat(a.restartAgent().observe().process()).isEqualTo(ServerProcess.PRIMARY);

        assertThat(a.server().kill(LIMIT)).isTrue();

        assertThat(fence.isRaised()).isTrue();
        assertThat(a.observe().process()).isEqualTo(ServerProcess.DOWN);
    }

    /** An operator has found and removed the files that keep the server read-only. */
    @Test
    void primary_whose_fence_was_removed_manually_is_still_killed_when_the_lease_ends() throws IOException {
        // Observe the server, as its agent does every second.
        assertThat(a.observe().process()).isEqualTo(ServerProcess.PRIMARY);
        a.done(a.server().stopFast(LIMIT));
        new StandingFence(a.settings().data()).removePermanently();
        Path home = a.settings().state().getParent();
        Files.writeString(
                a.dataFile("postgresql.conf"),
                "port = " + a.settings().port() + "\nunix_socket_directories = '" + home + "'\n");
        ProgramRun start = a.runManually(
                "pg_ctl", "start", "-w", "-D", a.settings().data().toString(), "-l", home + "/by-hand.log");
        assertThat(start.isSuccess()).as(start.summary()).isTrue();

        assertThat(a.restartAgent().kill(LIMIT)).isTrue();

        assertThat(a.processes().all()).isEmpty();
        assertThat(new StandingFence(a.settings().data()).isRaised()).isTrue();
    }

    @Tag("quick")
    @Test
    void a_former_primary_that_is_started_by_hand_is_read_only() {
        a.done(a.server().stopFast(LIMIT));

        ProgramRun start = startByHand();

        assertThat(start.isSuccess()).as(start.summary()).isTrue();
        assertThat(a.query("SELECT pg_is_in_recovery()::text")).isEqualTo(List.of("true"));
        assertThat(a.observe().process()).isEqualTo(ServerProcess.IN_RECOVERY);
    }

    @Test
    void manual_promotion_makes_the_server_exit_and_the_next_start_is_read_only() {
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));

        ProgramRun promotion = a.runManually(
                "pg_ctl", "promote", "-t", "20", "-D", a.settings().data().toString());
        servers.await(() -> a.processes().all().isEmpty(), () -> "the server ends: " + promotion.summary());

        assertThat(a.log()).contains("could not remove file \"standby.signal\"");
        a.done(a.server().startFenced(LIMIT));
        ServerObservation seen = a.observe();
        assertThat(seen.process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(seen.isFenceRaised()).isTrue();
        servers.promote(a, 3);
    }

    @Test
    void a_lease_that_is_not_safe_any_more_stops_the_promotion_before_it_begins() {
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));

        String reason =
                a.failed(a.server().promote(new Timeline(7), new Epoch(7), SyncSet.ASYNCHRONOUS, () -> false, LIMIT));

        assertThat(reason).contains("lease");
        ServerObservation seen = a.observe();
        assertThat(seen.process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(seen.isFenceRaised()).isTrue();
        assertThat(Files.exists(a.dataFile("promote"))).isFalse();
        assertThat(Files.exists(a.dataFile("pg_wal/00000006.history"))).isFalse();
        a.done(a.server().kill(LIMIT) ? ActionResult.done() : ActionResult.failed("processes are still running"));
        a.done(a.server().startFenced(LIMIT));
        assertThat(servers.promote(a, 8).timeline()).isEqualTo(new Timeline(8));
    }

    @Test
    void rows_are_there_after_a_crash_and_the_server_is_read_only_until_promoted() {
        a.execute("CREATE TABLE kept AS SELECT generate_series(1, 1000) AS id");
        a.execute("INSERT INTO kept VALUES (1001)");

        assertThat(a.server().kill(LIMIT)).isTrue();
        assertThat(a.observe().process()).isEqualTo(ServerProcess.DOWN);
        a.done(a.server().startFenced(LIMIT));

        assertThat(a.query("SELECT count(*)::text FROM kept")).isEqualTo(List.of("1001"));
        servers.promote(a, 3);
        a.execute("INSERT INTO kept VALUES (1002)");
        assertThat(a.query("SELECT count(*)::text FROM kept")).isEqualTo(List.of("1002"));
    }

    @Test
    void stale_lock_file_with_another_process_id_does_not_prevent_a_start() throws IOException {
        List<String> lock = new ArrayList<>(Files.readAllLines(a.dataFile("postmaster.pid")));
        assertThat(a.server().kill(LIMIT)).isTrue();
        lock.set(0, "1");
        Files.write(a.dataFile("postmaster.pid"), lock);

        a.done(a.server().startFenced(LIMIT));

        assertThat(a.observe().process()).isEqualTo(ServerProcess.IN_RECOVERY);
    }

    @Test
    void start_repairs_a_file_in_place_of_the_fence_and_removes_a_promote_request() throws IOException {
        a.done(a.server().stopFast(LIMIT));
        Files.delete(a.dataFile("standby.signal"));
        Files.createFile(a.dataFile("standby.signal"));
        Files.createFile(a.dataFile("promote"));

        a.done(a.server().startFenced(LIMIT));

        assertThat(a.observe().isFenceRaised()).isTrue();
        assertThat(Files.exists(a.dataFile("promote"))).isFalse();
    }

    /** The test holds the monitor of the fence, so that the agent cleans up as little as one that was killed with its server. */
    @Test
    void a_start_by_hand_after_an_interrupted_promotion_is_never_writable() throws Exception {
        Random random = new Random(19);
        StandingFence fence = a.server().context().fence();
        List<BooleanSupplier> steps = List.of(
                () -> Files.exists(a.dataFile("recovery.conf")),
                () -> Files.isRegularFile(a.dataFile("standby.signal")),
                () -> Files.notExists(a.dataFile("standby.signal")));
        int interrupted = 0;
        assertThat(a.server().kill(LIMIT)).isTrue();
        for (int round = 0; round < PROMOTIONS; round++) {
            a.done(a.server().startFenced(LIMIT));
            int timeline = round + 3;
            CompletableFuture<?> promotion = CompletableFuture.supplyAsync(() -> a.server()
                    .promote(new Timeline(timeline), new Epoch(timeline), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));
            for (BooleanSupplier step : steps.subList(0, round % steps.size() + 1)) {
                while (!step.getAsBoolean() && !promotion.isDone()) {
                    LockSupport.parkNanos(50_000);
                }
            }
            LockSupport.parkNanos(random.nextInt(2_000_000));
            synchronized (fence) {
                assertThat(a.processes().killAll(LIMIT)).isTrue();
                interrupted += fence.isRaised() ? 0 : 1;
                if (startByHand().isSuccess()) {
                    var _ = a.runManually(
                            "pg_ctl", "promote", "-W", "-D", a.settings().data().toString());
                    servers.await(() -> a.processes().all().isEmpty(), () -> "the promotion by hand fails");
                }
            }
            promotion.get();
        }

        assertThat(interrupted).isPositive();
        assertThat(a.settings().state().resolve("log/by-hand.log"))
                .content()
                .contains("recovery.conf")
                .doesNotContain("ready to accept connections");
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, PROMOTIONS + 3L);
        assertThat(a.dataFile("recovery.conf")).doesNotExist();
    }

    private ProgramRun startByHand() {
        Path state = a.settings().state();
        return a.runManually(
                "pg_ctl",
                "start",
                "-w",
                "-D",
                a.settings().data().toString(),
                "-l",
                state.resolve("log/by-hand.log").toString(),
                "-o",
                "-p " + a.settings().port() + " -c hba_file=" + state.resolve("pg_hba.conf") + " -c ident_file="
                        + state.resolve("pg_ident.conf") + " -c unix_socket_directories=" + state.resolve("socket"));
    }
}

package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that manual actions on a server, bypassing the agent, do not create a second primary. */
class FenceIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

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

    @Test
    void a_former_primary_that_is_started_by_hand_is_read_only() {
        a.done(a.server().stopFast(LIMIT));

        ProgramRun start = a.runManually(
                "pg_ctl",
                "start",
                "-w",
                "-D",
                a.settings().data().toString(),
                "-l",
                a.settings().state().resolve("log/by-hand.log").toString(),
                "-o",
                "-p " + a.settings().port() + " -c hba_file="
                        + a.settings().state().resolve("pg_hba.conf") + " -c ident_file="
                        + a.settings().state().resolve("pg_ident.conf") + " -c unix_socket_directories="
                        + a.settings().state().resolve("socket"));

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
}

package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a real server whose processes are alive but stalled: how and how soon an observation shows that, and that a
 * kill removes all processes.
 */
@Timeout(300)
@Tag("degradation")
class HungServerIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    /** A reused session lives for 2 s and an observation takes 1 s. The rest allows for a busy machine. */
    private static final Duration UNRESPONSIVE_DETECTION_TIME = Duration.ofSeconds(10);

    /** The suspicion and the probe take 2 s each, plus one observation. The rest allows for a busy machine. */
    private static final Duration STUCK_DETECTION_TIME = Duration.ofSeconds(12);

    private static final Duration MAX_OBSERVATION_TIME = Duration.ofSeconds(2);
    private static final String NEXT_TRANSACTION = "SELECT pg_snapshot_xmax(pg_current_snapshot())::text";
    private static final Duration LONGER_THAN_A_SUSPICION = Duration.ofMillis(3_500);
    private static final Duration LONGER_THAN_A_PROBE = Duration.ofMillis(5_500);

    private final List<Long> stopped = new ArrayList<>();
    private TestServers servers;
    private TestServer a;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(1);
        a = servers.node(0);
        servers.makePrimary(a);
        assertThat(a.server().observe().process()).isEqualTo(ServerProcess.PRIMARY);
    }

    @AfterEach
    void remove() throws IOException {
        stopped.stream().filter(StandInServer::isLiving).forEach(pid -> StandInServer.signal("-CONT", pid));
        servers.close();
    }

    @Test
    void a_stopped_postmaster_counts_as_unresponsive_although_its_sessions_continue() throws Exception {
        try (ServerSession living = a.openSession()) {
            stop(a.processes().postmaster().orElseThrow());

            requireSilent();

            assertThat(living.text("SELECT 'yes'")).isEqualTo("yes");
        }
        requireKill();
    }

    @Tag("slow")
    @Test
    void a_server_that_is_stopped_as_a_whole_counts_as_silent() {
        // A stopped postmaster reaps no child, so a session that is just exiting can still be signalled.
        stop(a.processes().postmaster().orElseThrow());
        a.processes().all().forEach(pid -> StandInServer.signal("-STOP", pid));
        servers.await(
                () -> a.processes().all().stream()
                        .allMatch(pid -> ProcessStatus.of(pid)
                                .map(ProcessStatus::isStopped)
                                .orElse(true)),
                () -> "not all processes are stopped");

        requireSilent();

        requireKill();
    }

    @Tag("slow")
    @Test
    void a_server_that_never_finishes_starting_stays_in_the_starting_state() throws Exception {
        assertThat(a.server().kill(LIMIT)).isTrue();
        // The startup process first opens the history file of the next timeline, and blocks forever on this FIFO.
        Path history = a.dataFile("pg_wal/00000003.history");
        NamedPipe.at(history);
        startByHand();

        servers.await(
                () -> a.server().observe().process() == ServerProcess.STARTING,
                () -> "a is starting: " + a.server().observe());

        assertThat(observeFor(LONGER_THAN_A_SUSPICION)).containsExactly(ServerProcess.STARTING);
        assertThat(a.server().kill(LIMIT)).isTrue();
        Files.delete(history);
        requireKill();
    }

    @Tag("slow")
    @Test
    void a_backend_that_was_stopped_in_the_midst_of_a_flush_makes_all_writes_hang_until_it_goes_on() throws Exception {
        try (StoppedFlush flush = StoppedFlush.of(a)) {
            requireStuck();

            flush.resume();

            servers.await(
                    () -> !a.server().observe().writesHang(),
                    () -> "a writes again: " + a.server().observe());
            assertThat(a.server().observe().process()).isEqualTo(ServerProcess.PRIMARY);
        }
    }

    @Test
    void a_server_whose_writes_hang_can_be_killed() throws Exception {
        try (StoppedFlush flush = StoppedFlush.of(a)) {
            requireKill();
            assertThat(flush).isNotNull();
        }
    }

    @Tag("slow")
    @Test
    void a_primary_with_stopped_background_processes_stays_healthy_and_the_probe_flushes_its_wal() throws Exception {
        try (ServerSession client = a.openSession()) {
            a.query("SELECT pid::text FROM pg_stat_activity WHERE backend_type IN"
                            + " ('walwriter', 'checkpointer', 'background writer') OR pid = "
                            + client.text("SELECT pg_backend_pid()::text"))
                    .forEach(pid -> stop(Long.parseLong(pid)));
            assertThat(stopped).hasSize(4);
            a.execute("SELECT set_config('synchronous_commit', 'off', false),"
                    + " pg_logical_emit_message(true, 'test', 'this is not flushed')");
            assertThat(isFlushed()).isFalse();

            servers.await(
                    () -> a.server().observe().process() == ServerProcess.PRIMARY && isFlushed(),
                    () -> "the probe has flushed: " + a.server().observe());

            assertThat(observeFor(LONGER_THAN_A_PROBE)).containsExactly(ServerProcess.PRIMARY);
            assertThat(a.server().observe().writesHang()).isFalse();
            requireKill();
        }
    }

    @Tag("slow")
    @Test
    void an_idle_primary_is_not_probed() {
        a.execute("ALTER SYSTEM SET autovacuum = off");
        a.execute("SELECT pg_reload_conf()");
        List<String> before = a.query(NEXT_TRANSACTION);

        assertThat(observeFor(LONGER_THAN_A_SUSPICION)).containsExactly(ServerProcess.PRIMARY);

        assertThat(a.query(NEXT_TRANSACTION)).isEqualTo(before);
    }

    /** Starts the server as an operator would, without waiting for it. */
    private void startByHand() {
        Path state = a.settings().state();
        ProgramRun start = a.runManually(
                "pg_ctl",
                "start",
                "-W",
                "-D",
                a.settings().data().toString(),
                "-l",
                state.resolve("log/by-hand.log").toString(),
                "-o",
                "-p " + a.settings().port() + " -c hba_file=" + state.resolve("pg_hba.conf") + " -c ident_file="
                        + state.resolve("pg_ident.conf") + " -c unix_socket_directories=" + state.resolve("socket"));
        assertThat(start.isSuccess()).as(start.summary()).isTrue();
    }

    private void stop(long pid) {
        StandInServer.stop(pid);
        stopped.add(pid);
    }

    private boolean isFlushed() {
        return a.query("SELECT (pg_current_wal_flush_lsn() >= pg_current_wal_insert_lsn())::text")
                .equals(List.of("true"));
    }

    private void requireSilent() {
        long began = System.nanoTime();
        servers.await(
                () -> a.server().observe().process() == ServerProcess.UNRESPONSIVE,
                () -> "a is silent: " + a.server().observe());
        assertThat(since(began)).isLessThan(UNRESPONSIVE_DETECTION_TIME);
        requireQuickObservation();
    }

    private void requireStuck() {
        long began = System.nanoTime();
        servers.await(
                () -> a.server().observe().writesHang(),
                () -> "writes hang: " + a.server().observe());
        assertThat(since(began)).isLessThan(STUCK_DETECTION_TIME);
        assertThat(requireQuickObservation().process()).isEqualTo(ServerProcess.PRIMARY);
    }

    private ServerObservation requireQuickObservation() {
        return BlockedTime.assertBelow(MAX_OBSERVATION_TIME, a.server()::observe);
    }

    private void requireKill() {
        assertThat(a.server().kill(LIMIT)).isTrue();
        assertThat(a.processes().all()).isEmpty();
        a.done(a.server().startFenced(LIMIT));
        assertThat(a.server().observe().process()).isEqualTo(ServerProcess.IN_RECOVERY);
    }

    /** Returns all states that are observed during the given time. */
    private Set<ServerProcess> observeFor(Duration time) {
        long began = System.nanoTime();
        Set<ServerProcess> seen = EnumSet.noneOf(ServerProcess.class);
        servers.await(
                () -> {
                    seen.add(a.server().observe().process());
                    return since(began).compareTo(time) > 0;
                },
                () -> time + " have passed");
        return seen;
    }

    private static Duration since(long began) {
        return Duration.ofNanos(System.nanoTime() - began);
    }
}

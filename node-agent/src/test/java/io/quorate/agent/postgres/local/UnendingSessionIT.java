package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.as;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.os.StandInServer;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests sessions that are stuck in a call that PostgreSQL cannot interrupt. Such a session ignores termination
 * requests, so anything that waits for it would wait forever.
 */
@Tag("degradation")
class UnendingSessionIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer a;
    private TestServer b;
    private NamedPipe pipe;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.replicating(2);
        a = servers.node(0);
        b = servers.node(1);
        pipe = NamedPipe.in(servers.root());
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_promotion_kills_a_stuck_session_and_keeps_all_promised_wal() {
        a.execute("CREATE TABLE kept AS SELECT 1 AS id");
        WalPosition written = a.observe().position().orElseThrow();
        servers.await(() -> has(b, written), () -> "b has all: " + b.observe());
        WalPosition promised = b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
        pipe.readIn(b);
        Optional<Long> before = b.observe().postmaster();

        b.done(b.server().promote(new Timeline(3), new Epoch(3), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));

        assertThat(b.observe().postmaster()).isPresent().isNotEqualTo(before);
        assertThat(b.observe().process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(b.observe().position().orElseThrow().lsn()).isGreaterThanOrEqualTo(promised.lsn());
        assertThat(b.query("SELECT id::text FROM kept")).isEqualTo(List.of("1"));
        assertThat(sessionsOn(b)).isEmpty();
        assertThat(b.log()).doesNotContain("PANIC");
    }

    @Tag("slow")
    @Test
    void a_promise_does_not_wait_for_replay_that_a_stuck_session_blocks() {
        a.execute("CREATE TABLE held AS SELECT 1 AS id");
        WalPosition created = a.observe().position().orElseThrow();
        servers.await(
                () -> has(b, created) && b.observe().isLocalReplayFinished(), () -> "b has the table: " + b.observe());
        pipe.readIn(b, "BEGIN", "SELECT * FROM public.held");
        a.execute("DROP TABLE held");
        WalPosition written = a.observe().position().orElseThrow();
        servers.await(() -> has(b, written), () -> "b has all: " + b.observe());
        assertThat(b.observe().isLocalReplayFinished()).isFalse();

        WalPosition promised = b.done(b.server().stopReceiver(new Epoch(3), Duration.ofSeconds(10)));

        assertThat(promised.lsn()).isGreaterThanOrEqualTo(written.lsn());
        assertThat(sessionsOn(b)).isEmpty();
        b.failed(b.server().follow(a.asUpstream(), LIMIT));
    }

    @Tag("slow")
    @Test
    void a_standby_with_a_stuck_session_is_killed_when_it_has_to_stop() {
        pipe.readIn(b);

        b.failed(b.server().stopFast(Duration.ofSeconds(30)));

        assertThat(b.processes().all()).isEmpty();
        servers.startStandby(b, a);
    }

    @Tag("slow")
    @Test
    void a_stuck_session_on_a_primary_is_distinguished_from_busy_and_waiting_sessions()
            throws SQLException, IOException {
        BackgroundSession.begin(a, "SELECT pg_sleep(100)");
        BackgroundSession.begin(a, "SELECT count(*) FROM generate_series(1, 1000000000)");
        BackgroundSession.begin(a, "CREATE TEMP TABLE read (line text)", "COPY read FROM PROGRAM 'sleep 100'");
        try (BusyClient client = BusyClient.of(a)) {
            servers.await(() -> client.acknowledged() > 0, () -> "it writes: " + client);
            assertThat(stuckSessions()).isEmpty();
            pipe.readIn(a);

            assertThat(stuckSessions())
                    .singleElement(as(STRING))
                    .contains(" of postgres in database postgres: SELECT pg_read_file(");

            pipe.open();
            servers.await(() -> stuckSessions().isEmpty(), () -> "the session has ended: " + stuckSessions());
        }
    }

    @Tag("slow")
    @Test
    void a_background_process_that_sleeps_without_a_wait_event_is_not_a_stuck_session() {
        a.execute("CREATE TABLE written AS SELECT repeat('x', 500) AS text FROM generate_series(1, 20000)");
        BackgroundSession.begin(
                a, "DO $$ BEGIN LOOP UPDATE public.written SET text = text; EXECUTE 'CHECKPOINT'; END LOOP; END $$");
        long checkpointer =
                Long.parseLong(a.query("SELECT pid::text FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
                        .get(0));

        servers.await(() -> isStoppedWithoutWaitEvent(checkpointer), () -> "the checkpointer was stopped at work");

        assertThat(stuckSessions()).isEmpty();
        StandInServer.signal("-CONT", checkpointer);
    }

    private boolean isStoppedWithoutWaitEvent(long pid) {
        StandInServer.signal("-STOP", pid);
        boolean hasNoWaitEvent = a.query(
                        "SELECT 1::text FROM pg_stat_activity WHERE wait_event IS NULL AND pid = " + pid)
                .equals(List.of("1"));
        if (!hasNoWaitEvent) {
            StandInServer.signal("-CONT", pid);
        }
        return hasNoWaitEvent;
    }

    @Tag("slow")
    @Test
    void a_shutdown_blocked_by_a_stuck_session_fails_within_seconds() {
        pipe.readIn(a);
        long before = System.nanoTime();

        String reason = a.failed(a.server().shutDown(LIMIT));

        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(15));
        assertThat(reason).contains("SELECT pg_read_file(");
        assertThat(a.server().kill(LIMIT)).isTrue();
    }

    private List<String> stuckSessions() {
        return a.done(a.server().uninterruptibleSessions(LIMIT));
    }

    private static boolean has(TestServer standby, WalPosition written) {
        return standby.observe()
                .position()
                .filter(at -> !written.lsn().isAfter(at.lsn()))
                .isPresent();
    }

    private static List<String> sessionsOn(TestServer server) {
        return server.query("SELECT query FROM pg_stat_activity WHERE application_name = '"
                + BackgroundSession.APPLICATION_NAME + "'");
    }
}

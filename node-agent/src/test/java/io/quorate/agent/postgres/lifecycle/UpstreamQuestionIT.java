package io.quorate.agent.postgres.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.local.TakenSenders;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the diagnosis of why a real standby, b, does not stream from its primary, a, and whether it can continue with
 * its data.
 */
@Tag("rejoin")
class UpstreamQuestionIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String PASSWORD = "ALTER ROLE quorate_replication PASSWORD ";

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        Files.writeString(a.settings().userConfig(), "wal_keep_size = 0\n", StandardOpenOption.CREATE);
        servers.makePrimary(a);
        a.execute("CREATE TABLE kept (id int)");
        servers.makeStandby(b, a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_wrong_password_is_reported_and_gives_no_verdict_on_the_data() {
        b.done(b.server().stopFast(LIMIT));
        String verifier = a.query("SELECT rolpassword FROM pg_authid WHERE rolname = 'quorate_replication'")
                .get(0);
        a.execute(PASSWORD + "'another'");
        startWithoutStream();

        UpstreamAnswer answer = b.queryUpstream(a.asUpstream());

        assertThat(answer.verdict()).isEqualTo(Verdict.NOT_KNOWN);
        assertThat(answer.reason())
                .contains("node-a at 127.0.0.1", "password authentication failed", "secret replication.password");
        a.execute(PASSWORD + "'" + verifier + "'");
        awaitStream();
    }

    @Tag("slow")
    @Test
    void exhausted_wal_senders_are_reported_and_the_standby_streams_when_one_is_free() throws SQLException {
        b.done(b.server().stopFast(LIMIT));
        try (TakenSenders taken = TakenSenders.of(b, a)) {
            assertThat(taken.count()).isEqualTo(10);
            startWithoutStream();

            UpstreamAnswer answer = b.queryUpstream(a.asUpstream());

            assertThat(answer.verdict()).isEqualTo(Verdict.NOT_KNOWN);
            assertThat(answer.reason()).contains("max_wal_senders", "pg_stat_replication");
        }
        awaitStream();
    }

    @Tag("slow")
    @Test
    void a_name_that_does_not_resolve_is_named() {
        Upstream nowhere = new Upstream(a.settings().node(), "no-such-host.invalid", 1, a.epoch());

        assertThat(b.queryUpstream(nowhere).reason()).contains("no-such-host.invalid", "could not be resolved");
    }

    @Tag("slow")
    @Test
    void a_slot_that_is_missing_is_named_and_the_data_fits() {
        b.done(b.server().stopFast(LIMIT));
        a.query("SELECT pg_drop_replication_slot('quorate_node_b')::text");
        startWithoutStream();

        UpstreamAnswer answer = b.queryUpstream(a.asUpstream());

        assertThat(answer.verdict()).isEqualTo(Verdict.FITS);
        assertThat(answer.reason()).contains("replication slot \"quorate_node_b\" does not exist");
    }

    @Test
    void wal_that_the_primary_has_removed_is_known_to_be_gone() {
        stopStandbyAndRemoveItsWal();
        startWithoutStream();

        UpstreamAnswer answer = b.queryUpstream(a.asUpstream());

        assertThat(answer.verdict()).isEqualTo(Verdict.WAL_GONE);
        assertThat(answer.reason()).contains("has already been removed");
        assertThat(answer.position()).isEqualTo(b.observe().position().orElseThrow());
    }

    @Tag("slow")
    @Test
    void a_wal_receiver_that_requests_removed_wal_is_not_reported_as_streaming() throws SQLException {
        stopStandbyAndRemoveItsWal();
        a.query("SELECT pg_create_physical_replication_slot('quorate_node_b')::text");
        startWithoutStream();

        try (ServerSession session = b.openSession()) {
            Deadline limit = Deadline.in(LIMIT);
            // A WAL receiver that has run for a second does count, which can happen on a slow machine.
            Deadline young = Deadline.in(Duration.ZERO);
            boolean wasConnected = false;
            for (int attempts = 0; attempts < 10; ) {
                assertThat(limit.hasPassed())
                        .as("the WAL receiver keeps trying")
                        .isFalse();
                Deadline next = Deadline.in(Duration.ofSeconds(1));
                ReceiverState receiver = SessionObservation.of(session).receiver();
                assertThat(receiver.isStreaming() && !young.hasPassed())
                        .as("streaming")
                        .isFalse();
                young = receiver.isConnected() ? young : next;
                attempts += wasConnected && !receiver.isConnected() ? 1 : 0;
                wasConnected = receiver.isConnected();
            }
        }
    }

    @Tag("slow")
    @Test
    void a_standby_at_the_very_end_of_a_segment_lacks_nothing() {
        a.execute("INSERT INTO kept VALUES (1)");
        a.query("SELECT pg_switch_wal()::text");
        servers.await(
                () -> b.observe().position().equals(a.observe().position()), () -> "b has all WAL: " + b.observe());

        assertThat(b.queryUpstream(a.asUpstream()).verdict()).isEqualTo(Verdict.FITS);

        b.done(b.server().stopFast(LIMIT));
        servers.startStandby(b, a);
    }

    @Test
    void a_former_primary_that_wrote_more_has_diverged_and_one_that_did_not_fits() {
        servers.await(
                () -> b.observe().position().equals(a.observe().position()), () -> "b has all WAL: " + b.observe());
        b.done(b.server().stopReceiver(new Epoch(2), LIMIT));
        a.execute("INSERT INTO kept VALUES (1)");
        assertThat(a.server().kill(LIMIT)).isTrue();
        servers.promote(b, 4);
        a.done(a.server().startFenced(LIMIT));

        UpstreamAnswer answer = a.queryUpstream(b.asUpstream());

        assertThat(answer.verdict()).isEqualTo(Verdict.DIVERGED);
        assertThat(answer.reason())
                .contains("on timeline 2, which is not in the timeline history of node-b", "they diverged at");
        a.done(a.server().rewindTo(b.asUpstream(), LIMIT));
        assertThat(a.queryUpstream(b.asUpstream()).verdict()).isEqualTo(Verdict.FITS);
    }

    private void stopStandbyAndRemoveItsWal() {
        b.done(b.server().stopFast(LIMIT));
        a.query("SELECT pg_drop_replication_slot('quorate_node_b')::text");
        for (int i = 0; i < 3; i++) {
            a.execute("INSERT INTO kept VALUES (1)");
            a.query("SELECT pg_switch_wal()::text");
            a.execute("CHECKPOINT");
        }
    }

    private void startWithoutStream() {
        b.done(b.server().startFenced(LIMIT));
        b.done(b.server().follow(a.asUpstream(), LIMIT));
        servers.await(
                () -> {
                    ServerObservation seen = b.observe();
                    return seen.isLocalReplayFinished() && !seen.receiver().isStreaming();
                },
                () -> "b has replayed what it has: " + b.observe());
    }

    private void awaitStream() {
        servers.await(() -> b.observe().receiver().isStreaming(), () -> "b streams: " + b.observe() + b.endOfLog());
    }
}

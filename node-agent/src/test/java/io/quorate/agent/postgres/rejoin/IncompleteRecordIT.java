package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.core.server.RejoinSteps;
import io.quorate.agent.postgres.local.StallingRelay;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a standby that has received more WAL from the former primary than the new primary has, and has not replayed it. */
@Tag("rejoin")
@Tag("versions")
class IncompleteRecordIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String ROWS = "SELECT id::text FROM kept ORDER BY 1";
    private static final String CURRENT_SEGMENT = "SELECT pg_walfile_name(pg_current_wal_insert_lsn())";
    private static final int TIMELINE_DIGITS = 8;
    private static final int WITHIN_THE_SEGMENT = 400 << 10;
    private static final int INTO_THE_NEXT_SEGMENT = 17 << 20;

    private TestServers servers;
    private TestServer former;
    private TestServer successor;
    private TestServer standby;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(3);
        former = servers.node(0);
        successor = servers.node(1);
        standby = servers.node(2);
        servers.makePrimary(former);
        former.execute("CREATE TABLE kept (id int)");
        servers.makeStandby(successor, former);
        servers.makeStandby(standby, former);
        former.execute("INSERT INTO kept VALUES (1)");
        awaitRows(successor, "1");
        awaitRows(standby, "1");
        successor.done(successor.server().stopReceiver(successor.epoch(), LIMIT));
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_standby_with_an_incomplete_record_within_a_segment_follows_without_a_restart() throws IOException {
        failOverInARecord(WITHIN_THE_SEGMENT);
        Optional<Long> postmaster = standby.processes().postmaster();
        writeRecord(successor, WITHIN_THE_SEGMENT);

        assertThat(verdict()).isIn(Verdict.READY, Verdict.FITS);
        standby.done(standby.server().follow(successor.asUpstream(), LIMIT));

        successor.execute("INSERT INTO kept VALUES (2)");
        awaitRows(standby, "1", "2");
        assertThat(standby.processes().postmaster()).isEqualTo(postmaster);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_standby_whose_record_crosses_a_segment_boundary_holds_what_it_acknowledges(boolean isRestarted)
            throws IOException {
        failOverInARecord(INTO_THE_NEXT_SEGMENT);
        String forkSegment = successor.query(CURRENT_SEGMENT).get(0);
        if (isRestarted) {
            standby.done(standby.server().stopFast(LIMIT));
            removeSegmentsAfter(standby, forkSegment);
            standby.done(standby.server().startFenced(LIMIT));
        }
        successor.execute("INSERT INTO kept VALUES (2)");
        writeRecord(successor, INTO_THE_NEXT_SEGMENT);
        String end = successor.query("SELECT pg_current_wal_flush_lsn()::text").get(0);
        if (!isRestarted) {
            assertThat(verdict()).isEqualTo(Verdict.INCOMPLETE_RECORD);
        }
        Optional<Long> postmaster = standby.processes().postmaster();

        standby.done(standby.server().follow(successor.asUpstream(), LIMIT));

        assertThat(standby.processes().postmaster()).isPresent().isNotEqualTo(postmaster);
        String acknowledged = "SELECT pid::text FROM pg_stat_replication WHERE flush_lsn >= '" + end + "'";
        servers.await(() -> !successor.query(acknowledged).isEmpty(), () -> "the standby acknowledges " + end);
        assertThat(standby.dataFile("pg_wal/" + forkSegment)).exists();
        awaitRows(standby, "1", "2");
        assertThat(standby.log()).doesNotContain("PANIC");
    }

    @Test
    void a_crashed_primary_is_not_promoted_in_place_if_its_last_record_crosses_a_segment_boundary() throws IOException {
        RejoinSteps steps = former.server().rejoinSteps().orElseThrow();
        assertThat(former.server().kill(LIMIT)).isTrue();
        former.done(former.server().startFenced(LIMIT));
        former.done(steps.requireSafeTimelineSwitch(() -> true, LIMIT));
        servers.promote(former, 3);
        servers.awaitCheckpointsAfterPromotions();
        String segment = former.query(CURRENT_SEGMENT).get(0);
        writeRecord(former, INTO_THE_NEXT_SEGMENT);
        former.execute("INSERT INTO kept VALUES (2)");
        assertThat(former.server().kill(LIMIT)).isTrue();
        removeSegmentsAfter(former, segment);
        former.done(former.server().startFenced(LIMIT));

        assertThat(former.failed(steps.requireSafeTimelineSwitch(() -> true, LIMIT)))
                .contains("crosses a segment boundary");
    }

    /** Makes the node's WAL end exactly at the segment boundary, where a primary flushes in the middle of a record. */
    private static void removeSegmentsAfter(TestServer node, String segment) throws IOException {
        WalSegments segments = new WalSegments(node.dataFile("pg_wal"));
        for (String name : segments.names()) {
            if (name.substring(TIMELINE_DIGITS).compareTo(segment.substring(TIMELINE_DIGITS)) > 0) {
                Files.delete(node.dataFile("pg_wal/" + name));
            }
        }
    }

    @Test
    void an_incomplete_record_that_reaches_beyond_an_idle_primary_is_discarded() throws IOException {
        failOverInARecord(INTO_THE_NEXT_SEGMENT);
        Optional<String> incarnation = standby.incarnation();

        assertThat(verdict()).isEqualTo(Verdict.INCOMPLETE_RECORD);
        standby.done(
                standby.server().rejoinSteps().orElseThrow().discardIncompleteRecord(successor.asUpstream(), LIMIT));
        servers.startStandby(standby, successor);

        successor.execute("INSERT INTO kept VALUES (2)");
        awaitRows(standby, "1", "2");
        assertThat(standby.incarnation()).isEqualTo(incarnation);
    }

    @Test
    void complete_records_beyond_the_fork_are_never_replayed() {
        standby.execute("SELECT pg_wal_replay_pause()");
        former.execute("INSERT INTO kept VALUES (-1)");
        String end = former.query("SELECT pg_current_wal_flush_lsn()::text").get(0);
        awaitOnStandby("pg_last_wal_receive_lsn() >= '" + end + "'");
        failOver();

        assertThat(verdict()).isEqualTo(Verdict.DIVERGED);
        standby.done(standby.server().rewindTo(successor.asUpstream(), LIMIT));
        servers.startStandby(standby, successor);

        successor.execute("INSERT INTO kept VALUES (2)");
        awaitRows(standby, "1", "2");
    }

    @Tag("slow")
    @Test
    void a_delayed_standby_that_has_received_wal_beyond_the_fork_is_rewound() throws IOException {
        Files.writeString(standby.settings().userConfig(), "recovery_min_apply_delay = '1h'\n");
        standby.done(standby.server().reload(LIMIT));
        former.execute("INSERT INTO kept VALUES (-1)");
        awaitOnStandby("EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'RecoveryApplyDelay')");
        failOver();

        standby.done(standby.server().rewindTo(successor.asUpstream(), LIMIT));

        Files.writeString(standby.settings().userConfig(), "");
        standby.done(standby.server().reload(LIMIT));
        servers.startStandby(standby, successor);
        successor.execute("INSERT INTO kept VALUES (2)");
        awaitRows(standby, "1", "2");
    }

    /**
     * Fails over when the standby has received about this many bytes of one record, and the next primary none of it.
     */
    private void failOverInARecord(int received) throws IOException {
        standby.done(standby.server().stopReceiver(standby.epoch(), LIMIT));
        try (StallingRelay relay = new StallingRelay(former.settings().port(), received)) {
            writeRecord(former, 2 * received);
            standby.done(standby.server().follow(former.asUpstreamAt(relay.port()), LIMIT));
            servers.await(relay::hasStalled, () -> "the relay has stalled");
            awaitOnStandby("pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > " + (received - (300 << 10)));
        }
        failOver();
    }

    private void failOver() {
        assertThat(former.server().kill(LIMIT)).isTrue();
        standby.done(standby.server().stopReceiver(standby.epoch(), LIMIT));
        servers.promote(successor, 3);
    }

    private static void writeRecord(TestServer node, int bytes) {
        node.execute("SELECT pg_logical_emit_message(true, 'test', repeat('x', " + bytes + "))");
    }

    private Verdict verdict() {
        return standby.queryUpstream(successor.asUpstream()).verdict();
    }

    private void awaitOnStandby(String condition) {
        servers.await(() -> standby.query("SELECT " + condition).equals(List.of("t")), () -> condition);
    }

    private void awaitRows(TestServer node, String... rows) {
        servers.await(
                () -> node.query("SELECT to_regclass('kept')::text").contains("kept")
                        && node.query(ROWS).equals(List.of(rows)),
                () -> node.settings().node() + " has the rows " + List.of(rows) + ": " + node.query(ROWS));
    }
}

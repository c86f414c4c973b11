package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.fencing.StartLock;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that PostgreSQL, its standbys and its programs accept a timeline that the agent has begun on a stopped primary. */
@Tag("fencing")
@Tag("versions")
class PromotionWithoutRecoveryIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String ROWS = "SELECT count(*)::text FROM cache";
    private static final long SEGMENT = 16 << 20;
    private static final int PAGE = 8192;

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        servers.makePrimary(a);
        a.execute("CREATE UNLOGGED TABLE cache (id int, at point)");
        a.execute("CREATE INDEX ON cache USING gist (at)");
        a.execute("INSERT INTO cache SELECT i, point(i, i) FROM generate_series(1, 1000) i");
        a.execute("CREATE TABLE logged (id int)");
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void the_rows_and_the_gist_counter_survive_and_a_standby_and_a_logical_slot_continue() throws IOException {
        servers.makeStandby(b, a);
        restartWith("wal_level = logical");
        a.execute("SELECT pg_create_logical_replication_slot('changes', 'test_decoding')");
        a.execute("INSERT INTO logged VALUES (1)");
        WalPosition end = shutDown();
        String counter = controlLine("Fake LSN counter");
        assertThat(a.runManually("postgres", "-D", data(), "-c", "config_file=" + configFile())
                        .output())
                .contains(StartLock.KEY);
        a.done(steps().promiseWhileDown(new Epoch(5), end, LIMIT));
        b.done(b.server().stopFast(LIMIT));
        assertThat(b.done(b.server().startFenced(LIMIT))).isEqualTo(end);

        Promoted promoted = promote(end, 5);

        assertThat(promoted).isEqualTo(new Promoted(new Timeline(5), end.timeline(), end.lsn()));
        ServerObservation seen = a.observe();
        assertThat(seen.position().map(WalPosition::timeline)).contains(new Timeline(5));
        assertThat(seen.epoch()).isEqualTo(new Epoch(5));
        assertThat(seen.isFenceRaised()).isTrue();
        assertThat(seen.admitsClients()).isFalse();
        assertThat(seen.replication().configured()).contains(SyncSet.BLOCKED);
        assertThat(controlLine("Fake LSN counter")).isEqualTo(counter).doesNotEndWith("0/3E8");
        assertThat(a.query(ROWS)).containsExactly("1000");
        assertThat(segmentsOf(end.timeline()))
                .filteredOn(name ->
                        end.lsn().value() < WalSegments.start(name, SEGMENT).value() + SEGMENT)
                .singleElement()
                .matches(new WalSegments(a.dataFile("pg_wal"))::isArchived);
        replicate(5, 2);
        assertThat(a.query("SELECT data FROM pg_logical_slot_get_changes('changes', NULL, NULL) WHERE data ~ 'INSERT'"))
                .hasSize(2);
    }

    @Test
    void a_lagging_standby_and_the_wal_summarizer_cross_two_timelines_that_begin_in_one_segment() {
        boolean hasSummarizer = !a.query("SELECT name FROM pg_settings WHERE name = 'summarize_wal'")
                .isEmpty();
        servers.makeStandby(b, a);
        if (hasSummarizer) {
            a.execute("ALTER SYSTEM SET summarize_wal = on");
        }
        restartWith("archive_mode = off");
        b.done(b.server().stopFast(LIMIT));
        a.execute("INSERT INTO logged VALUES (1)");

        promote(shutDown(), 3);
        promote(shutDown(), 4);

        b.done(b.server().startFenced(LIMIT));
        replicate(4, 2);
        if (hasSummarizer) {
            a.execute("CHECKPOINT");
            servers.await(
                    () -> !a.query("SELECT tli::text FROM pg_available_wal_summaries() WHERE tli = 4")
                            .isEmpty(),
                    () -> "the WAL summarizer has reached timeline 4");
        }
    }

    @Test
    void a_standby_that_was_promoted_by_mistake_is_rewound_to_the_new_timeline() {
        servers.makeStandby(b, a);
        WalPosition end = shutDown();
        b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
        servers.promote(b, 3);
        b.execute("INSERT INTO logged VALUES (-1)");
        b.done(b.server().stopFast(LIMIT));

        promote(end, 4);
        a.done(a.server().applySync(new Epoch(4), SyncSet.ASYNCHRONOUS, LIMIT));
        b.done(b.server().rewindTo(a.asUpstream(), LIMIT));

        replicate(4, 1);
    }

    @Test
    void a_failed_start_returns_to_the_old_timeline_with_the_rows() throws IOException {
        WalPosition end = shutDown();
        byte[] control = Files.readAllBytes(a.dataFile("global/pg_control"));

        assertThat(a.failed(steps().promoteWithoutRecovery(end, new Timeline(4), new Epoch(4), () -> false, LIMIT)))
                .contains("the lease is no longer safe");

        assertThat(a.observe().process()).isEqualTo(ServerProcess.DOWN);
        assertThat(a.observe().isFenceRaised()).isTrue();
        assertThat(a.dataFile("global/pg_control")).hasBinaryContent(control);
        assertThat(a.dataFile("pg_wal")).isDirectoryNotContaining("regex:.*/0000000[34][^/]*");
        assertThat(a.done(a.restartAgent().restartSteps().orElseThrow().holdCleanShutdown(LIMIT)))
                .contains(end);
        promote(end, 5);
        assertThat(a.query(ROWS)).containsExactly("1000");
    }

    @Test
    void a_power_failure_before_or_after_the_control_file_is_written_leaves_data_that_can_be_promoted_both_ways()
            throws IOException {
        Path copy = servers.root().resolve("interrupted");
        Path control = a.dataFile("global/pg_control");
        long timeline = 3;
        for (boolean isControlWritten : List.of(false, true)) {
            WalPosition end = shutDown();
            byte[] before = Files.readAllBytes(control);
            // A changed control file prevents the undo, so the files stay as a power failure would leave them.
            a.failed(steps().promoteWithoutRecovery(
                            end,
                            new Timeline(timeline),
                            new Epoch(timeline),
                            () -> saveAndClear(control, copy),
                            LIMIT));
            Files.write(control, isControlWritten ? Files.readAllBytes(copy) : before);

            promote(a.done(steps().holdCleanShutdown(LIMIT)).orElseThrow(), timeline + 1);

            assertThat(a.query(ROWS)).containsExactly("1000");
            timeline += 2;
        }
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, timeline);
    }

    @Test
    void recovery_is_not_skipped_after_a_crash_a_start_by_hand_or_with_an_old_control_file() throws IOException {
        WalPosition first = shutDown();
        Path control = a.dataFile("global/pg_control");
        byte[] old = Files.readAllBytes(control);
        a.done(steps().startAsPrimary(new WalPosition(first.timeline(), new Lsn(0)), () -> true, LIMIT));
        assertThat(a.done(steps().holdCleanShutdown(LIMIT))).isEmpty();
        WalPosition second = shutDown();
        assertThat(a.failed(steps().promiseWhileDown(new Epoch(3), first, LIMIT)))
                .contains("has been started or changed");

        byte[] current = Files.readAllBytes(control);
        Files.write(control, old);
        assertThat(a.done(steps().holdCleanShutdown(LIMIT))).isEmpty();
        Files.write(control, current);

        promote(second, 3);
        assertThat(a.server().kill(LIMIT)).isTrue();
        assertThat(a.done(steps().holdCleanShutdown(LIMIT))).isEmpty();
        a.done(a.server().startFenced(LIMIT));
        a.done(a.server().stopFast(LIMIT));
        assertThat(a.done(steps().holdCleanShutdown(LIMIT))).isEmpty();
    }

    @Test
    void data_without_unlogged_relations_is_neither_held_nor_locked() {
        a.execute("DROP TABLE cache");
        a.done(a.server().stopFast(LIMIT));

        assertThat(a.done(steps().holdCleanShutdown(LIMIT))).isEmpty();

        assertThat(a.dataFile("postgresql.auto.conf")).content().doesNotContain(StartLock.KEY);
    }

    /** With archiving, PostgreSQL switches to a new segment before its shutdown checkpoint. */
    @Test
    @Tag("slow")
    void a_standby_follows_wherever_the_records_meet_the_end_of_a_page_or_a_segment() {
        restartWith("archive_mode = off");
        servers.makeStandby(b, a);
        servers.awaitCheckpointsAfterPromotions();
        int timeline = 2;
        Set<Long> offsets = new TreeSet<>();
        for (long unit : new long[] {PAGE, SEGMENT}) {
            // The old checkpoint is split, it ends at the boundary, or one of the new records is split or ends there.
            for (int left : new int[] {64, 120, 128, 168, 176, 232}) {
                fillWal(unit, left);
                WalPosition end = shutDown();
                offsets.add(end.lsn().value() % unit);
                promote(end, ++timeline);
                replicate(timeline, timeline - 2);
            }
        }
        assertThat(offsets).contains(0L, PAGE - 8L, SEGMENT - 8);
        assertThat(a.query(ROWS)).containsExactly("1000");
    }

    /** Writes messages until the given number of bytes is left before a multiple of the unit. */
    private void fillWal(long unit, int left) {
        int overhead = 55;
        long target = (insertPosition() / unit + (unit == PAGE ? 3 : 1)) * unit - left;
        for (long rest = target - insertPosition(); rest > 0; rest = target - insertPosition()) {
            long length = rest > PAGE - 500 ? Math.max(rest / 2, 400) : rest - overhead;
            a.execute("SELECT pg_logical_emit_message(false, 'p', repeat('x', " + length + "))");
        }
    }

    private long insertPosition() {
        return Lsn.parse(a.query("SELECT pg_current_wal_insert_lsn()::text").getFirst())
                .value();
    }

    private static boolean saveAndClear(Path control, Path copy) {
        try {
            Files.write(copy, Files.readAllBytes(control));
            Files.write(control, new byte[PAGE]);
            return false;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private void restartWith(String setting) {
        a.execute("ALTER SYSTEM SET " + setting);
        WalPosition end = a.done(steps().stopForRestart(LIMIT));
        a.done(steps().startAsPrimary(end, () -> true, LIMIT));
        a.done(a.server().applySync(new Epoch(2), SyncSet.ASYNCHRONOUS, LIMIT));
    }

    private WalPosition shutDown() {
        a.done(a.server().stopFast(LIMIT));
        return a.done(steps().holdCleanShutdown(LIMIT)).orElseThrow();
    }

    private Promoted promote(WalPosition end, long timeline) {
        return a.done(
                steps().promoteWithoutRecovery(end, new Timeline(timeline), new Epoch(timeline), () -> true, LIMIT));
    }

    /** Inserts a row, and waits until the standby has the expected number of rows. */
    private void replicate(long epoch, int rows) {
        a.done(a.server().applySync(new Epoch(epoch), SyncSet.ASYNCHRONOUS, LIMIT));
        a.execute("INSERT INTO logged VALUES (" + epoch + ")");
        b.done(b.server().follow(a.asUpstream(), LIMIT));
        servers.await(
                () -> b.query("SELECT count(*)::text FROM logged").equals(List.of(String.valueOf(rows)))
                        && !b.query("SELECT id::text FROM logged WHERE id = " + epoch)
                                .isEmpty(),
                () -> "the standby has " + rows + " rows");
    }

    private List<String> segmentsOf(Timeline timeline) throws IOException {
        return new WalSegments(a.dataFile("pg_wal"))
                .names().stream()
                        .filter(name -> WalSegments.timeline(name).equals(timeline))
                        .toList();
    }

    private String controlLine(String name) {
        return a.runManually("pg_controldata", data())
                .output()
                .lines()
                .filter(line -> line.startsWith(name))
                .findFirst()
                .orElseThrow();
    }

    private RestartSteps steps() {
        return a.server().restartSteps().orElseThrow();
    }

    private Path configFile() {
        return a.server().context().files().config();
    }

    private String data() {
        return a.settings().data().toString();
    }
}

package io.quorate.agent.postgres.catchup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests real standbys and rewinds that need WAL which only the operator's archive still has. */
@Tag("rejoin")
class ArchiveCatchUpIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String CONTENT = "SELECT count(*) || ' ' || sum(id) FROM t";
    private static final String CURRENT_SEGMENT = "SELECT pg_walfile_name(pg_current_wal_insert_lsn())";

    private final TestServers servers = TestServers.create(2);
    private final TestServer a = servers.node(0);
    private final TestServer b = servers.node(1);
    private final Path archive = servers.root().resolve("archive");
    private final String copy = "cp " + archive + "/%f %p";
    private final Path go = archive.resolve("go");
    private final String copyAfterGo = "for i in $(seq 500); do [ -e " + go + " ] || sleep 0.1; done; " + copy;
    private final List<Promotion> history = new ArrayList<>();

    ArchiveCatchUpIT() throws IOException {}

    @BeforeEach
    void start() throws IOException {
        TestServers.makeDirectory(archive);
        for (TestServer node : List.of(a, b)) {
            Files.writeString(
                    node.settings().userConfig(),
                    "wal_keep_size = 0\narchive_mode = on\narchive_command = 'cp %p " + archive + "/%f'\n");
        }
        servers.initialise(a);
        a.done(a.server().startFenced(LIMIT));
        promote(a, 2);
        a.execute("CREATE TABLE t (id int)");
        servers.makeStandby(b, a);
        assertReplicates(b, a);
    }

    @AfterEach
    void stop() throws IOException {
        servers.close();
    }

    @Test
    void a_standby_catches_up_across_a_fork_and_ignores_the_other_timelines_in_the_archive() throws IOException {
        Optional<String> incarnation = b.incarnation();
        b.done(b.server().stopFast(LIMIT));
        writeSegments(a, 1);
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        promote(a, 4);
        Files.writeString(archive.resolve("00000005.history"), "2\tF/0\tabandoned\n");
        removeWal(a, b);

        startCatchUp("echo %f >>" + archive + "/requests && ln " + archive + "/%f %p");

        assertReplicates(b, a);
        assertThat(b.incarnation()).isEqualTo(incarnation);
        List<String> requests = Files.readAllLines(archive.resolve("requests"));
        assertThat(requests).allMatch(name -> name.matches("0000000[24][0-9A-F]{16}"));
        assertThat(Files.getAttribute(archive.resolve(requests.get(0)), "unix:nlink"))
                .isEqualTo(1);
    }

    @Test
    void a_promise_kills_a_hanging_fetch_and_its_position_includes_all_fetched_wal() throws IOException {
        b.done(b.server().stopFast(LIMIT));
        writeSegments(a, 2);
        String hanging = a.query(CURRENT_SEGMENT).get(0);
        removeWal(a, b);
        startCatchUp(copy + " && if [ %f = " + hanging + " ]; then touch " + archive + "/hangs; sleep 100; fi");
        servers.await(() -> Files.exists(archive.resolve("hangs")), () -> "the command hangs");

        WalPosition promised = b.done(b.server().stopReceiver(a.epoch().next(), LIMIT));

        assertThat(promised.lsn()).isEqualTo(WalSegments.start(hanging, 16 << 20));
        servers.await(() -> b.programs().isEmpty(), () -> "the command is killed");
        configure(b, copy);
        assertThat(query().verdict()).isNotEqualTo(Verdict.WAL_GONE);
        await().during(Duration.ofSeconds(1)).until(() -> Files.notExists(b.dataFile("pg_wal/" + hanging)));
        assertThat(b.observe().position()).contains(promised);
    }

    @Tag("slow")
    @Test
    void a_promise_during_a_suspicion_keeps_a_finished_fetch_out_of_the_wal() throws IOException {
        b.done(b.server().stopFast(LIMIT));
        removeWal(a, b);
        startCatchUp(copyAfterGo + " && rm " + go);
        Optional<WalPosition> before = b.observe().position();

        b.done(b.server().suspicionSteps().orElseThrow().promise(a.epoch(), 1));
        Files.createFile(go);

        servers.await(() -> Files.notExists(go), () -> "the command has finished");
        await().during(Duration.ofSeconds(2)).until(() -> b.observe().position().equals(before));
    }

    @Tag("slow")
    @Test
    void a_closed_catch_up_adds_no_wal_although_the_promise_allows_it() throws Exception {
        b.done(b.server().stopFast(LIMIT));
        removeWal(a, b);
        configure(b, copy);
        WalPosition end = b.done(b.server().startFenced(LIMIT));
        CatchUpRun run = new CatchUpRun(b.server().context(), a.asUpstream(), end, Deadline.in(LIMIT));

        run.close();

        assertThatThrownBy(() -> run.run(progress -> {})).hasMessageContaining("no longer follows");
        assertThat(b.observe().position()).contains(end);
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"false", "true"})
    void a_paused_standby_promises_only_after_replaying_the_fetched_wal_and_can_be_promoted(boolean isAgentRestarted)
            throws IOException {
        // After a partly received record, the WAL receiver's position looks like the end of the WAL.
        servers.await(
                () -> {
                    b.done(b.server().follow(a.asUpstream(), LIMIT));
                    assertReplicates(b, a);
                    writeRecord(20);
                    b.done(b.server().stopReceiver(a.epoch(), LIMIT));
                    return b.query("SELECT pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()")
                            .contains("t");
                },
                () -> "the standby has received a part of a record");
        writeSegments(a, 1);
        String last = a.query(CURRENT_SEGMENT).get(0);
        List<String> archived = a.query(CONTENT);
        removeWal(a, b);
        followAndCatchUp(copyAfterGo);
        b.execute("SELECT pg_wal_replay_pause()");
        Files.createFile(go);
        servers.await(() -> Files.exists(b.dataFile("pg_wal/" + last)), () -> "all segments are fetched");
        if (isAgentRestarted) {
            b.restartAgent();
        }

        assertThat(b.failed(b.server().stopReceiver(a.epoch().next(), Duration.ofSeconds(5))))
                .isNotEmpty();

        b.execute("SELECT pg_wal_replay_resume()");
        WalPosition promised = b.done(b.server().stopReceiver(a.epoch().next(), LIMIT));
        assertThat(servers.promote(b, 3).forkLsn()).isEqualTo(promised.lsn());
        assertThat(b.query(CONTENT)).isEqualTo(archived);
    }

    @Tag("slow")
    @Test
    void segments_of_a_primary_that_the_raft_log_has_replaced_are_not_fetched() {
        WalPosition end = b.done(b.server().stopFast(LIMIT));
        removeWal(a, b);
        history.add(new Promotion(
                new Epoch(3), 1, a.settings().node(), new Timeline(3), end.timeline(), end.lsn(), "test", 0));

        startCatchUp(copy);

        assertThat(awaitVerdict(Verdict.WAL_GONE).reason()).contains("not in the timeline history of the Raft log");
    }

    @Tag("slow")
    @Test
    void a_catch_up_continues_on_a_timeline_that_began_after_its_start() throws IOException {
        b.done(b.server().stopFast(LIMIT));
        removeWal(a, b);
        startCatchUp(copyAfterGo);
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        promote(a, 3);
        writeRecord(200);
        removeWal(a, b);

        configure(b, copy);
        Files.createFile(go);

        assertReplicates(b, a);
    }

    @Tag("slow")
    @Test
    void a_command_that_creates_a_directory_is_reported_and_can_be_corrected() {
        b.done(b.server().stopFast(LIMIT));
        removeWal(a, b);
        startCatchUp("mkdir %p && " + copy);
        servers.await(() -> b.server().problems().toString().contains("no regular file"), () -> "the error is shown");

        configure(b, copy);

        assertReplicates(b, a);
    }

    @Tag("slow")
    @Test
    void a_standby_reaches_streaming_while_the_primary_keeps_writing_and_removing_wal() {
        b.done(b.server().stopFast(LIMIT));
        a.execute("ALTER SYSTEM SET max_slot_wal_keep_size = '16MB'");
        a.execute("SELECT pg_reload_conf()");
        writeRecord(50);
        removeWal(a, b);
        startCatchUp("sleep 1 && " + copy);

        await().atMost(LIMIT).pollInterval(Duration.ofMillis(500)).until(() -> {
            writeRecord(5);
            a.execute("CHECKPOINT");
            a.done(a.server().reconcileSlots(Set.of(b.settings().node()), LIMIT));
            assertThat(query().verdict()).isNotEqualTo(Verdict.WAL_GONE);
            return a.query("SELECT state FROM pg_stat_replication WHERE flush_lsn IS NOT NULL")
                    .contains("streaming");
        });

        assertReplicates(b, a);
    }

    @Tag("slow")
    @Test
    void an_outage_of_the_archive_is_retried_and_a_record_may_be_longer_than_the_read_ahead() {
        b.done(b.server().stopFast(LIMIT));
        writeRecord(200);
        removeWal(a, b);
        // Arguments other than paths are masked in the error, because they may be secrets.
        startCatchUp("echo /no/route %f %p; exit 255");
        servers.await(() -> b.server().problems().toString().contains("/no/route"), () -> "the error is shown");
        assertThat(query().verdict()).isNotEqualTo(Verdict.WAL_GONE);

        configure(b, copy);

        assertReplicates(b, a);
    }

    @Tag("slow")
    @Test
    void a_gap_in_the_archive_leads_to_a_rebuild() throws IOException {
        b.done(b.server().stopFast(LIMIT));
        writeSegments(a, 1);
        String missing = a.query(CURRENT_SEGMENT).get(0);
        removeWal(a, b);
        Files.delete(archive.resolve(missing));

        startCatchUp(copy);

        assertThat(awaitVerdict(Verdict.WAL_GONE).reason()).contains(missing + " from the archive: it was not found");
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({
        "0,60,differs from this standby's own copy",
        "1,60,PostgreSQL cannot replay the record",
        // This is the length of the first record, which then appears to continue in the primary's WAL.
        "1,40,PostgreSQL cannot replay the record"
    })
    void a_damaged_segment_leads_to_a_rebuild(int segmentsBefore, int offset, String reason) throws IOException {
        b.done(b.server().stopFast(LIMIT));
        writeSegments(a, segmentsBefore);
        String damaged = a.query(CURRENT_SEGMENT).get(0);
        removeWal(a, b);
        try (RandomAccessFile file =
                new RandomAccessFile(archive.resolve(damaged).toFile(), "rw")) {
            file.seek(offset);
            file.writeInt(0x08080808);
        }

        startCatchUp(copy);

        assertThat(awaitVerdict(Verdict.WAL_GONE).reason()).contains(damaged, reason);
    }

    @Tag("slow")
    @Test
    void a_rewind_takes_the_wal_before_and_after_the_fork_from_the_archive() {
        a.execute("CREATE TABLE dropped AS SELECT 1");
        a.execute("CHECKPOINT");
        String common = a.query(CURRENT_SEGMENT).get(0);
        writeSegments(a, 2);
        assertReplicates(b, a);
        b.done(b.server().stopReceiver(b.epoch(), LIMIT));
        a.execute("UPDATE t SET id = -1000");
        awaitArchiver(a);
        a.execute("CHECKPOINT");
        assertThat(a.dataFile("pg_wal/" + common)).doesNotExist();
        writeSegments(a, 1);
        awaitArchiver(a);
        assertThat(a.server().kill(LIMIT)).isTrue();
        promote(b, 3);
        writeSegments(b, 2);
        b.execute("DROP TABLE dropped");
        writeSegments(b, 10);
        removeWal(b, a);
        configure(a, copy);

        a.done(a.server().rewindTo(b.asUpstream(), LIMIT));

        assertThat(a.server().context().problems().missingData()).isEmpty();

        servers.startStandby(a, b);
        assertReplicates(a, b);
    }

    @Tag("slow")
    @Test
    void a_resumed_rewind_takes_a_truncated_segment_from_the_archive() throws IOException {
        a.execute("CHECKPOINT");
        writeSegments(a, 1);
        String common = a.query(CURRENT_SEGMENT).get(0);
        writeSegments(a, 1);
        assertReplicates(b, a);
        b.done(b.server().stopReceiver(b.epoch(), LIMIT));
        b.done(b.server().reconcileSlots(Set.of(a.settings().node()), LIMIT));
        a.execute("UPDATE t SET id = -1000");
        awaitArchiver(a);
        assertThat(a.server().kill(LIMIT)).isTrue();
        promote(b, 3);
        a.restartAgent(boundary -> {
            if (boundary == Boundary.PROGRAM_ENDED) {
                throw new InterruptedException("the agent is killed");
            }
        });
        assertThat(a.server().rewindTo(b.asUpstream(), LIMIT)).isInstanceOf(ActionResult.Failed.class);
        assertThat(Thread.interrupted()).isTrue();
        // pg_rewind truncates a file before it copies it.
        Files.writeString(a.dataFile("pg_wal/" + common), "");
        removeWal(b, a);
        assertThat(b.dataFile("pg_wal/" + common)).doesNotExist();
        a.restartAgent();
        configure(a, copy);

        a.done(a.server().rejoinSteps().orElseThrow().resumeRewind(b.asUpstream(), LIMIT));

        servers.startStandby(a, b);
        assertReplicates(a, b);
    }

    private void writeRecord(int megabytes) {
        a.execute("SELECT pg_logical_emit_message(false, 'long', repeat('x', " + (megabytes << 20) + "))");
    }

    private void promote(TestServer node, long timeline) {
        Promoted promoted = servers.promote(node, timeline);
        history.add(new Promotion(
                new Epoch(timeline),
                1,
                node.settings().node(),
                promoted.timeline(),
                promoted.parentTimeline(),
                promoted.forkLsn(),
                "test",
                0));
    }

    private void configure(TestServer node, String command) {
        Promotion last = history.getLast();
        PostgresSettings settings =
                new PostgresSettings(Map.of("standby.restore_command", command), List.of(), List.of());
        node.server()
                .updateClusterState(TestCluster.healthy()
                        .lease(last.holder(), last.timeline().number())
                        .state()
                        .change()
                        .history(history)
                        .systemIdentifier(DataDirectoryProbe.systemIdentifier(
                                node.server().context().files()))
                        .settingsVersions(List.of(new SettingsVersion(1, settings, "test", 0)))
                        .build());
    }

    private void startCatchUp(String command) {
        b.done(b.server().startFenced(LIMIT));
        followAndCatchUp(command);
    }

    private void followAndCatchUp(String command) {
        configure(b, command);
        b.done(b.server().follow(a.asUpstream(), LIMIT));
        assertThat(awaitVerdict(Verdict.FROM_ARCHIVE).reason()).contains("catching up from the WAL archive");
    }

    private UpstreamAnswer awaitVerdict(Verdict verdict) {
        return await().atMost(LIMIT).until(this::query, answer -> answer.verdict() == verdict);
    }

    private UpstreamAnswer query() {
        return b.done(b.server().queryUpstream(a.asUpstream(), LIMIT));
    }

    private static void writeSegments(TestServer primary, int count) {
        for (int i = 0; i < count; i++) {
            primary.execute("SELECT pg_switch_wal()");
            primary.execute("INSERT INTO t VALUES (2)");
        }
    }

    private void awaitArchiver(TestServer primary) {
        servers.await(
                () -> primary.query("SELECT name FROM pg_ls_archive_statusdir() WHERE name ~ 'ready$'")
                        .isEmpty(),
                () -> "all segments are archived");
    }

    private void removeWal(TestServer primary, TestServer standby) {
        primary.done(primary.server().reconcileSlots(Set.of(), LIMIT));
        writeSegments(primary, 1);
        awaitArchiver(primary);
        primary.execute("CHECKPOINT");
        primary.done(primary.server().reconcileSlots(Set.of(standby.settings().node()), LIMIT));
    }

    private void assertReplicates(TestServer standby, TestServer primary) {
        primary.execute("INSERT INTO t VALUES (1)");
        List<String> expected = primary.query(CONTENT);
        servers.await(() -> standby.query(CONTENT).equals(expected), () -> "the standby has the rows " + expected);
    }
}

package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ActionResult.Extent;
import io.quorate.agent.core.server.RejoinSteps;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.local.StallingRelay;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.needs.Requires;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests rewinding node a, the former primary, while both nodes recycle WAL and while the source, node b, fails. */
@Tag("rejoin")
@Tag("versions")
class RewindWalIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String CONTENT = "SELECT count(*) || ' ' || sum(id) || ' ' || sum(version) FROM accounts";
    private static final String CURRENT_SEGMENT = "SELECT pg_walfile_name(pg_current_wal_insert_lsn())";

    /** A byte limit that lets pg_rewind copy the relation files, and stalls it in the middle of the WAL. */
    private static final long PART_OF_A_REWIND = 12 << 20;

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        Files.writeString(a.settings().userConfig(), "wal_keep_size = 0\n");
        Files.writeString(b.settings().userConfig(), "wal_keep_size = 0\n");
        servers.makePrimary(a);
        a.execute("CREATE TABLE accounts AS SELECT generate_series(1, 20000) AS id, 0 AS version");
        servers.makeStandby(b, a);
        servers.awaitCheckpointsAfterPromotions();
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Tag("slow")
    @Test
    void the_wal_of_a_checkpoint_that_spans_segments_is_kept_although_the_source_has_recycled_it() {
        String redoSegment = checkpointAcrossSegments();
        diverge();
        failOver();
        b.execute("CHECKPOINT");
        assertThat(b.dataFile("pg_wal/" + redoSegment)).doesNotExist();

        a.done(a.server().rewindTo(b.asUpstream(), LIMIT));

        assertThat(a.settings().state().resolve("rewind")).doesNotExist();
        assertFollows();
    }

    @Test
    void the_source_supplies_the_common_checkpoint_that_a_checkpoint_after_the_fork_has_recycled() {
        String olderSegment = a.query(CURRENT_SEGMENT).get(0);
        // Switch twice, because the first switch does nothing in the empty segment that the clone has left.
        switchSegments(a, 2);
        a.execute("CHECKPOINT");
        String checkpointSegment = a.query("SELECT pg_walfile_name(checkpoint_lsn) FROM pg_control_checkpoint()")
                .get(0);
        switchSegments(a, 2);
        diverge();
        a.execute("CHECKPOINT");
        assertThat(a.dataFile("pg_wal/" + checkpointSegment)).doesNotExist();
        b.done(steps(b).reserveWal(Set.of(a.settings().node()), LIMIT));
        failOver();
        assertThat(b.dataFile("pg_wal/" + olderSegment)).exists();
        LocalPostgresServer server = a.restartAgent(boundary -> {
            if (boundary == Boundary.BEFORE_MARKER) {
                assertThat(a.dataFile("pg_wal/" + olderSegment)).doesNotExist();
            }
        });

        a.done(server.rewindTo(b.asUpstream(), LIMIT));

        assertFollows();
    }

    @Test
    void a_rewind_does_not_begin_when_the_source_has_removed_the_wal_after_the_fork() {
        diverge();
        failOver();
        removeWalOfSource();

        assertFailed(a.server().rewindTo(b.asUpstream(), LIMIT), Extent.FOR_DATA, "has already been removed");

        assertThat(a.observe().dataDirectory()).isEqualTo(DataDirectory.PRESENT);
    }

    @Test
    @Requires(maxPostgres = 18)
    void the_divergent_wal_is_saved_during_the_first_checkpoint_of_the_source_and_pg_rewind_waits_for_it()
            throws Exception {
        diverge();
        assertThat(a.server().kill(LIMIT)).isTrue();
        CompletableFuture<ActionResult<Void>> rewind;
        long checkpointer = b.suspendCheckpointer();
        try {
            servers.promote(b, 3);
            rewind = CompletableFuture.supplyAsync(() -> a.server().rewindTo(b.asUpstream(), LIMIT));
            servers.await(
                    () -> a.server().problems().stream()
                            .anyMatch(note -> note.contains("waiting for the first checkpoint")),
                    () -> "the rewind waits: " + a.server().problems());

            assertThat(a.processes().all()).isEmpty();
            assertThat(a.settings().state()).isDirectoryRecursivelyContaining("glob:**/" + DivergenceSummary.FILE);
            assertThat(a.observe().dataDirectory()).isEqualTo(DataDirectory.PRESENT);
        } finally {
            StandInServer.signal("-CONT", checkpointer);
        }

        a.done(rewind.get());
        assertFollows();
    }

    @Tag("slow")
    @Test
    void recovery_gives_up_when_the_source_removes_its_wal_during_the_rewind() {
        diverge();
        failOver();
        switchSegments(b, 1);
        String lost = b.query(CURRENT_SEGMENT).get(0);
        switchSegments(b, 1);
        LocalPostgresServer server = a.restartAgent(boundary -> {
            if (boundary == Boundary.PROGRAM_ENDED) {
                // Delete the copy, as pg_rewind does when the source recycles a segment before it is copied.
                File copy = a.dataFile("pg_wal/" + lost).toFile();
                assertThat(copy.delete()).isTrue();
                removeWalOfSource();
            }
        });

        assertFailed(server.rewindTo(b.asUpstream(), LIMIT), Extent.FOR_DATA, lost + " has already been removed");

        assertThat(a.processes().all()).isEmpty();
        assertThat(steps(a).canResumeRewind()).isFalse();
    }

    @Tag("slow")
    @Test
    void a_rewind_whose_source_crashes_while_it_copies_is_resumed_on_the_next_timeline() throws Exception {
        checkpointAcrossSegments();
        diverge();
        failOver();
        b.execute("CREATE TABLE later AS SELECT generate_series(1, 1000) AS id");
        b.execute("CHECKPOINT");
        CompletableFuture<ActionResult<Void>> rewind;
        try (StallingRelay relay = new StallingRelay(b.settings().port(), PART_OF_A_REWIND)) {
            rewind = CompletableFuture.supplyAsync(() -> a.server().rewindTo(b.asUpstreamAt(relay.port()), LIMIT));
            servers.await(relay::hasStalled, () -> "pg_rewind copies: " + rewind);
            servers.await(
                    () -> a.server().problems().stream().anyMatch(note -> note.startsWith("rewind in progress")),
                    () -> "the progress is shown: " + a.server().problems());
            assertThat(b.server().kill(LIMIT)).isTrue();
        }
        assertFailed(rewind.get(), Extent.SOURCE_LOST, "pg_rewind");
        assertThat(a.observe().dataDirectory()).isEqualTo(DataDirectory.UNFINISHED);
        assertFailed(steps(a).resumeRewind(b.asUpstream(), LIMIT), Extent.BEFORE_BEGIN, "node-b");
        b.done(b.server().startFenced(LIMIT));
        servers.promote(b, 4);

        assertThat(steps(a).canResumeRewind()).isTrue();
        a.done(steps(a).resumeRewind(b.asUpstream(), LIMIT));

        assertFollows();
        assertThat(a.query("SELECT count(*)::text FROM later")).containsExactly("1000");
    }

    @Tag("slow")
    @Test
    void unarchived_wal_that_an_interrupted_rewind_has_removed_is_kept() throws IOException {
        String segment = checkpointAcrossSegments();
        diverge();
        failOver();
        b.execute("CHECKPOINT");
        new WalSegments(a.dataFile("pg_wal")).dequeue(segment);
        Files.deleteIfExists(a.dataFile("pg_wal/archive_status/" + segment + ".done"));
        Files.createFile(a.dataFile("pg_wal/archive_status/" + segment + ".ready"));
        loseAgentAfterPgRewind();
        assertThat(a.dataFile("pg_wal/" + segment)).doesNotExist();

        a.done(steps(a).resumeRewind(b.asUpstream(), LIMIT));

        String system = b.query("SELECT system_identifier::text FROM pg_control_system()")
                .get(0);
        assertThat(a.settings().state().resolve("unarchived/" + system + "/" + segment))
                .exists();
    }

    @Tag("slow")
    @Test
    void a_rewind_is_not_resumed_in_a_data_directory_that_was_replaced() throws IOException {
        diverge();
        failOver();
        loseAgentAfterPgRewind();
        Files.copy(a.dataFile("PG_VERSION"), a.dataFile("restored"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.move(a.dataFile("restored"), a.dataFile("PG_VERSION"), StandardCopyOption.REPLACE_EXISTING);

        assertFailed(steps(a).resumeRewind(b.asUpstream(), LIMIT), Extent.FOR_DATA, "has been replaced");

        assertThat(a.dataFile("backup_label")).as("nothing was undone").exists();
    }

    @Tag("slow")
    @Test
    void a_rewind_that_was_given_up_for_a_clone_is_not_resumed_when_the_clone_fails() throws Exception {
        diverge();
        failOver();
        loseAgentAfterPgRewind();
        CompletableFuture<ActionResult<Void>> clone;
        try (StallingRelay relay = new StallingRelay(b.settings().port(), PART_OF_A_REWIND)) {
            clone = CompletableFuture.supplyAsync(() -> a.server().cloneFrom(b.asUpstreamAt(relay.port()), LIMIT));
            servers.await(relay::hasStalled, () -> "pg_basebackup copies: " + clone);
            assertThat(a.settings().state().resolve("rewind")).doesNotExist();
        }
        assertThat(a.failed(clone.get())).contains("pg_basebackup");

        assertThat(a.restartAgent().rejoinSteps().orElseThrow().canResumeRewind())
                .isFalse();
    }

    private void loseAgentAfterPgRewind() {
        LocalPostgresServer server = a.restartAgent(boundary -> {
            if (boundary == Boundary.PROGRAM_ENDED) {
                throw new InterruptedException("the agent is killed");
            }
        });
        assertThat(server.rewindTo(b.asUpstream(), LIMIT)).isInstanceOf(ActionResult.Failed.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(a.restartAgent().rejoinSteps().orElseThrow().canResumeRewind())
                .isTrue();
    }

    /**
     * Triggers a checkpoint through max_wal_size that spreads over several segments, and returns the segment of its
     * redo position.
     */
    private String checkpointAcrossSegments() {
        a.execute("ALTER SYSTEM SET max_wal_size = '96MB'");
        a.execute("SELECT pg_reload_conf()");
        String redo = "SELECT redo_wal_file FROM pg_control_checkpoint()"
                + " WHERE redo_wal_file < pg_walfile_name(checkpoint_lsn)";
        servers.await(
                () -> {
                    a.execute("UPDATE accounts SET version = version + 1 WHERE id % 100 = 0");
                    if (!a.query(redo).isEmpty()) {
                        return true;
                    }
                    a.execute("SELECT pg_switch_wal()");
                    return false;
                },
                () -> "a checkpoint spans segments");
        a.execute("ALTER SYSTEM RESET max_wal_size");
        a.execute("SELECT pg_reload_conf()");
        return a.query("SELECT redo_wal_file FROM pg_control_checkpoint()").get(0);
    }

    /** Writes on node a without replicating to b, after b has replayed all earlier WAL. */
    private void diverge() {
        a.execute("INSERT INTO accounts VALUES (0, 0)");
        servers.await(() -> b.query(CONTENT).equals(a.query(CONTENT)), () -> "b has all rows");
        b.done(b.server().stopReceiver(b.epoch(), LIMIT));
        a.execute("UPDATE accounts SET version = -1000 WHERE id % 7 = 0");
    }

    private void failOver() {
        assertThat(a.server().kill(LIMIT)).isTrue();
        servers.promote(b, 3);
        b.execute("UPDATE accounts SET version = version + 5 WHERE id % 2 = 0");
    }

    private void removeWalOfSource() {
        b.execute("SELECT pg_drop_replication_slot('quorate_node_a')");
        switchSegments(b, 2);
        b.execute("CHECKPOINT");
        b.done(b.server().reconcileSlots(Set.of(a.settings().node()), LIMIT));
    }

    private static void switchSegments(TestServer node, int count) {
        for (int i = 0; i < count; i++) {
            node.execute("SELECT pg_switch_wal()");
            node.execute("INSERT INTO accounts VALUES (0, 1)");
        }
    }

    private void assertFollows() {
        servers.startStandby(a, b);
        b.execute("INSERT INTO accounts VALUES (1, 1)");
        List<String> expected = b.query(CONTENT);
        servers.await(() -> a.query(CONTENT).equals(expected), () -> a.query(CONTENT) + " equals " + expected);
    }

    private static void assertFailed(ActionResult<Void> result, Extent extent, String message) {
        assertThat(result).isInstanceOfSatisfying(ActionResult.Failed.class, failed -> {
            assertThat(failed.reason()).contains(message);
            assertThat(failed.extent()).as(failed.reason()).isEqualTo(extent);
        });
    }

    private static RejoinSteps steps(TestServer node) {
        return node.server().rejoinSteps().orElseThrow();
    }
}

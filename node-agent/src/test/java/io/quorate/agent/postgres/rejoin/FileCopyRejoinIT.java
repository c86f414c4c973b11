package io.quorate.agent.postgres.rejoin;

import static io.quorate.agent.postgres.rejoin.RejoinedPair.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.health.KnownDamage;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.rewind.RewindState;
import io.quorate.agent.postgres.rewind.RewindState.Stage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no node counts as intact after it has replayed the copy of a database onto newer files. */
@Tag("slow")
@Tag("rejoin")
@Tag("versions")
class FileCopyRejoinIT {
    private static final String MOVE = "ALTER DATABASE shop SET TABLESPACE " + RandomDdl.FOR_DATABASES;

    private final RejoinedPair pair = new RejoinedPair();
    private final TestServer a = pair.a;
    private final TestServer b = pair.b;

    FileCopyRejoinIT() throws IOException {}

    @BeforeEach
    void start() throws IOException {
        pair.start();
        a.execute("CREATE DATABASE shop");
        a.executeIn("shop", "CREATE TABLE t AS SELECT generate_series(1, 8000) id");
        a.execute("CHECKPOINT");
        pair.awaitReplay(b, a);
        b.execute("CHECKPOINT");
    }

    @AfterEach
    void stop() throws IOException {
        pair.close();
    }

    @Test
    void a_database_that_the_new_primary_has_moved_requires_a_clone() throws IOException {
        pair.disconnect();
        pair.failOver();
        b.execute(MOVE);

        assertClonedBecause(pair.rejoin(), "ALTER DATABASE SET TABLESPACE at ");
    }

    @Test
    void a_template_that_changes_while_pg_rewind_runs_requires_a_clone() throws IOException {
        pair.disconnect();
        pair.failOver();
        copyAndChangeTemplate(b);
        // The agent must then fetch the WAL, as it does for records after pg_rewind's list of files.
        a.restartAgent(boundary -> {
            if (boundary == Boundary.PROGRAM_ENDED) {
                removeWalOfNewTimeline();
            }
        });

        assertClonedBecause(pair.rejoin(), "CREATE DATABASE at ");
    }

    @Test
    void a_database_that_the_old_primary_has_moved_away_and_back_requires_a_clone() throws IOException {
        pair.disconnect();
        a.execute(MOVE);
        a.executeIn("shop", "DELETE FROM t WHERE id % 2 = 0");
        a.executeIn("shop", "VACUUM t");
        a.execute("ALTER DATABASE shop SET TABLESPACE pg_default");
        pair.failOver();

        assertClonedBecause(pair.rejoin(), "was removed and copied back");
    }

    @Test
    void a_database_that_the_old_primary_has_dropped_is_restored_by_the_rewind() throws IOException {
        pair.disconnect();
        a.execute("DROP DATABASE shop");
        pair.failOver();

        assertThat(pair.rejoin()).isEmpty();

        pair.assertSameData(a, b);
    }

    @Test
    void the_comparison_alone_finds_a_moved_database() throws Exception {
        pair.disconnect();
        pair.failOver();
        b.execute(MOVE);
        // An earlier version has begun the rewind, and has not examined the WAL.
        InterruptedRejoinIT.crashAgentAt(a, Boundary.FENCE_RESTORED, server -> server.rewindTo(b.asUpstream(), LIMIT));
        UnfinishedRejoin marker = a.server().context().rejoin();
        marker.record(
                marker.operation().orElseThrow(),
                marker.resumeState()
                        .flatMap(RewindState::parse)
                        .map(state -> state.at(Stage.RECOVERING).text()));

        ActionResult<Void> rewind = a.server().rejoinSteps().orElseThrow().resumeRewind(b.asUpstream(), LIMIT);

        assertThat(a.incarnation()).isEmpty();
        assertClonedBecause(pair.rejoin(rewind), "the rewound server lacks data of pg_tblspc/");
    }

    @Test
    void databases_that_come_and_go_prevent_neither_a_rewind_nor_a_clone() throws Exception {
        pair.disconnect();
        pair.failOver();
        AtomicBoolean isRunning = new AtomicBoolean(true);
        b.execute("CREATE DATABASE job0" + pair.fileCopy());
        CompletableFuture<Void> jobs = CompletableFuture.runAsync(() -> {
            for (int job = 1; isRunning.get(); job++) {
                b.execute("CREATE DATABASE job" + job + " TEMPLATE shop" + pair.fileCopy());
                b.executeIn("job" + job, "DELETE FROM t WHERE id > 100");
                b.execute("SELECT pg_sleep(0.3)");
                b.execute("DROP DATABASE job" + (job - 1));
            }
        });
        try {
            assertThat(pair.rejoin()).isEmpty();
            pair.servers.makeStandby(a, b);
        } finally {
            isRunning.set(false);
            jobs.join();
        }
        pair.assertSameData(a, b);
    }

    @Test
    void a_crash_of_a_standby_before_its_restartpoint_marks_it_for_a_clone() throws Exception {
        a.execute("CREATE DATABASE harmless" + pair.fileCopy());
        crashAndStartStandby();
        assertThat(b.server().context().incarnation().damagedId()).isEmpty();

        a.execute("SELECT pg_switch_wal()");
        a.execute(MOVE);
        Optional<String> incarnation = b.incarnation();
        crashAndStartStandby();

        assertThatThrownBy(() -> b.queryIn("shop", "TABLE t")).hasMessageContaining("not a valid data directory");
        assertThat(b.server().context().incarnation().damagedId()).isPresent().isEqualTo(incarnation);
        assertThat(new KnownDamage(b.server().context()).issues().get(0).detail())
                .contains("ALTER DATABASE SET TABLESPACE at ");
        pair.servers.makeStandby(b, a);
        assertThat(new KnownDamage(b.server().context()).issues()).isEmpty();
        pair.assertSameData(b, a);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_drop_that_a_crashed_standby_has_not_replayed_neither_hides_nor_causes_damage(boolean isTemplateChanged) {
        if (isTemplateChanged) {
            copyAndChangeTemplate(a);
        } else {
            a.execute("CREATE DATABASE copy TEMPLATE shop" + pair.fileCopy());
        }
        pair.awaitReplay(b, a);
        b.execute("SELECT pg_wal_replay_pause()");
        a.execute("CREATE TABLE unreplayed ()");
        a.execute("DROP DATABASE " + (isTemplateChanged ? "copy" : "shop"));
        String received = "SELECT 1 WHERE pg_last_wal_receive_lsn() >= '"
                + a.query("SELECT pg_current_wal_flush_lsn()").get(0) + "'";
        pair.servers.await(() -> !b.query(received).isEmpty(), () -> "the standby has received the drop");
        assertThat(b.server().kill(LIMIT)).isTrue();

        b.done(b.server().startFenced(LIMIT));

        assertThat(b.server().context().incarnation().damagedId().isPresent()).isEqualTo(isTemplateChanged);
    }

    @Test
    void an_unreadable_history_file_is_left_for_postgresql_to_report() throws IOException {
        assertThat(b.server().kill(LIMIT)).isTrue();
        Files.writeString(b.dataFile("pg_wal/00000003.history"), "garbage\n");

        assertThat(b.failed(b.server().startFenced(LIMIT))).contains("syntax error in history file");
    }

    @Test
    void a_crashed_standby_does_not_start_while_a_read_error_prevents_the_check() throws IOException {
        assertThat(b.server().kill(LIMIT)).isTrue();
        try (Stream<Path> files = Files.list(b.dataFile("pg_wal"))) {
            for (Path segment : files.filter(file -> file.toString().matches(".*/[0-9A-F]{24}"))
                    .toList()) {
                Files.delete(segment);
                Files.createDirectory(segment);
            }
        }

        assertThat(b.failed(b.server().startFenced(LIMIT))).contains("could not check whether crash recovery");
        assertThat(b.server().context().incarnation().damagedId()).isEmpty();
    }

    private void crashAndStartStandby() {
        pair.awaitReplay(b, a);
        assertThat(b.server().kill(LIMIT)).isTrue();
        pair.servers.startStandby(b, a);
    }

    private void copyAndChangeTemplate(TestServer primary) {
        primary.execute("CREATE DATABASE copy TEMPLATE shop" + pair.fileCopy());
        primary.executeIn("shop", "DELETE FROM t WHERE id > 2000");
        primary.executeIn("shop", "VACUUM t");
    }

    private void removeWalOfNewTimeline() {
        try (DirectoryStream<Path> segments =
                Files.newDirectoryStream(a.dataFile("pg_wal"), "00000003????????????????")) {
            for (Path segment : segments) {
                Files.write(segment, new byte[(int) Files.size(segment)]);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void assertClonedBecause(Optional<String> reason, String cause) throws IOException {
        pair.assertSameData(a, b);
        assertThat(reason.orElse("rewound")).contains(cause);
        assertThat(new RetainedDirectories(a.server().context().files()).moved())
                .hasSize(1);
    }
}

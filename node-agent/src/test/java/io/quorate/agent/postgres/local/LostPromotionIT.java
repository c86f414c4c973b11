package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A server that is lost after its promotion and before its first checkpoint, which pg_rewind up to version 15 does not see by itself. */
@Tag("rejoin")
class LostPromotionIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer a;
    private TestServer b;
    private TestServer c;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(3);
        a = servers.node(0);
        b = servers.node(1);
        c = servers.node(2);
        // With archiving, a promotion renames the last segment of the old timeline to NAME.partial.
        Files.writeString(
                b.settings().userConfig(), "archive_mode = on\narchive_command = 'true'\nshared_buffers = 1MB\n");
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        servers.makeStandby(c, a);
        a.execute("CREATE TABLE kept AS SELECT generate_series(1, 100) AS id");
        a.execute("CREATE TABLE untouched AS SELECT generate_series(1, 100) AS id");
    }

    /** Promotes b to timeline 3, kills it, and promotes c to timeline 4. */
    private void losePromotion(boolean hasCommitted) throws IOException {
        a.execute("INSERT INTO kept SELECT generate_series(1, 10000)");
        a.done(a.server().stopFast(LIMIT));
        b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
        c.done(c.server().stopReceiver(new Epoch(3), LIMIT));
        promoteWithoutCheckpoint();
        if (hasCommitted) {
            b.execute(
                    "SET synchronous_commit TO local; CREATE TABLE lost AS SELECT 1 AS id; DELETE FROM kept WHERE id < 50");
            // The insert evicts the changed page from shared_buffers, so the deletion reaches the data file.
            b.execute("SET synchronous_commit TO local; DELETE FROM untouched WHERE id < 50");
            b.execute(
                    "SET synchronous_commit TO local; SELECT count(*) FROM untouched; INSERT INTO lost SELECT generate_series(1, 100000)");
        }
        assertThat(b.server().kill(LIMIT)).isTrue();
        servers.promote(c, 4);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private void promoteWithoutCheckpoint() throws IOException {
        b.suspendCheckpointer();
        Path fence = b.dataFile("standby.signal");
        Files.delete(fence);
        FileOwner.of(b.settings().data()).assignTo(Files.createFile(fence));
        assertThat(b.query("SELECT pg_promote(false)::text")).containsExactly("true");
        servers.await(
                () -> b.query("SELECT pg_is_in_recovery()::text").contains("false"), () -> "node-b has left recovery");
    }

    @Test
    @Requires(maxPostgres = 18)
    void a_server_that_had_less_wal_than_the_new_primary_and_has_committed_is_rewound() throws IOException {
        servers.await(
                () -> b.query("SELECT (to_regclass('kept') IS NOT NULL)::text").contains("true"),
                () -> "b has the table");
        b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
        losePromotion(true);

        b.done(b.server().rewindTo(c.asUpstream(), LIMIT));

        assertFollows();
    }

    @Tag("slow")
    @Test
    @Requires(maxPostgres = 18)
    void the_target_of_a_switchover_that_has_only_ended_recovery_is_rewound() throws IOException {
        losePromotion(false);

        b.done(b.server().rewindTo(c.asUpstream(), LIMIT));

        assertFollows();
    }

    @Tag("slow")
    @Test
    @Requires(maxPostgres = 18)
    void such_a_rewind_is_resumed_after_an_interruption() throws IOException {
        losePromotion(true);
        LocalPostgresServer server = b.restartAgent(boundary -> {
            if (boundary == Boundary.PROGRAM_ENDED) {
                throw new InterruptedException("the agent is killed");
            }
        });
        assertThat(server.rewindTo(c.asUpstream(), LIMIT)).isInstanceOf(ActionResult.Failed.class);
        assertThat(Thread.interrupted()).isTrue();

        b.done(b.restartAgent().rejoinSteps().orElseThrow().resumeRewind(c.asUpstream(), LIMIT));

        assertFollows();
    }

    @Tag("slow")
    @Test
    @Requires(maxPostgres = 18)
    void pg_control_is_restored_if_pg_rewind_fails_before_any_change() throws IOException {
        losePromotion(true);
        Path history = b.dataFile("pg_wal/00000003.history");
        Path hidden = b.dataFile("hidden.history");
        List<String> before = new ArrayList<>();
        LocalPostgresServer server = b.restartAgent(boundary -> {
            if (boundary == Boundary.BEFORE_MARKER) {
                before.add(checkpointTimeline());
                assertThat(history.toFile().renameTo(hidden.toFile())).isTrue();
            }
        });

        assertThat(b.failed(server.rewindTo(c.asUpstream(), LIMIT))).contains("pg_rewind", "00000003.history");

        assertThat(before).containsExactly(checkpointTimeline());
        Files.move(hidden, history);
        b.done(b.restartAgent().rewindTo(c.asUpstream(), LIMIT));
        assertFollows();
    }

    private String checkpointTimeline() {
        return b.runManually("pg_controldata", b.settings().data().toString())
                .output()
                .lines()
                .filter(line -> line.startsWith("Latest checkpoint's TimeLineID:"))
                .findFirst()
                .orElseThrow();
    }

    @Tag("slow")
    @Test
    @Requires(maxPostgres = 18)
    void a_server_whose_replay_is_delayed_is_cloned() throws IOException {
        String config = losePromotionAndDelayReplay();

        assertThat(b.failed(b.server().rewindTo(c.asUpstream(), LIMIT))).contains("recovery_min_apply_delay");

        Files.writeString(b.settings().userConfig(), config);
        b.done(b.server().cloneFrom(c.asUpstream(), LIMIT));
        assertFollows();
    }

    @Tag("slow")
    @Test
    @Requires(maxPostgres = 18)
    void a_server_whose_replay_is_paused_keeps_none_of_its_own_changes() throws IOException {
        String config = losePromotionAndDelayReplay();
        b.execute("SELECT pg_wal_replay_pause()");
        Files.writeString(b.settings().userConfig(), config);

        b.done(b.server().rewindTo(c.asUpstream(), LIMIT));

        assertFollows();
    }

    /**
     * Leaves b running with data files that are ahead of its replay. PostgreSQL considers it consistent at the promotion.
     *
     * @return the configuration without the delay
     */
    private String losePromotionAndDelayReplay() throws IOException {
        // After this restartpoint, recovery no longer rebuilds the table from WAL.
        a.execute("CHECKPOINT");
        String end = a.query("SELECT pg_current_wal_flush_lsn()::text").get(0);
        for (TestServer standby : List.of(b, c)) {
            servers.await(
                    () -> standby.query("SELECT (pg_last_wal_replay_lsn() >= '" + end + "')::text")
                            .contains("true"),
                    () -> "the standbys have replayed the checkpoint");
        }
        b.execute("CHECKPOINT");
        losePromotion(true);
        String config = Files.readString(b.settings().userConfig());
        Files.writeString(b.settings().userConfig(), config + "recovery_min_apply_delay = '1h'\n");
        b.done(b.server().startFenced(LIMIT));
        return config;
    }

    private void assertFollows() {
        servers.startStandby(b, c);
        assertThat(b.query("SELECT count(*)::text FROM kept")).containsExactly("10100");
        assertThat(b.query("SELECT count(*)::text FROM untouched")).containsExactly("100");
        assertThat(b.query("SELECT (to_regclass('lost') IS NULL)::text")).containsExactly("true");
    }
}

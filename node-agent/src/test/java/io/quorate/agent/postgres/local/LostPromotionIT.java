package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.process.FileOwner;
import io.quorate.agent.process.StandInServer;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A server that is lost after its promotion and before its first checkpoint: pg_rewind does not see that it left the line. */
@Tag("rewind")
class LostPromotionIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer b;
    private TestServer c;

    /** b has less of timeline 2 than c, went over to timeline 3 there, and is dead; c is primary on timeline 4. */
    @BeforeEach
    void create() throws IOException {
        servers = TestServers.replicating(3);
        TestServer a = servers.node(0);
        b = servers.node(1);
        c = servers.node(2);
        a.execute("CREATE TABLE kept AS SELECT generate_series(1, 100) AS id");
        b.done(b.server().cutReceiver(new Epoch(3), LIMIT));
        a.execute("INSERT INTO kept SELECT generate_series(1, 10000)");
        a.done(a.server().stopFast(LIMIT));
        c.done(c.server().cutReceiver(new Epoch(3), LIMIT));
        promoteWithoutCheckpoint();
        b.execute("SET synchronous_commit TO local; INSERT INTO kept VALUES (0)");
        assertThat(b.server().endAtOnce(LIMIT)).isTrue();
        servers.promote(c, 4);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private void promoteWithoutCheckpoint() throws IOException {
        String checkpointer = b.query("SELECT pid::text FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
                .get(0);
        StandInServer.signal("-STOP", Long.parseLong(checkpointer));
        Path fence = b.dataFile("standby.signal");
        Files.delete(fence);
        FileOwner.of(b.settings().data()).give(Files.createFile(fence));
        assertThat(b.query("SELECT pg_promote(false)::text")).containsExactly("true");
        servers.await(
                () -> b.query("SELECT pg_is_in_recovery()::text").contains("false"), () -> "node-b has left recovery");
    }

    @Test
    void it_is_not_taken_for_one_that_fits_and_comes_back() throws IOException {
        ActionResult<?> rewind = b.server().rewindTo(c.asUpstream(), LIMIT);

        // From PostgreSQL 16 on pg_rewind sees the promotion without its checkpoint, and takes it back.
        if (rewind instanceof ActionResult.Failed<?> failed) {
            assertThat(failed.reason()).contains("no rewind is required", "on timeline 3", "will be cloned");
            b.done(b.server().startFenced(LIMIT));
            b.done(b.server().cloneFrom(c.asUpstream(), LIMIT));
        }
        servers.startStandby(b, c);
        assertThat(b.query("SELECT count(*)::text FROM kept")).containsExactly("10100");
    }
}

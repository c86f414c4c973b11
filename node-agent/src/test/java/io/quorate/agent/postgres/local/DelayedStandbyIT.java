package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a standby that replays WAL with a delay of one hour, as protection against operator errors. */
@Tag("sites")
class DelayedStandbyIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    /** A short time limit, which shows that no operation waits for the delay. */
    private static final Duration SHORT = Duration.ofSeconds(20);

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.replicating(2);
        a = servers.node(0);
        b = servers.node(1);
        a.execute("CREATE TABLE kept (id int)");
        servers.await(() -> has(a.observe().position().orElseThrow()), () -> "b has the table");
        Files.writeString(b.settings().userConfig(), "recovery_min_apply_delay = '1h'\n", StandardOpenOption.APPEND);
        b.done(b.server().reload(LIMIT));
        a.execute("INSERT INTO kept VALUES (1)");
        servers.await(
                () -> has(a.observe().position().orElseThrow()) && !b.observe().isLocalReplayFinished(),
                () -> "b has the row, and has not replayed it: " + b.observe());
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Tag("slow")
    @Test
    void delayed_standby_streams_and_promises_wal_that_it_has_not_replayed() {
        ServerObservation seen = b.observe();
        assertThat(seen.replayDelay()).contains("1h");
        assertThat(seen.receiver().isStreaming()).isTrue();

        WalPosition promised = b.done(b.server().stopReceiver(new Epoch(3), SHORT));

        assertThat(promised.lsn())
                .isGreaterThanOrEqualTo(a.observe().position().orElseThrow().lsn());
        assertThat(b.observe().receiver().isStopped()).isTrue();
        assertThat(rows()).isEmpty();
        a.execute("INSERT INTO kept VALUES (2)");
        assertThat(b.observe().position()).contains(promised);
    }

    @Tag("slow")
    @Test
    void delayed_standby_serves_readers_immediately_after_a_restart() throws SQLException, IOException {
        b.done(b.server().stopFast(LIMIT));

        b.done(b.server().startFenced(SHORT));
        b.done(b.server().follow(a.asUpstream(), SHORT));

        ServerObservation seen = b.observe();
        assertThat(seen.process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(seen.isLocalReplayFinished()).isFalse();
        assertThat(b.queryAsApplication("SELECT 1")).isEqualTo(List.of("1"));
        assertThat(rows()).isEmpty();
        assertThat(b.failed(b.server().stopReceiver(new Epoch(3), SHORT))).contains("recovery_min_apply_delay");
    }

    @Test
    void forced_promotion_replays_all_delayed_wal() {
        b.done(b.server().stopReceiver(new Epoch(3), SHORT));

        servers.promote(b, 3);

        assertThat(rows()).isEqualTo(List.of("1"));
    }

    private List<String> rows() {
        return b.query("SELECT id::text FROM kept");
    }

    private boolean has(WalPosition written) {
        return b.observe()
                .position()
                .filter(at -> !written.lsn().isAfter(at.lsn()))
                .isPresent();
    }
}

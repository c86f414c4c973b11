package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.os.InputLimit;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.monitor.LastWalMessage;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.needs.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that operations for which clients wait reuse open sessions and avoid other unnecessary work. */
@Tag("failover")
class KeptSessionsIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String LOGIN = "connection authorized";

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException, InterruptedException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        b.execute("ALTER SYSTEM SET log_connections = on");
        b.execute("SELECT pg_reload_conf()");
        var _ = b.upkeep().reconcile(false, LIMIT);
        assertThat(b.observe().process()).isEqualTo(ServerProcess.IN_RECOVERY);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_promise_needs_no_new_session_and_the_same_ones_serve_after_the_promotion() throws Exception {
        a.execute("CREATE TABLE kept (id int)");
        WalPosition end = a.done(a.server().stopFast(LIMIT));
        long before = logins();

        WalPosition cut = b.done(b.server().stopReceiver(new Epoch(2), LIMIT));

        assertThat(logins()).isPositive().isEqualTo(before);
        assertThat(cut.lsn()).isGreaterThan(end.lsn());
        assertThat(servers.promote(b, 5).forkLsn()).isEqualTo(cut.lsn());
        assertThat(b.queryAsApplication("SELECT pg_is_in_recovery()")).containsExactly("f");
    }

    @Tag("slow")
    @Test
    void sessions_of_a_server_that_was_restarted_since_are_replaced_unnoticed() {
        WalPosition end = a.done(a.server().stopFast(LIMIT));
        assertThat(b.server().kill(LIMIT)).isTrue();
        b.done(b.server().startFenced(LIMIT));

        assertThat(b.done(b.server().stopReceiver(new Epoch(2), LIMIT)).lsn()).isGreaterThan(end.lsn());
    }

    @Tag("slow")
    @Test
    void the_periodic_check_for_paused_replay_needs_no_new_session() throws Exception {
        long before = logins();

        assertThat(b.nodeSettings().lackingForReplay(LIMIT)).isEmpty();

        assertThat(logins()).isPositive().isEqualTo(before);
    }

    @Tag("slow")
    @Test
    void the_limits_apply_to_each_result_and_never_shorten_it() throws SQLException {
        String text = "SELECT repeat('x', ?::int)";
        int bytes = InputLimit.RESULT_BYTES.value();
        try (ServerSession session = a.server().context().sessions().open(Deadline.in(LIMIT))) {
            assertThatThrownBy(() -> session.rows("SELECT generate_series(1, 100000000)"))
                    .hasMessageContaining("exceeds the limit");
            for (int i = 0; i < 5; i++) {
                assertThat(session.text(text, String.valueOf(bytes / 4)).length())
                        .isEqualTo(bytes / 4);
            }
            assertThatThrownBy(() -> session.text(text, String.valueOf(bytes + 1)))
                    .hasMessageContaining("maxResultBuffer");
        }
        try (ServerSession session = a.server().context().sessions().open(Deadline.in(LIMIT))) {
            assertThat(session.text("SELECT 1")).isEqualTo("1");
        }
    }

    @Test
    void one_reload_rejects_clients_and_sets_the_epoch_before_the_promotion() throws Exception {
        try (Connection reader = b.connectAsApplication()) {
            // A startup process that is seen between two sleeps counts as replaying, which needs two reloads.
            Files.writeString(b.server().context().files().timeouts(), "wal_retrieve_retry_interval = '1min'\n");
            b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
            int before = b.log().length();
            b.done(b.server().promote(new Timeline(3), new Epoch(3), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));
            assertThat(reader.isValid(5)).isFalse();
            assertThat(b.log().substring(before))
                    .containsSubsequence(
                            "\"quorate.epoch\" changed", "terminating connection", "received promote request");
        }
    }

    @Tag("slow")
    @Test
    void a_standby_skips_zero_filling_only_while_clients_wait_for_it() throws Exception {
        Needs.require(servers.root().toFile().getUsableSpace() > 3L << 30, "3 GB of free space");
        Promotion promotion = ClusterStates.healthy().primary().orElseThrow();
        ClusterState established = ClusterStates.healthy()
                .change()
                .history(List.of(promotion, promotion))
                .build();
        assertThat(zeroFillingAfterFollowIn(established)).containsExactly("on");
        assertThat(zeroFillingAfterFollowIn(
                        established.change().sync(Optional.empty()).build()))
                .containsExactly("off");

        assertThat(b.upkeep().reconcile(false, LIMIT)).isEmpty();
        servers.await(() -> b.query("SHOW wal_init_zero").contains("on"), b::endOfLog);
    }

    private List<String> zeroFillingAfterFollowIn(ClusterState state) {
        b.done(b.server().stopReceiver(a.epoch(), LIMIT));
        b.server().context().cluster().set(state);
        b.done(b.server().follow(a.asUpstream(), LIMIT));
        return b.query("SHOW wal_init_zero");
    }

    @Tag("slow")
    @Test
    void the_last_wal_message_is_unknown_without_a_session_unless_no_receiver_runs() throws IOException {
        ServerContext context = b.server().context();
        context.sessions().closeSpareSessions();
        Files.delete(context.files()
                .socketDirectory()
                .resolve(".s.PGSQL." + b.settings().port()));
        assertThatThrownBy(() -> LastWalMessage.read(context, a.settings().node(), Deadline.in(LIMIT)))
                .isInstanceOf(IOException.class);

        assertThat(b.server().kill(LIMIT)).isTrue();
        assertThat(LastWalMessage.read(context, a.settings().node(), Deadline.in(LIMIT)))
                .isEmpty();
    }

    private long logins() {
        return b.log().lines().filter(line -> line.contains(LOGIN)).count();
    }
}

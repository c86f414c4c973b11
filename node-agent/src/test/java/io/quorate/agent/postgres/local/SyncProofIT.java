package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.StandInServer;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.SyncSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests on a real server how a change of the synchronous standby list is confirmed, which steps are repeated after an
 * agent restart, and how the promise is kept.
 */
@Tag("failover")
class SyncProofIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final Duration TOO_SHORT = Duration.ofSeconds(3);
    private static final Epoch EPOCH = new Epoch(2);

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.replicating(2);
        a = servers.node(0);
        b = servers.node(1);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void walsenders_are_restarted_once_per_confirmation_and_again_after_an_agent_restart() {
        String before = awaitWalsender("");
        apply(onlyB());
        String confirmed = awaitWalsender(before);

        apply(onlyB());
        assertThat(awaitWalsender("")).as("already confirmed").isEqualTo(confirmed);

        a.restartAgent();
        apply(onlyB());
        awaitWalsender(confirmed);
    }

    @Test
    void enabling_synchronous_replication_runs_a_checkpoint_but_later_changes_do_not() {
        servers.awaitCheckpointsAfterPromotions();
        String before = checkpoint();
        apply(onlyB());
        String after = checkpoint();
        assertThat(after).isNotEqualTo(before);

        a.execute("CREATE TABLE more (id int)");
        apply(SyncSet.BLOCKED);
        a.restartAgent();
        apply(onlyB());
        assertThat(checkpoint()).as("waiting was on all the time").isEqualTo(after);

        apply(SyncSet.ASYNCHRONOUS);
        a.execute("INSERT INTO more VALUES (1)");
        apply(onlyB());
        assertThat(checkpoint()).isNotEqualTo(after);
    }

    @Test
    void a_walsender_that_does_not_exit_leaves_the_change_unconfirmed() {
        String walsender = awaitWalsender("");
        StandInServer.signal("-STOP", Long.parseLong(walsender));

        String reason = a.failed(a.server().applySync(EPOCH, onlyB(), TOO_SHORT));

        assertThat(reason).contains("WAL senders").contains("did not exit");
        StandInServer.signal("-CONT", Long.parseLong(walsender));
        apply(onlyB());
        awaitWalsender(walsender);
    }

    @Test
    void commits_that_run_through_a_change_are_acknowledged_before_its_position_or_wait()
            throws SQLException, IOException {
        b.done(b.server().stopReceiver(EPOCH, LIMIT));
        try (BusyClient client = BusyClient.of(a)) {
            servers.await(() -> client.acknowledged() >= 20, () -> "commits are acknowledged: " + client);

            Lsn position = a.done(a.server().applySync(EPOCH, onlyB(), LIMIT));

            servers.await(client::isWaiting, () -> "the client waits: " + client);
            assertThat(client.lastBegun())
                    .as("before the commit that was acknowledged last")
                    .isLessThan(position);
            long before = client.acknowledged();
            b.done(b.server().follow(a.asUpstream(), LIMIT));
            servers.await(() -> client.acknowledged() > before, () -> "commits resume: " + client);
        }
    }

    @Test
    void a_list_set_with_alter_system_is_corrected_by_the_next_change() throws IOException {
        apply(onlyB());
        a.execute("ALTER SYSTEM SET synchronous_standby_names = ''");
        a.execute("SELECT pg_reload_conf()");
        servers.await(
                () -> a.server().observe().replication().configured().equals(Optional.of(SyncSet.ASYNCHRONOUS)),
                () -> "the change shows: " + a.server().observe());

        apply(onlyB());

        assertThat(a.observe().replication().configured()).contains(onlyB());
        assertThat(Files.readString(a.dataFile("postgresql.auto.conf"))).doesNotContain("synchronous_standby_names");
    }

    @Test
    void applications_see_the_epoch_on_every_node() throws SQLException, IOException {
        assertThat(a.queryAsApplication("SHOW quorate.epoch")).isEqualTo(List.of("2"));
        assertThat(b.queryAsApplication("SHOW quorate.epoch")).isEqualTo(List.of("2"));
        a.done(a.server().stopFast(LIMIT));
        b.done(b.server().stopReceiver(new Epoch(5), LIMIT));
        servers.promote(b, 5);

        assertThat(b.queryAsApplication("SHOW quorate.epoch")).isEqualTo(List.of("5"));
        servers.startStandby(a, b);
        assertThat(a.queryAsApplication("SHOW quorate.epoch")).isEqualTo(List.of("5"));
    }

    @Test
    void a_promise_survives_restarts_and_an_unreadable_one_blocks_following_until_the_next_promise()
            throws IOException {
        b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
        assertThat(b.server().kill(LIMIT)).isTrue();
        b.restartAgent();
        b.done(b.server().startFenced(LIMIT));
        assertThat(b.failed(b.server().follow(a.asUpstream(), LIMIT))).contains("before epoch 3");

        Path promise = b.settings().state().resolve("promise");
        Files.writeString(promise, "");
        String reason = b.failed(b.server().follow(a.asUpstream(), LIMIT));
        assertThat(reason).contains("is corrupt").contains(promise.toString());
        assertThat(b.failed(b.server().rewindTo(a.asUpstream(), LIMIT))).contains("is corrupt");

        b.done(b.server().stopReceiver(EPOCH, LIMIT));
        b.done(b.server().follow(a.asUpstream(), LIMIT));
        servers.await(() -> b.server().observe().receiver().isStreaming(), () -> "b streams again");
    }

    private SyncSet onlyB() {
        return new SyncSet(Set.of(b.settings().node()), 1);
    }

    private void apply(SyncSet set) {
        a.done(a.server().applySync(EPOCH, set, LIMIT));
    }

    private String checkpoint() {
        return a.query("SELECT checkpoint_lsn::text FROM pg_control_checkpoint()")
                .get(0);
    }

    /** Waits until a walsender other than {@code former} streams to node-b, and returns its PID. */
    private String awaitWalsender(String former) {
        String query = "SELECT pid::text FROM pg_stat_replication WHERE state = 'streaming'";
        servers.await(
                () -> {
                    List<String> pids = a.query(query);
                    return pids.size() == 1 && !pids.contains(former);
                },
                () -> "another walsender than '" + former + "' streams: " + a.query(query));
        return a.query(query).get(0);
    }
}

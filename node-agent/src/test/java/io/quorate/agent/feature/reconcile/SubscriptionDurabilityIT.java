package io.quorate.agent.feature.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ClusterOption;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.SyncSet;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the subscriptions of a primary wait for its synchronous standbys. */
@Tag("failover")
class SubscriptionDurabilityIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String VALUES = "SELECT subsynccommit FROM pg_subscription ORDER BY oid";

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(3);
        a = servers.node(0);
        b = servers.node(1);
        servers.makePrimary(a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private List<String> reconcile() throws IOException, InterruptedException {
        return a.upkeep().reconcile(true, LIMIT);
    }

    private List<String> reconcileIn(ClusterState state) throws IOException, InterruptedException {
        a.server().context().cluster().set(state);
        return reconcile();
    }

    private String subscription(String name, String options) {
        return "CREATE SUBSCRIPTION " + name + " CONNECTION 'host=" + servers.root()
                + "' PUBLICATION p WITH (connect = false" + options + ")";
    }

    /** Makes every commit on the primary wait, because node-b is not running. */
    private void requireAbsentStandby() {
        var _ = a.done(
                a.server().applySync(a.epoch(), new SyncSet(Set.of(b.settings().node()), 1), LIMIT));
    }

    private void awaitRows(TestServer node, String count) {
        servers.await(
                () -> node.query("SELECT count(*) FROM feed").equals(List.of(count)),
                () -> count + " rows, not " + node.query("SELECT count(*) FROM feed"));
    }

    @Test
    void a_plain_subscription_keeps_its_rows_in_a_failover() throws Exception {
        TestServer publisher = servers.node(2);
        Files.writeString(publisher.settings().userConfig(), "wal_level = logical\n");
        servers.makePrimary(publisher);
        publisher.execute("CREATE TABLE feed (i int); CREATE PUBLICATION p FOR TABLE feed");
        publisher.execute("CREATE ROLE feeder SUPERUSER LOGIN PASSWORD 'hidden'");
        a.execute("CREATE TABLE feed (i int)");
        a.execute("CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 dbname=postgres user=feeder password=hidden port="
                + publisher.settings().port() + "' PUBLICATION p WITH (copy_data = false)");
        publisher.execute("INSERT INTO feed VALUES (0)");
        awaitRows(a, "1");

        // The worker is already running, so it must notice the change.
        var _ = reconcile();
        servers.makeStandby(b, a);
        awaitRows(b, "1");
        b.done(b.server().stopFast(LIMIT));
        requireAbsentStandby();
        publisher.execute("INSERT INTO feed SELECT generate_series(1, 100)");
        String end = publisher.query("SELECT pg_current_wal_insert_lsn()").get(0);
        String isWaiting = "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
        String isConfirmed = "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn >= '" + end + "'";
        servers.await(
                () -> !a.query(isWaiting).isEmpty()
                        || !publisher.query(isConfirmed).isEmpty(),
                () -> "the worker has committed the rows");
        a.done(a.server().stopFast(LIMIT));
        b.done(b.server().startFenced(LIMIT));
        servers.promote(b, 3);

        publisher.execute("INSERT INTO feed VALUES (101)");
        servers.await(() -> !b.query("SELECT 1 FROM feed WHERE i = 101").isEmpty(), () -> "the last row");
        assertThat(b.query("SELECT count(*) FROM feed")).containsExactly("102");
    }

    @Test
    void only_the_value_off_is_changed_and_only_unless_the_loss_is_accepted() throws Exception {
        a.execute("CREATE DATABASE \"odd db\"");
        a.executeIn("odd db", subscription("\"It's\"", ", slot_name = s"));
        a.executeIn("odd db", subscription("spelled", ", synchronous_commit = 'FALSE'"));
        a.executeIn("odd db", subscription("chosen", ", synchronous_commit = local"));
        a.executeIn("odd db", "ALTER SUBSCRIPTION chosen ENABLE");
        ClusterState quorum = ClusterStates.quorum(ClusterStates.healthy());
        PostgresSettings accepted = new PostgresSettings(
                Map.of(ClusterOption.ALLOW_ASYNC_SUBSCRIPTIONS.parameter(), "on"), List.of(), List.of());
        ClusterState optedOut = quorum.change()
                .settingsVersions(List.of(new SettingsVersion(1, accepted, "anna", 1)))
                .build();

        for (ClusterState state : List.of(ClusterStates.healthy(), optedOut)) {
            assertThat(reconcileIn(state)).isEmpty();
            assertThat(a.query(VALUES)).containsExactly("off", "FALSE", "local");
            assertThat(a.server().problems()).isEmpty();
        }

        assertThat(reconcileIn(quorum))
                .singleElement()
                .asString()
                .contains("synchronous_commit = on", "\"It's\" in database \"odd db\"", "spelled");
        assertThat(a.query(VALUES)).containsExactly("on", "on", "local");
        String statement = "ALTER SUBSCRIPTION chosen SET (synchronous_commit = on)";
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .endsWith("in database \"odd db\", run " + statement);

        a.executeIn("odd db", statement);
        assertThat(reconcile()).isEmpty();
        assertThat(a.server().problems()).isEmpty();
    }

    @Test
    void a_primary_changes_subscriptions_before_it_accepts_clients_and_waits_for_no_standby_or_lock() throws Exception {
        a.execute(subscription("free", ""));
        a.execute(subscription("busy", ""));
        requireAbsentStandby();

        try (ServerSession user = a.openSession()) {
            user.execute("BEGIN; LOCK pg_subscription");
            a.done(a.server().admitClients(LIMIT));
            user.execute("ROLLBACK; BEGIN; ALTER SUBSCRIPTION busy SET (slot_name = other)");
            a.done(a.server().admitClients(LIMIT));
            assertThat(a.query(VALUES)).containsExactly("on", "off");
            user.execute("COMMIT");
        }

        assertThat(reconcile())
                .satisfiesExactly(
                        event -> assertThat(event).contains("subscription free in database postgres,"),
                        event -> assertThat(event).contains("subscription busy in database postgres,"));
    }
}

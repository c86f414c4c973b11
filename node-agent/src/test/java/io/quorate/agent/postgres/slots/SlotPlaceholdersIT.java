package io.quorate.agent.postgres.slots;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.StandbyCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a consumer cannot create a lost slot again. Node a is the primary or the source, and b is its standby. */
@Tag("slow")
@Tag("slots")
class SlotPlaceholdersIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String SLOTS =
            "SELECT slot_name || ' ' || slot_type FROM pg_replication_slots WHERE slot_name !~ '^(quorate|filler)' ORDER BY 1";

    private final TestServers servers = TestServers.create(2);
    private final TestServer a = servers.node(0);
    private final TestServer b = servers.node(1);
    private SettingsVersion version = SettingsVersion.NONE;

    SlotPlaceholdersIT() throws IOException {}

    @BeforeEach
    void start() throws IOException {
        for (TestServer node : List.of(a, b)) {
            Files.writeString(node.settings().userConfig(), "wal_level = logical\n");
        }
        servers.makePrimary(a);
        servers.makeStandby(b, a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_promotion_blocks_the_slots_of_the_source_except_those_that_a_user_has_dropped() throws Exception {
        List.of("feed", "dropped", "lost_by_source").forEach(name -> create(a, name));
        followSource(b, a, true, 1);
        drop(a, "dropped");
        followSource(b, a, true, 1);
        drop(a, "lost_by_source");
        followSource(b, a, true, 2);
        drop(a, "feed");
        followSource(b, a, false, 2);

        promoteB();

        assertThat(b.query(SLOTS)).containsExactly("feed physical", "lost_by_source physical");
        assertThat(reconcile(b)).hasSize(2);
    }

    @Test
    void a_demoted_server_blocks_an_unreported_slot_until_it_is_dropped_on_the_source() throws Exception {
        create(a, "feed");
        followSource(b, a, true, 2);
        promoteB();
        a.server()
                .context()
                .cluster()
                .set(ClusterStates.bootstrapped()
                        .change()
                        .standby(Optional.of(
                                new StandbyCluster(StandbyCluster.Phase.FOLLOWING, ClusterStates.SOURCE, a.epoch())))
                        .build());

        servers.startStandby(a, b);
        followSource(a, b, true, 3);
        assertThat(a.query(SLOTS)).containsExactly("feed physical");

        create(b, "later");
        followSource(a, b, true, 3);
        assertThat(reconcile(a)).isEmpty();
        assertThat(a.query(SLOTS)).containsExactly("feed physical", "later physical");

        drop(b, "later");
        drop(b, "feed");
        followSource(a, b, true, 3);
        assertThat(a.query(SLOTS)).isEmpty();
        assertThat(new SeenSlots(a.server().context()).names()).isEmpty();
    }

    @Test
    void a_loss_without_a_placeholder_outlasts_a_new_slot_and_a_switchover() throws Exception {
        version = new SettingsVersion(
                1,
                PostgresSettings.NONE.withSlots(List.of(new PermanentSlot("listed", "postgres", "test_decoding"))),
                "ops",
                1);
        assertThat(reconcile(a)).isEmpty();
        create(a, "feed");
        followSource(a, a, true, 1);
        List.of("feed", "listed").forEach(name -> drop(a, name));
        a.query("SELECT pg_create_physical_replication_slot('filler' || i)::text FROM generate_series(1, 4) i");
        assertThat(reconcile(a)).hasSize(2);
        try (ServerSession session = a.server().context().sessions().open(Deadline.in(LIMIT))) {
            assertThat(new SeenSlots(a.server().context())
                            .capacityWarning(session)
                            .orElseThrow())
                    .contains("raise it to 11");
        }

        List.of("feed", "listed").forEach(name -> create(a, name));
        reconcile(a);

        assertThat(a.query(SLOTS)).isEmpty();
        assertThat(a.server().problems()).hasSize(2);
        b.nodeSettings()
                .reconcileSlots(
                        version,
                        Optional.of(a.asUpstream()),
                        List.of(a.server().remarks().slots()),
                        LIMIT);
        promoteB();
        assertThat(b.query(SLOTS)).contains("feed physical");
    }

    private void promoteB() {
        a.done(a.server().stopFast(LIMIT));
        b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
        servers.promote(b, 3);
    }

    private List<String> reconcile(TestServer primary) throws IOException {
        return primary.nodeSettings().reconcileSlots(version, Optional.empty(), List.of(), LIMIT);
    }

    private static void followSource(TestServer node, TestServer source, boolean isPrimary, long epoch)
            throws IOException, SQLException {
        try (ServerSession session = source.server().context().sessions().open(Deadline.in(LIMIT))) {
            new SeenSlots(node.server().context())
                    .followSource(session, isPrimary, new Epoch(epoch), Deadline.in(LIMIT));
        }
    }

    private static void create(TestServer node, String name) {
        node.query("SELECT pg_create_logical_replication_slot('" + name + "', 'test_decoding')::text");
    }

    private static void drop(TestServer node, String name) {
        node.query("SELECT pg_drop_replication_slot('" + name + "')::text");
    }
}

package io.quorate.agent.postgres.slots;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests replication slots that PostgreSQL has invalidated because they retained more WAL than allowed. */
@Tag("slots")
class LostSlotsIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String STATUS =
            "SELECT COALESCE(wal_status, 'unused') FROM pg_replication_slots WHERE slot_name = ";

    private TestServers servers;
    private TestServer a;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        Files.writeString(
                a.settings().userConfig(),
                "wal_level = logical\nwal_keep_size = 0\nmax_slot_wal_keep_size = 32MB\nmin_wal_size = 32MB\n");
        servers.makePrimary(a);
        a.execute("CREATE TABLE t (id int)");
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_standbys_slot_is_recreated_and_the_cloned_standby_streams_through_it() {
        writeUntilInvalidated("quorate_node_b");

        a.done(a.server().reconcileSlots(Set.of(new NodeId("node-b")), LIMIT));

        assertThat(a.query(STATUS + "'quorate_node_b'")).containsExactly("reserved");
        servers.makeStandby(servers.node(1), a);
        assertThat(a.query("SELECT active::text FROM pg_replication_slots")).containsExactly("true");
    }

    @Test
    void a_slot_gives_up_the_wal_before_the_fork_rather_than_be_invalidated() {
        for (int i = 0; i < 4; i++) {
            a.execute("INSERT INTO t VALUES (1)");
            a.query("SELECT pg_switch_wal()::text");
        }
        assertThat(a.server().kill(LIMIT)).isTrue();
        a.done(a.server().startFenced(LIMIT));

        servers.promote(a, 3);
        a.execute("CHECKPOINT");

        assertThat(a.query(STATUS + "'quorate_node_b'")).containsExactly("reserved");
    }

    @Test
    void a_clone_does_not_need_the_slot_that_is_lost() {
        writeUntilInvalidated("quorate_node_b");

        TestServer b = servers.node(1);
        b.done(b.server().cloneFrom(a.asUpstream(), LIMIT));
    }

    @Test
    void a_slot_that_a_standby_uses_is_left_alone() {
        servers.makeStandby(servers.node(1), a);
        List<String> sender = a.query("SELECT active_pid::text FROM pg_replication_slots");

        a.done(a.server().reconcileSlots(Set.of(new NodeId("node-b")), LIMIT));

        assertThat(a.query("SELECT active_pid::text FROM pg_replication_slots")).isEqualTo(sender);
    }

    @Test
    void an_invalidated_logical_slot_is_reported_and_its_consumer_cannot_continue() throws IOException {
        SettingsVersion version = new SettingsVersion(
                2,
                new PostgresSettings(Map.of(), List.of(), List.of())
                        .withSlots(List.of(new PermanentSlot("changes", "appdb", "test_decoding"))),
                "ops",
                1);
        assertThat(a.nodeSettings().reconcileSlots(version, Optional.empty(), List.of(), LIMIT))
                .isEmpty();
        writeUntilInvalidated("changes");

        List<String> events = a.nodeSettings().reconcileSlots(version, Optional.empty(), List.of(), LIMIT);

        assertThat(events)
                .singleElement()
                .asString()
                .startsWith("slot changes was invalidated by PostgreSQL: its consumer has missed changes");
        assertThat(a.server().problems()).isEqualTo(events);
        assertThat(a.query(STATUS + "'changes'")).containsExactly("lost");
    }

    private void writeUntilInvalidated(String slot) {
        servers.await(
                () -> {
                    a.execute("INSERT INTO t VALUES (1)");
                    a.query("SELECT pg_switch_wal()::text");
                    a.execute("CHECKPOINT");
                    return a.query(STATUS + "'" + slot + "'").equals(List.of("lost"));
                },
                () -> "the slot is lost: " + a.query(STATUS + "'" + slot + "'"));
    }
}

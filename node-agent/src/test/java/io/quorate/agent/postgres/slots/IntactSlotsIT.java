package io.quorate.agent.postgres.slots;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the agents neither drop nor block a slot whose consumer has missed nothing. */
@Tag("slots")
class IntactSlotsIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final PermanentSlot CHANGES = new PermanentSlot("changes", "postgres", "test_decoding");
    private static final String CREATE =
            "SELECT slot_name FROM pg_create_logical_replication_slot('changes', 'test_decoding')";
    private static final String TYPE = "SELECT slot_type FROM pg_replication_slots WHERE slot_name = 'changes'";

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    /** From version 19 on, the previous primary could have created the slot at its lower level, so it counts as lost. */
    @Test
    @Requires(maxPostgres = 18)
    void a_slot_that_is_added_together_with_its_wal_level_is_created_after_the_switchover() throws IOException {
        servers.makePrimary(a);
        useLogicalDecoding(b);
        servers.makeStandby(b, a);
        SettingsVersion version = version(1, CHANGES);
        b.nodeSettings().recorded(version);

        a.done(a.server().stopFast(LIMIT));
        b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
        servers.promote(b, 3);

        assertThat(reconcile(b, version)).isEmpty();
        assertThat(b.query(TYPE)).containsExactly("logical");
    }

    @Test
    void a_slot_that_became_permanent_while_its_primary_was_down_is_kept() throws IOException {
        useLogicalDecoding(a);
        servers.makePrimary(a);
        a.query(CREATE);
        Promotion own = new Promotion(
                a.epoch(), 1, a.settings().node(), new Timeline(2), new Timeline(1), new Lsn(1), "test", 0);
        a.done(a.server().stopFast(LIMIT));
        SettingsVersion version = version(1, CHANGES);
        a.nodeSettings().recorded(version);

        a.done(a.server().startFenced(LIMIT));
        a.server()
                .context()
                .cluster()
                .set(TestCluster.healthy()
                        .state()
                        .change()
                        .history(List.of(own))
                        .build());
        servers.promote(a, 3);

        assertThat(reconcile(a, version)).isEmpty();
        assertThat(a.query(TYPE)).containsExactly("logical");
    }

    @Test
    void a_replay_of_the_raft_log_does_not_drop_a_slot_that_has_the_name_of_a_removed_one() throws IOException {
        useLogicalDecoding(a);
        servers.makePrimary(a);
        reconcile(a, version(1, CHANGES));
        reconcile(a, version(2));
        a.query(CREATE);

        reconcile(a, version(1, CHANGES));
        reconcile(a, version(2));

        assertThat(a.query(TYPE)).containsExactly("logical");
    }

    @Test
    void a_physical_slot_that_was_never_used_does_not_hold_back_a_switchover() throws IOException {
        servers.makePrimary(a);
        servers.makeStandby(b, a);
        a.query("SELECT slot_name FROM pg_create_physical_replication_slot('unused')");
        SettingsVersion version = version(1, new PermanentSlot("unused", "", ""));

        for (int i = 0; i < 2; i++) {
            b.nodeSettings().reconcileSlots(version, Optional.of(a.asUpstream()), List.of(), LIMIT);
        }

        assertThat(b.server().remarks().slots().orElseThrow().names(SlotReport.Status.PROTECTED))
                .containsExactly("unused");
    }

    private static void useLogicalDecoding(TestServer node) throws IOException {
        Files.writeString(node.settings().userConfig(), "wal_level = logical\n");
    }

    private static SettingsVersion version(long number, PermanentSlot... slots) {
        return new SettingsVersion(
                number, new PostgresSettings(Map.of(), List.of(), List.of()).withSlots(List.of(slots)), "ops", 1);
    }

    private static List<String> reconcile(TestServer primary, SettingsVersion version) throws IOException {
        return primary.nodeSettings().reconcileSlots(version, Optional.empty(), List.of(), LIMIT);
    }
}

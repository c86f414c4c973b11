package io.quorate.agent.postgres.slots;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/** Tests permanent replication slots on real servers. Node a is the primary, and b is its standby. */
@Tag("slots")
class PermanentSlotsIT {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    /** A database other than the one that the agents connect to. */
    private static final String APP = "appdb";

    private static final List<PermanentSlot> SLOTS =
            List.of(new PermanentSlot("backup", "", ""), new PermanentSlot("changes", APP, "test_decoding"));
    private static final SettingsVersion VERSION = new SettingsVersion(
            2, new PostgresSettings(Map.of("wal_level", "logical"), List.of(), List.of()).withSlots(SLOTS), "ops", 1);
    private static final SettingsVersion EARLIER = new SettingsVersion(
            1, new PostgresSettings(Map.of("wal_level", "logical"), List.of(), List.of()), "ops", 1);
    private static final SettingsVersion LATER = new SettingsVersion(3, EARLIER.settings(), "ops", 1);
    private static final String CONFIRMED =
            "SELECT confirmed_flush_lsn::text FROM pg_replication_slots WHERE slot_name = 'changes'";
    private static final String TYPE = "SELECT slot_type FROM pg_replication_slots WHERE slot_name = 'changes'";
    private static final String CHANGES = "SELECT data FROM pg_logical_slot_get_changes('changes', NULL, NULL)";

    /** Beside an agent of an earlier version, the agents copy the slots themselves on every version of PostgreSQL. */
    private static final List<Optional<SlotReport>> EARLIER_AGENT = List.of(Optional.empty());

    private TestServers servers;
    private TestServer a;
    private TestServer b;
    private NodeSettings settingsOfB;

    @BeforeEach
    void create() throws IOException, InterruptedException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        servers.makePrimary(a);
        a.nodeSettings().recorded(EARLIER);
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 3);
        settingsOfB = b.nodeSettings();
        settingsOfB.recorded(VERSION);
        assertThat(a.nodeSettings().reconcileSlots(VERSION, Optional.empty(), EARLIER_AGENT, LIMIT))
                .isEmpty();
        a.executeIn(APP, "CREATE TABLE t (id int)");
        servers.makeStandby(b, a);
        settingsOfB.apply(VERSION, LIMIT);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    /** Synchronizes the slots on b, and retries after a failure as the agent does. */
    private List<String> synchronizeOnB(SettingsVersion version, Optional<Upstream> primary) {
        List<String> events = new ArrayList<>();
        List<IOException> obstacles = new ArrayList<>();
        servers.await(
                () -> {
                    try {
                        events.addAll(settingsOfB.reconcileSlots(version, primary, EARLIER_AGENT, LIMIT));
                        return true;
                    } catch (IOException e) {
                        obstacles.add(e);
                        return false;
                    }
                },
                () -> "the slots of node-b are synchronized: " + obstacles);
        return events;
    }

    private String marksOfB() {
        try {
            return Files.readString(b.settings().state().resolve("slots.txt"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitValidCopies() {
        servers.await(
                () -> {
                    // Advance the slot as its consumer would, because a slot's copy covers only WAL written after the
                    // copy was created.
                    a.query("SELECT end_lsn::text FROM pg_replication_slot_advance('backup', pg_current_wal_lsn())");
                    assertThat(synchronizeOnB(VERSION, Optional.of(a.asUpstream())))
                            .isEmpty();
                    return marksOfB().equals(". 2\nbackup 3\nchanges 3\n");
                },
                () -> "the slot copies are valid: " + marksOfB() + b.server().problems());
    }

    private void failOver() {
        servers.await(
                () -> a.queryIn(APP, "SELECT id::text FROM t").equals(b.queryIn(APP, "SELECT id::text FROM t")),
                () -> "node-b has all rows");
        assertThat(a.server().kill(LIMIT)).isTrue();
        b.done(b.server().stopReceiver(new Epoch(4), LIMIT));
        servers.promote(b, 4);
    }

    @Tag("slow")
    @Test
    void a_copy_is_not_valid_after_a_catch_up_from_the_archive_until_it_has_passed_the_removed_rows()
            throws IOException {
        awaitValidCopies();
        b.done(b.server().stopFast(LIMIT));
        a.done(a.server().reconcileSlots(Set.of(), LIMIT));
        a.executeIn(APP, "CREATE TABLE dropped AS SELECT 1 AS id");
        a.executeIn(APP, "DROP TABLE dropped");
        String segment = a.query("SELECT pg_walfile_name(pg_switch_wal())").get(0);
        for (int i = 0; i < 3; i++) {
            a.execute("CHECKPOINT");
            a.queryIn(APP, CHANGES);
        }
        a.executeIn(APP, "VACUUM pg_class");
        a.done(a.server().reconcileSlots(Set.of(b.settings().node()), LIMIT));
        Files.move(a.dataFile("pg_wal/" + segment), servers.root().resolve(segment));
        catchUpWith("cp " + servers.root() + "/%f %p");

        assertThat(marksOfB()).contains("changes unsound");
        synchronizeOnB(VERSION, Optional.of(a.asUpstream()));
        assertThat(marksOfB()).contains("changes unsound");

        // PostgreSQL 16 and later invalidate the copy themselves, and a new copy takes effect at a start.
        synchronizeOnB(VERSION, Optional.of(a.asUpstream()));
        b.done(b.server().stopFast(LIMIT));
        servers.startStandby(b, a);
        servers.await(
                () -> {
                    a.execute("CHECKPOINT");
                    a.queryIn(APP, CHANGES);
                    synchronizeOnB(VERSION, Optional.of(a.asUpstream()));
                    return marksOfB().contains("changes 3");
                },
                () -> "the copy has followed the consumer and is valid again");
    }

    private void catchUpWith(String command) {
        WalPosition end = b.done(b.server().startFenced(LIMIT));
        Promotion promotion = new Promotion(
                a.epoch(), 1, a.settings().node(), end.timeline(), new Timeline(2), new Lsn(1), "test", 0);
        PostgresSettings settings =
                new PostgresSettings(Map.of("standby.restore_command", command), List.of(), List.of());
        b.server()
                .updateClusterState(TestCluster.healthy()
                        .lease(a.settings().node(), 3)
                        .state()
                        .change()
                        .history(List.of(promotion))
                        .systemIdentifier(DataDirectoryProbe.systemIdentifier(
                                b.server().context().files()))
                        .settingsVersions(List.of(new SettingsVersion(1, settings, "test", 0)))
                        .build());
        b.done(b.server().follow(a.asUpstream(), LIMIT));
        servers.await(
                () -> b.done(b.server().queryUpstream(a.asUpstream(), LIMIT)).isWalRemoved(),
                () -> "the catch-up has begun");
        a.executeIn(APP, "INSERT INTO t VALUES (1)");
        servers.await(() -> !b.queryIn(APP, "SELECT id::text FROM t").isEmpty(), () -> "node-b is streaming");
    }

    @Test
    void the_consumer_of_a_logical_slot_resumes_at_its_position_after_a_failover() {
        a.executeIn(APP, "INSERT INTO t VALUES (1)");
        assertThat(a.queryIn(APP, CHANGES)).anyMatch(change -> change.contains("INSERT: id[integer]:1"));
        awaitValidCopies();
        a.executeIn(APP, "INSERT INTO t VALUES (2)");
        String end = a.query("SELECT pg_current_wal_lsn()::text").get(0);

        failOver();
        assertThat(b.query("SELECT pg_current_wal_lsn() - '" + end + "' >= 16 * 1024 * 1024"))
                .as("the new primary skips past WAL that only the consumer may have received")
                .containsExactly("t");
        assertThat(synchronizeOnB(VERSION, Optional.empty())).isEmpty();
        b.executeIn(APP, "INSERT INTO t VALUES (3)");

        assertThat(String.join("\n", b.queryIn(APP, CHANGES)))
                .doesNotContain("id[integer]:1")
                .containsSubsequence("INSERT: id[integer]:2", "INSERT: id[integer]:3");
        assertThat(b.query("SELECT slot_name FROM pg_replication_slots")).contains("backup");
        assertThat(b.server().problems()).isEmpty();
    }

    @Test
    void a_consumer_that_was_far_ahead_cannot_continue_and_its_loss_is_reported() throws SQLException, IOException {
        awaitValidCopies();
        failOver();
        assertThat(synchronizeOnB(VERSION, Optional.empty())).isEmpty();
        long ahead = endOfB() + (40L << 20);
        b.execute("ALTER ROLE " + b.settings().applicationRole() + " REPLICATION");
        confirm(LogSequenceNumber.valueOf(ahead));

        assertThat(synchronizeOnB(VERSION, Optional.empty()))
                .singleElement()
                .asString()
                .startsWith("slot changes was ahead of this primary, at " + new Lsn(ahead)
                        + ": its consumer has missed changes");
        assertThat(b.query(TYPE)).containsExactly("physical");
    }

    /** Some client libraries, such as Postgrex in its documented example, confirm one byte more than they have received. */
    @Tag("slow")
    @Test
    void a_consumer_that_confirms_slightly_more_than_it_has_received_keeps_its_slot() throws SQLException, IOException {
        awaitValidCopies();
        failOver();
        b.execute("ALTER ROLE " + b.settings().applicationRole() + " REPLICATION");
        long confirmed;
        int attempts = 0;
        // Repeat if the server has meanwhile written enough WAL to pass the position.
        do {
            assertThat(attempts++).isLessThan(10);
            confirmed = endOfB() + 1001;
            confirm(LogSequenceNumber.valueOf(confirmed));

            assertThat(synchronizeOnB(VERSION, Optional.empty())).isEmpty();
            assertThat(b.query(TYPE)).containsExactly("logical");
        } while (endOfB() >= confirmed);
    }

    private long endOfB() {
        return Lsn.parse(b.query("SELECT pg_current_wal_insert_lsn()::text").get(0))
                .value();
    }

    /** Confirms the position like a consumer that has already received the WAL up to it. */
    private void confirm(LogSequenceNumber position) throws SQLException, IOException {
        try (Connection connection = b.connectAsApplication(
                        "&replication=database&preferQueryMode=simple&assumeMinServerVersion=10");
                PGReplicationStream stream = connection
                        .unwrap(PGConnection.class)
                        .getReplicationAPI()
                        .replicationStream()
                        .logical()
                        .withSlotName("changes")
                        .withStartPosition(position)
                        .start()) {
            stream.setFlushedLSN(position);
            stream.forceUpdateStatus();
            servers.await(
                    () -> b.query(CONFIRMED).stream()
                            .map(LogSequenceNumber::valueOf)
                            .toList()
                            .equals(List.of(position)),
                    () -> "the slot is at " + position + ": " + b.query(CONFIRMED));
        }
    }

    /**
     * The first record that the slot decodes lists a running transaction. Without the snapshot that was saved at that
     * point, some transactions would be skipped.
     */
    @Test
    void nothing_is_missing_after_a_failover_when_a_long_transaction_was_under_way() throws SQLException {
        try (ServerSession session = a.openSession()) {
            copyDuringTransaction(session);
            a.executeIn(APP, "INSERT INTO t VALUES (2)");
            a.execute("CHECKPOINT");
            awaitValidCopies();
            a.executeIn(APP, "INSERT INTO t VALUES (3)");

            failOver();
        }
        assertThat(synchronizeOnB(VERSION, Optional.empty())).isEmpty();
        b.executeIn(APP, "INSERT INTO t VALUES (4)");

        assertThat(String.join("\n", b.queryIn(APP, CHANGES)))
                .containsSubsequence("INSERT: id[integer]:2", "INSERT: id[integer]:3", "INSERT: id[integer]:4");
    }

    @Tag("slow")
    @Test
    void a_copy_follows_and_its_server_stops_while_a_long_transaction_is_under_way() throws SQLException {
        try (ServerSession session = a.openSession()) {
            copyDuringTransaction(session);
            a.executeIn(APP, "INSERT INTO t VALUES (2)");
            a.queryIn(APP, CHANGES);
            String confirmed = a.query(CONFIRMED).get(0);

            servers.await(
                    () -> {
                        assertThat(synchronizeOnB(VERSION, Optional.of(a.asUpstream())))
                                .isEmpty();
                        return b.query(CONFIRMED).equals(List.of(confirmed));
                    },
                    () -> "the copy follows to " + confirmed + ": " + b.query(CONFIRMED));

            b.done(b.server().stopFast(Duration.ofSeconds(10)));
        }
    }

    private void copyDuringTransaction(ServerSession session) throws SQLException {
        session.execute("BEGIN");
        session.text("SELECT pg_current_xact_id()::text");
        String begun = a.query("SELECT pg_current_wal_insert_lsn()::text").get(0);
        servers.await(
                () -> {
                    a.execute("CHECKPOINT");
                    a.executeIn(APP, "INSERT INTO t VALUES (1)");
                    a.queryIn(APP, CHANGES);
                    return a.query("SELECT restart_lsn > '" + begun
                                    + "' FROM pg_replication_slots WHERE slot_name = 'changes'")
                            .equals(List.of("t"));
                },
                () -> "the slot decodes from a moment at which the transaction was under way");
        b.query("SELECT pg_drop_replication_slot('changes')::text");
        assertThat(synchronizeOnB(VERSION, Optional.of(a.asUpstream()))).isEmpty();
        b.done(b.server().stopFast(LIMIT));
        servers.startStandby(b, a);
    }

    @Tag("slow")
    @Test
    void a_slot_without_a_local_record_is_treated_as_lost_with_the_primary() throws IOException {
        Files.delete(b.settings().state().resolve("slots.txt"));

        failOver();

        assertThat(synchronizeOnB(VERSION, Optional.empty()))
                .hasSize(2)
                .allMatch(event ->
                        event.contains("backup was re-created") || event.contains("changes has lost its position"));
    }

    @Tag("slow")
    @Test
    void a_slot_with_an_invalid_copy_is_reported_and_blocked_until_it_is_removed() {
        assertThat(b.query("SELECT slot_name FROM pg_replication_slots")).contains("changes");

        failOver();
        assertThat(b.query(TYPE)).containsExactly("physical");

        List<String> events = synchronizeOnB(VERSION, Optional.empty());
        assertThat(events)
                .containsExactly(
                        "slot backup was re-created in epoch 4: WAL that its consumer has not received may have been removed",
                        "slot changes has lost its position: its consumer has missed changes and needs a new copy of the data; run 'clusterctl settings set --remove-slot changes'");
        assertThat(b.server().problems()).isEqualTo(events);
        assertThat(synchronizeOnB(VERSION, Optional.empty())).isEmpty();

        assertThat(synchronizeOnB(EARLIER, Optional.empty())).isEmpty();
        assertThat(b.query("SELECT slot_name FROM pg_replication_slots"))
                .as("an older settings version from Raft log replay drops no slot")
                .contains("changes");
        assertThat(synchronizeOnB(LATER, Optional.empty())).isEmpty();
        assertThat(b.query("SELECT slot_name FROM pg_replication_slots")).doesNotContain("changes");
        assertThat(b.server().problems()).isEmpty();
    }

    @Tag("slow")
    @Test
    void placeholders_may_use_the_slots_that_are_reserved_for_further_nodes() {
        a.queryIn(
                APP,
                "SELECT pg_create_logical_replication_slot('other' || i, 'test_decoding')::text"
                        + " FROM generate_series(1, 4) i");
        awaitValidCopies();
        b.server().context().cluster().set(TestCluster.healthy().state());

        failOver();

        assertThat(synchronizeOnB(VERSION, Optional.empty()))
                .hasSize(4)
                .allMatch(event -> event.contains("has lost its position"));
    }

    @Tag("slow")
    @Test
    void a_lost_slot_is_reported_while_there_is_no_room_for_its_placeholder() {
        a.queryIn(APP, "SELECT slot_name FROM pg_create_logical_replication_slot('other', 'test_decoding')");
        awaitValidCopies();
        b.query("SELECT pg_create_physical_replication_slot('filler' || i)::text FROM generate_series(1, 2) i");

        failOver();

        assertThat(synchronizeOnB(VERSION, Optional.empty()))
                .singleElement()
                .asString()
                .contains("slot other has lost its position", "max_replication_slots");
        assertThat(synchronizeOnB(VERSION, Optional.empty())).isEmpty();
        assertThat(b.server().problems()).hasSize(1);

        b.query("SELECT pg_drop_replication_slot('filler1')::text");
        assertThat(synchronizeOnB(VERSION, Optional.empty()))
                .singleElement()
                .asString()
                .contains("drop the slot");
    }

    @Tag("slow")
    @Test
    void an_unprotected_slot_is_reported_before_and_after_its_loss_until_it_is_dropped() throws IOException {
        a.queryIn(APP, "SELECT slot_name FROM pg_create_logical_replication_slot('other', 'test_decoding')");
        a.nodeSettings().reconcileSlots(VERSION, Optional.empty(), EARLIER_AGENT, LIMIT);
        assertThat(a.server().remarks().slots().orElseThrow().names(SlotReport.Status.UNPROTECTED))
                .containsExactly("other");
        awaitValidCopies();

        failOver();

        assertThat(b.query("SELECT slot_type FROM pg_replication_slots WHERE slot_name = 'other'"))
                .containsExactly("physical");
        assertThat(synchronizeOnB(VERSION, Optional.empty()))
                .singleElement()
                .asString()
                .startsWith("slot other has lost its position");
        a.done(a.server().startFenced(LIMIT));
        NodeSettings settingsOfA = a.nodeSettings();
        Optional<Upstream> newPrimary = Optional.of(b.asUpstream());
        settingsOfA.reconcileSlots(VERSION, newPrimary, EARLIER_AGENT, LIMIT);
        assertThat(a.query("SELECT slot_name FROM pg_replication_slots")).contains("other");

        b.query("SELECT pg_drop_replication_slot('other')::text");
        assertThat(synchronizeOnB(VERSION, Optional.empty())).isEmpty();
        assertThat(b.server().problems()).isEmpty();
        settingsOfA.reconcileSlots(VERSION, newPrimary, EARLIER_AGENT, LIMIT);
        assertThat(a.query("SELECT slot_name FROM pg_replication_slots")).doesNotContain("other");
    }
}

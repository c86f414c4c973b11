package io.quorate.agent.postgres.slots;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.observation.SlotReport.Status;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.needs.Needs;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the synchronized copies of PostgreSQL 19.0, and the slot for conflict detection. */
@Tag("slots")
@Tag("versions")
@Requires(minPostgres = 19)
class Version19SlotsIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String CHANGES = "SELECT data FROM pg_logical_slot_get_changes('changes', NULL, NULL)";
    private static final String SLOTS = "SELECT slot_name || ' ' || slot_type FROM pg_replication_slots"
            + " WHERE NOT temporary AND slot_name !~ '^quorate_' ORDER BY 1";

    private TestServers servers;
    private TestServer a;
    private TestServer b;
    private ConsumerSlots slotsOfB;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        servers.initialise(a);
        for (TestServer node : List.of(a, b)) {
            Files.writeString(node.settings().userConfig(), "wal_level = logical\nautovacuum = off\n");
        }
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 2);
        a.execute("CREATE TABLE t (id int)");
        servers.makeStandby(b, a);
        slotsOfB = new ConsumerSlots(b.server().context());
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_copy_that_is_reported_as_protected_skips_no_transaction() throws Exception {
        synchronizeWithoutConsistentSnapshot();
        awaitProtected("anchor", "changes");
        a.execute("INSERT INTO t VALUES (3)");

        switchToB();

        assertThat(String.join("\n", b.query(CHANGES))).containsSubsequence(":2", ":3");
    }

    @Test
    void a_promotion_blocks_a_copy_that_the_agent_has_not_verified() throws Exception {
        synchronizeWithoutConsistentSnapshot();

        switchToB();

        assertThat(b.query(SLOTS)).containsExactly("anchor logical", "changes physical");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_former_primary_drops_the_slot_for_conflict_detection(boolean isSuccessorKnownAtStart) {
        String slot = "pg_conflict_detection physical";
        a.execute("CREATE SUBSCRIPTION s CONNECTION 'dbname=none' PUBLICATION p"
                + " WITH (connect = false, retain_dead_tuples = true)");
        servers.await(() -> a.query(SLOTS).contains(slot), () -> "the launcher has created its slot");
        switchToB();
        if (isSuccessorKnownAtStart) {
            a.server()
                    .context()
                    .cluster()
                    .set(TestCluster.healthy().lease(TestCluster.B, 3).state());
        }

        a.done(a.server().startFenced(LIMIT));
        assertThat(a.query(SLOTS).contains(slot)).isEqualTo(!isSuccessorKnownAtStart);
        servers.startStandby(a, b);

        assertThat(a.query(SLOTS)).isEmpty();
    }

    /**
     * Lets PostgreSQL copy a slot whose start and position both lie within a transaction that inserts the row 2.
     * Another slot keeps the standby's horizon old enough for the copy.
     */
    private void synchronizeWithoutConsistentSnapshot() throws SQLException {
        Needs.requirePostgresFeature(
                b.query("SHOW server_version_num").contains("190000"), "the fault of version 19.0");
        a.query("SELECT pg_create_logical_replication_slot('anchor', 'test_decoding', failover => true)::text");
        a.query("SELECT pg_create_logical_replication_slot('changes', 'test_decoding')::text");
        awaitProtected("anchor");
        try (ServerSession running = a.openSession()) {
            running.execute("BEGIN; SELECT pg_current_xact_id()");
            consume();
            consume();
            running.execute("INSERT INTO public.t VALUES (2); COMMIT");
        }
        try (ServerSession replication = a.server().context().sessions().openReplication(Deadline.in(LIMIT))) {
            replication.execute("ALTER_REPLICATION_SLOT changes (FAILOVER true)");
        }
        servers.await(
                () -> {
                    b.execute("SELECT pg_reload_conf()");
                    return b.query(SLOTS).contains("changes logical");
                },
                () -> "PostgreSQL has made the copy permanent");
    }

    /** The commit flushes the record of the running transactions. */
    private void consume() {
        a.execute("SELECT pg_log_standby_snapshot()");
        a.execute("INSERT INTO t VALUES (0)");
        a.query(CHANGES);
    }

    private void awaitProtected(String... names) {
        servers.await(
                () -> reconcileB().names(Status.PROTECTED).equals(List.of(names)),
                () -> "the copies are usable: " + reconcileB());
    }

    private SlotReport reconcileB() {
        SlotReport ofPrimary =
                new SlotReport(a.epoch(), List.of(new SlotReport.Slot("anchor", "", "", Status.PROTECTED, "")));
        try {
            slotsOfB.reconcile(
                    SettingsVersion.NONE, Optional.of(a.asUpstream()), List.of(Optional.of(ofPrimary)), LIMIT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return b.server().remarks().slots().orElseThrow();
    }

    private void switchToB() {
        b.server()
                .context()
                .cluster()
                .set(TestCluster.healthy().promoted(TestCluster.A, 2, 2).state());
        a.done(a.server().stopFast(LIMIT));
        b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
        servers.promote(b, 3);
    }
}

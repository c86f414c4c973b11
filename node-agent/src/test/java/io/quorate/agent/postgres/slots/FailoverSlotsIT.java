package io.quorate.agent.postgres.slots;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.observation.SlotReport.Status;
import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the failover slots of PostgreSQL 17 and later. */
@Tag("slots")
@Tag("versions")
@Requires(minPostgres = 17)
class FailoverSlotsIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String CHANGES = "SELECT data FROM pg_logical_slot_get_changes('changes', NULL, NULL)";
    private static final String CREATE =
            "SELECT slot_name FROM pg_create_logical_replication_slot('changes', 'test_decoding', failover => true)";
    private static final String IS_FAILOVER =
            "SELECT failover::text FROM pg_replication_slots WHERE slot_name = 'changes'";

    private final Map<TestServer, NodeSettings> agents = new HashMap<>();
    private SettingsVersion version = SettingsVersion.NONE;
    private Optional<SlotReport> other = Optional.of(SlotReport.NONE);
    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        servers.initialise(a);
        for (TestServer node : List.of(a, b)) {
            Files.writeString(node.settings().userConfig(), "wal_level = logical\n");
            agents.put(node, node.nodeSettings());
        }
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 2);
        a.execute("CREATE TABLE t (id int)");
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_failover_slot_survives_without_a_restart_and_the_feedback_ends_with_it() {
        servers.makeStandby(b, a);
        assertThat(b.query("SHOW hot_standby_feedback")).containsExactly("off");
        a.query(CREATE);
        a.execute("INSERT INTO t VALUES (1)");

        awaitCopy(a, b, () -> consume(a));
        a.execute("INSERT INTO t VALUES (2)");
        switchOver(a, b, 3);

        assertThat(b.query(CHANGES)).anyMatch(change -> change.endsWith(":2"));
        assertThat(reconcile(b, Optional.empty())).isEmpty();
        b.query("SELECT pg_drop_replication_slot('changes')::text");
        servers.await(
                () -> {
                    reconcile(b, Optional.empty());
                    reconcile(a, Optional.of(b));
                    return a.query("SHOW hot_standby_feedback").equals(List.of("off"));
                },
                () -> "node-a has dropped its copy and sends no feedback");
        assertThat(b.server().problems()).isEmpty();
    }

    /** PostgreSQL alone would give neither the clone nor the former primary a copy while the consumer is stopped. */
    @Test
    void a_clone_and_a_former_primary_have_usable_copies_although_the_consumer_is_stopped() {
        a.query(CREATE);
        a.execute("INSERT INTO t VALUES (1)");
        servers.makeStandby(b, a);

        awaitCopy(a, b, () -> {});
        switchOver(a, b, 3);
        b.execute("INSERT INTO t VALUES (2)");
        awaitCopy(b, a, () -> {});
        switchOver(b, a, 4);

        assertThat(String.join("\n", a.query(CHANGES))).containsSubsequence(":1", ":2");
        assertThat(servers.logs()).doesNotContain("already exists on the standby");
    }

    @Test
    void a_former_primary_that_is_ahead_of_the_copy_advances_the_idle_slot() throws IOException {
        a.query(CREATE);
        servers.makeStandby(b, a);
        awaitCopy(a, b, () -> {});
        b.done(b.server().stopFast(LIMIT));
        a.execute("INSERT INTO t VALUES (1)");
        a.query(CHANGES);
        Files.delete(b.server().context().files().slotSynchronization());
        servers.startStandby(b, a);

        switchOver(a, b, 3);
        awaitCopy(b, a, () -> {});

        assertThat(b.query(CHANGES)).noneMatch(change -> change.contains("INSERT"));
    }

    @Test
    void a_permanent_slot_of_an_earlier_agent_becomes_a_failover_slot_when_its_consumer_runs() {
        copyBesideEarlierAgent();

        convert();
        awaitCopy(a, b, () -> consume(a));
        assertThat(b.query(IS_FAILOVER)).containsExactly("true");
        a.execute("INSERT INTO t VALUES (2)");
        switchOver(a, b, 3);

        assertThat(reconcile(b, Optional.empty())).isEmpty();
        assertThat(b.query(CHANGES)).anyMatch(change -> change.endsWith(":2"));
    }

    @Test
    void a_standby_keeps_its_copy_when_a_consumer_runs_only_now_and_then() {
        copyBesideEarlierAgent();
        other = Optional.of(SlotReport.NONE);

        for (int batch = 0; batch < 2; batch++) {
            reconcile(a, Optional.empty());
            for (int check = 0; check < 5; check++) {
                consume(a);
                reconcile(a, Optional.empty());
            }
            reconcile(b, Optional.of(a));
            assertThat(b.server().remarks().slots().orElseThrow().names(Status.PROTECTED))
                    .containsExactly("changes");
        }
    }

    @Test
    void the_use_of_a_slot_in_an_earlier_epoch_does_not_count_as_steady_use() {
        copyBesideEarlierAgent();
        other = Optional.of(SlotReport.NONE);
        reconcile(a, Optional.empty());
        consume(a);
        reconcile(a, Optional.empty());
        Deadline steadyUse = Deadline.in(FailoverSlots.STEADY_USE);
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 3);
        servers.await(steadyUse::hasPassed, () -> "the first use is long enough ago");

        consume(a);
        assertThat(reconcile(a, Optional.empty())).isEmpty();

        assertThat(a.query(IS_FAILOVER)).containsExactly("false");
    }

    /** The primary may already have seen that the copy is usable, and would then stop without waiting for a new one. */
    @Test
    void the_target_of_a_switchover_keeps_its_copy_of_a_slot_that_has_just_become_a_failover_slot() {
        copyBesideEarlierAgent();
        convert();
        Switchover pending =
                new Switchover(1, Switchover.Kind.SWITCHOVER, Optional.of(TestCluster.A), TestCluster.B, "ops");
        b.server()
                .context()
                .cluster()
                .set(TestCluster.healthy().pending(pending).state());

        reconcile(b, Optional.of(a));
        a.execute("INSERT INTO t VALUES (2)");
        switchOver(a, b, 3);

        assertThat(reconcile(b, Optional.empty())).isEmpty();
        assertThat(b.query(CHANGES)).anyMatch(change -> change.endsWith(":2"));
    }

    /** Early minor versions of 17 shut down a standby that has this combination of parameters. Version 19 raises the level. */
    @Test
    @Requires(maxPostgres = 18)
    void a_standby_does_not_synchronize_slots_before_its_wal_level_is_logical() throws IOException {
        Files.writeString(b.settings().userConfig(), "wal_level = replica\n");
        servers.makeStandby(b, a);
        a.query(CREATE);
        reconcile(a, Optional.empty());

        reconcile(b, Optional.of(a));

        assertThat(b.server().context().files().slotSynchronization()).isEmptyFile();
        assertThat(b.server().remarks().slots().orElseThrow().slots())
                .singleElement()
                .matches(copy -> copy.detail().contains("wal_level"));
    }

    @Test
    void a_delayed_standby_starts_without_copies_but_a_primary_keeps_its_slots() throws IOException {
        String delayed = "wal_level = logical\nrecovery_min_apply_delay = '1s'\n";
        a.query(CREATE);
        servers.makeStandby(b, a);
        assertThat(b.query(IS_FAILOVER)).containsExactly("true");
        ClusterState state = TestCluster.healthy().state();
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, state.lastEpoch().number());
        b.done(b.server().follow(a.asUpstream(), LIMIT));

        restartWith(b, delayed, state);
        assertThat(b.query(IS_FAILOVER)).isEmpty();

        restartWith(a, delayed, state);
        assertThat(a.query(IS_FAILOVER)).containsExactly("true");
    }

    @Test
    void a_delayed_clone_gets_no_copy() throws IOException {
        a.query(CREATE);
        Files.writeString(b.settings().userConfig(), "wal_level = logical\nrecovery_min_apply_delay = '1s'\n");

        servers.makeStandby(b, a);

        assertThat(b.query(IS_FAILOVER)).isEmpty();
    }

    @Test
    @Requires(minPostgres = 19)
    void a_clone_of_version_19_gets_a_copy_at_the_wal_level_replica() throws IOException {
        a.query(CREATE);
        Files.writeString(b.settings().userConfig(), "wal_level = replica\n");

        servers.makeStandby(b, a);

        awaitCopy(a, b, () -> {});
    }

    private static void restartWith(TestServer node, String configuration, ClusterState state) throws IOException {
        Files.writeString(node.settings().userConfig(), configuration);
        node.server().context().cluster().set(state);
        node.done(node.server().stopFast(LIMIT));
        node.done(node.server().startFenced(LIMIT));
    }

    @Test
    void consumers_wait_for_the_synchronous_standbys() {
        servers.makeStandby(b, a);

        a.done(a.server().applySync(a.epoch(), new SyncSet(Set.of(b.settings().node()), 1), LIMIT));
        assertThat(a.query("SHOW synchronized_standby_slots")).containsExactly("quorate_node_b");

        a.done(a.server().applySync(a.epoch(), SyncSet.ASYNCHRONOUS, LIMIT));
        assertThat(a.query("SHOW synchronized_standby_slots")).containsExactly("");
    }

    @Test
    void a_promotion_does_not_wait_for_a_worker_whose_primary_hangs() {
        a.query(CREATE);
        servers.makeStandby(b, a);
        awaitCopy(a, b, () -> {});
        String backend = "SELECT pid::text FROM pg_stat_activity WHERE backend_type = 'client backend'"
                + " AND application_name = 'node-b_e2'";
        servers.await(() -> a.query(backend).size() == 1, () -> "the worker is connected");
        StandInServer.stop(Long.parseLong(a.query(backend).get(0)));
        servers.await(
                () -> {
                    b.execute("SELECT pg_reload_conf()");
                    return b
                            .query("SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'slotsync worker'")
                            .stream()
                            .anyMatch("LibpqwalreceiverReceive"::equalsIgnoreCase);
                },
                () -> "the worker waits for the primary");

        b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
        servers.promote(b, 3);

        assertThat(b.query(IS_FAILOVER)).containsExactly("true");
    }

    private void copyBesideEarlierAgent() {
        version = new SettingsVersion(
                1,
                new PostgresSettings(Map.of("wal_level", "logical"), List.of(), List.of())
                        .withSlots(List.of(new PermanentSlot("changes", "postgres", "test_decoding"))),
                "ops",
                1);
        agents.values().forEach(agent -> agent.recorded(version));
        other = Optional.empty();
        reconcile(a, Optional.empty());
        servers.makeStandby(b, a);
        awaitCopy(a, b, () -> consume(a));
        assertThat(a.query(IS_FAILOVER)).containsExactly("false");
    }

    private void convert() {
        other = Optional.of(SlotReport.NONE);
        servers.await(
                () -> {
                    consume(a);
                    reconcile(a, Optional.empty());
                    return a.query(IS_FAILOVER).equals(List.of("true"));
                },
                () -> "the slot is a failover slot");
    }

    private static void consume(TestServer primary) {
        primary.execute("SELECT pg_log_standby_snapshot()");
        primary.execute("INSERT INTO t VALUES (0)");
        primary.query(CHANGES);
    }

    private List<String> reconcile(TestServer node, Optional<TestServer> primary) {
        Optional<SlotReport> peer = other.flatMap(known ->
                        primary.flatMap(server -> server.server().remarks().slots()))
                .or(() -> other);
        try {
            return Objects.requireNonNull(agents.get(node))
                    .reconcileSlots(version, primary.map(TestServer::asUpstream), List.of(peer), LIMIT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitCopy(TestServer primary, TestServer standby, Runnable consumer) {
        Supplier<SlotReport> report = () -> standby.server().remarks().slots().orElseThrow();
        servers.await(
                () -> {
                    consumer.run();
                    reconcile(primary, Optional.empty());
                    reconcile(standby, Optional.of(primary));
                    return report.get().names(Status.PROTECTED).equals(List.of("changes"));
                },
                () -> "the copy is usable: " + report.get());
    }

    private void switchOver(TestServer from, TestServer to, long epoch) {
        from.done(from.server().stopFast(LIMIT));
        to.done(to.server().stopReceiver(new Epoch(epoch), LIMIT));
        servers.promote(to, epoch);
        servers.startStandby(from, to);
    }
}

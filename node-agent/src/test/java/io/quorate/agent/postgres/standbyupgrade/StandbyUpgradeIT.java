package io.quorate.agent.postgres.standbyupgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.MajorUpgrade;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.local.PostgresBinaries;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.rejoin.LinkedDirectories;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.CloneOptions;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Upgrades a real standby, with interruptions and with data that must not be kept. */
@Tag("slow")
@Tag("upgrade")
class StandbyUpgradeIT {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final String SUM = "SELECT sum(i) FROM t";

    private TestServers servers;
    private TestServer a;
    private TestServer b;
    private Path binaries;
    private int target;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        binaries = a.settings().binaries();
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @ParameterizedTest
    @CsvSource({"13, 14", "13, 17", "16, 18", "17, 19"})
    void a_crashed_standby_with_a_tablespace_and_linked_wal_is_kept_and_can_be_promoted(int from, int to)
            throws IOException {
        startPrimary(from, to);
        Path location = servers.root().resolve("space");
        TestServers.makeDirectory(location);
        a.execute("CREATE TABLESPACE space LOCATION '" + location + "'");
        a.execute(
                "ALTER TABLE t SET TABLESPACE space; CREATE UNLOGGED TABLE u (i int PRIMARY KEY); INSERT INTO u VALUES (1); SELECT lo_from_bytea(7, 'large')");
        b.done(b.server().cloneFrom(a.asUpstream(), LIMIT));
        Files.createSymbolicLink(
                b.dataFile("pg_wal"),
                Files.move(b.dataFile("pg_wal"), servers.root().resolve("wal")));
        servers.startStandby(b, a);
        Object inode = tableInode();
        Optional<String> incarnation = b.incarnation();
        DatabaseReplacement replacement = upgradePrimary();
        assertThat(b.server().kill(LIMIT)).isTrue();

        rejoin(replacement);

        assertThat(tableInode()).as(b.server().problems().toString()).isEqualTo(inode);
        assertThat(b.incarnation()).isPresent().isNotEqualTo(incarnation);
        assertThat(b.dataFile("pg_wal")).isSymbolicLink();
        RetainedDirectories retained =
                new RetainedDirectories(b.server().context().files());
        assertThat(retained.copyOf(replacement.before())).isEmpty();
        for (Path external : LinkedDirectories.of(retained.moved().get(0))) {
            FileTree.remove(external);
        }
        FileTree.remove(retained.moved().get(0));
        a.done(a.server().stopFast(LIMIT));
        b.done(b.server().stopReceiver(new Epoch(3), LIMIT));
        servers.promote(b, 4);
        b.execute("INSERT INTO u VALUES (1); INSERT INTO t VALUES (0)");
        assertThat(b.query("SELECT encode(lo_get(7), 'escape')")).containsExactly("large");
    }

    @Test
    void the_initdb_settings_are_kept() throws IOException {
        Path volume = servers.root().resolve("wal");
        TestServers.makeDirectory(volume);
        List.of(a, b).forEach(node -> node.configure(new InitdbConfig("C", "LATIN1", 64L << 20, Optional.of(volume))));
        startPrimary(17, 18);
        servers.makeStandby(b, a);
        Object inode = tableInode();

        rejoin(upgradePrimary());

        assertThat(tableInode()).as(b.server().problems().toString()).isEqualTo(inode);
        for (TestServer node : List.of(a, b)) {
            assertThat(node.dataFile("pg_wal").toRealPath()).hasParent(volume);
            assertThat(node.query("SHOW wal_segment_size")).containsExactly("64MB");
            assertThat(node.query(
                            "SELECT DISTINCT datcollate || ' ' || pg_encoding_to_char(encoding) FROM pg_database"))
                    .containsExactly("C LATIN1");
        }
    }

    @Test
    void a_kept_standby_gets_a_copy_of_a_failover_slot_but_no_other_logical_slot() throws IOException {
        for (TestServer node : List.of(a, b)) {
            Files.writeString(node.settings().userConfig(), "wal_level = logical\n");
        }
        startPrimary(17, 18);
        servers.makeStandby(b, a);
        a.execute("SELECT pg_create_logical_replication_slot('plain', 'test_decoding')");
        a.execute("SELECT pg_create_logical_replication_slot('cdc', 'test_decoding', failover => true)");
        Object inode = tableInode();

        rejoin(upgradePrimary());

        assertThat(tableInode()).as(b.server().problems().toString()).isEqualTo(inode);
        assertThat(b.query("SELECT slot_name FROM pg_replication_slots WHERE plugin <> ''"))
                .containsExactly("cdc");
        assertThat(a.query("SELECT data FROM pg_logical_slot_peek_changes('plain', NULL, NULL)"))
                .contains("table public.t: INSERT: i[integer]:9999");
    }

    @Test
    void a_kept_standby_gets_the_tables_and_the_position_of_a_subscription_of_13() throws IOException {
        startPrimary(13, 17);
        a.execute("CREATE SUBSCRIPTION s CONNECTION 'host=" + servers.root() + "' PUBLICATION p WITH (connect = false);"
                + " INSERT INTO pg_subscription_rel SELECT oid, 't'::regclass, 'r', '0/1' FROM pg_subscription;"
                + " SELECT pg_replication_origin_advance('pg_' || oid, '7/7') FROM pg_subscription;"
                + " ALTER SUBSCRIPTION s ENABLE");
        servers.makeStandby(b, a);
        Object inode = tableInode();

        rejoin(upgradePrimary());

        assertThat(tableInode()).as(b.server().problems().toString()).isEqualTo(inode);
        assertThat(b.query("SELECT concat_ws(' ', subenabled, srrelid::regclass, remote_lsn) FROM pg_subscription s"
                        + " JOIN pg_subscription_rel ON srsubid = s.oid"
                        + " JOIN pg_replication_origin_status ON external_id = 'pg_' || s.oid"))
                .containsExactly("t t 7/7");
    }

    @Test
    void an_upgrade_that_is_interrupted_at_every_step_is_completed_without_a_clone() throws IOException {
        startPrimary(17, 18);
        servers.makeStandby(b, a);
        Object inode = tableInode();
        DatabaseReplacement replacement = upgradePrimary();

        for (Boundary boundary : List.of(
                Boundary.BEFORE_MARKER,
                Boundary.MARKER_SET,
                Boundary.MOVED_ASIDE,
                Boundary.MOVED_INTO_PLACE,
                Boundary.INCARNATION_WRITTEN)) {
            crashAt(boundary, replacement);
            try (Stream<Path> siblings = Files.list(b.settings().data().getParent())) {
                assertThat(siblings.filter(data -> Files.exists(data.resolve("PG_VERSION"))))
                        .as(boundary.name())
                        .hasSize(2)
                        .allMatch(data -> new StandingFence(data).isRaised())
                        .filteredOn(data -> Files.exists(data.resolve(ImageUnpacker.CONTROL)))
                        .hasSizeLessThan(2);
            }
        }
        var _ = b.restartAgent(1L << 30, binaries);
        rejoin(replacement);

        assertThat(tableInode()).isEqualTo(inode);
        StandbyImage image = a.server().standbyUpgrade().ownImage();
        image.removeIfObsolete(system -> false);
        assertThat(image.read(replacement.after(), 0)).isPresent();
    }

    @Test
    void a_standby_that_missed_the_last_changes_is_cloned_and_retains_its_data() throws IOException {
        startPrimary(17, 18);
        servers.makeStandby(b, a);
        b.done(b.server().stopFast(LIMIT));
        // The size of the table does not change.
        a.execute("DELETE FROM t WHERE i = 1");
        DatabaseReplacement replacement = upgradePrimary();

        rejoin(replacement);

        assertThat(b.server().problems())
                .anyMatch(text -> text.contains("did not stop at the primary's shutdown checkpoint"));
        assertThat(new RetainedDirectories(b.server().context().files()).copyOf(replacement.before()))
                .isPresent();
    }

    @Test
    void a_standby_without_the_data_checksums_of_the_primary_is_reported_and_cloned() throws Exception {
        startPrimary(17, 18);
        servers.makeStandby(b, a);
        b.done(b.server().stopFast(LIMIT));
        var _ = b.server()
                .context()
                .programs()
                .output("pg_checksums", List.of("--disable", b.settings().data().toString()), Deadline.in(LIMIT));
        servers.startStandby(b, a);
        a.execute("CREATE TABLE unread AS SELECT 1 AS i");
        a.execute("VACUUM FREEZE unread");
        String warnings = standbyWarnings();

        rejoin(upgradePrimary());

        assertThat(b.query("SELECT i FROM unread")).containsExactly("1");
        assertThat(b.server().problems())
                .anyMatch(text -> text.contains("data checksums are disabled on this standby"));
        assertThat(warnings).contains("data checksums are disabled on this standby, but not on the primary");
    }

    @Test
    void a_standby_whose_replay_waits_for_a_query_is_kept() throws IOException, SQLException {
        startPrimary(17, 18);
        servers.makeStandby(b, a);
        b.execute("ALTER SYSTEM SET max_standby_streaming_delay = -1");
        b.execute("SELECT pg_reload_conf()");
        Object inode = tableInode();
        try (ServerSession report = b.openSession()) {
            report.execute("BEGIN; LOCK public.t IN ACCESS SHARE MODE");
            a.execute("ALTER TABLE t ALTER i SET DEFAULT 0; DELETE FROM t WHERE i = 1");

            rejoin(upgradePrimary());
        }

        assertThat(tableInode()).as(b.server().problems().toString()).isEqualTo(inode);
    }

    @Test
    void the_check_warns_of_a_standby_that_does_not_stream() throws IOException {
        startPrimary(17, 18);
        servers.makeStandby(b, a);
        assertThat(standbyWarnings()).doesNotContain("is not streaming", "checksums");

        b.done(b.server().stopReceiver(new Epoch(3), LIMIT));

        assertThat(standbyWarnings()).contains("is not streaming");
    }

    @Test
    void reinit_clones_a_standby_that_could_be_kept() throws IOException {
        startPrimary(17, 18);
        servers.makeStandby(b, a);
        Object inode = tableInode();
        connect(upgradePrimary());

        b.done(reinit(CloneOptions.DEFAULT, () -> {}));
        servers.startStandby(b, a);

        assertThat(tableInode()).isNotEqualTo(inode);
    }

    /** A clone begins by removing data.cloning. If it were interrupted then, the swap would install the remains. */
    @Test
    void reinit_completes_an_interrupted_swap_before_it_removes_any_file() throws IOException {
        startPrimary(17, 18);
        servers.makeStandby(b, a);
        DatabaseReplacement replacement = upgradePrimary();
        crashAt(Boundary.MARKER_SET, replacement);
        var _ = b.restartAgent(1L << 30, binaries);
        connect(replacement);

        b.done(reinit(
                new CloneOptions(a.settings().node().name(), "", false),
                () -> assertThat(b.dataFile("PG_VERSION")).hasContent("18")));

        servers.startStandby(b, a);
        assertThat(b.query(SUM)).isEqualTo(a.query(SUM));
    }

    private String standbyWarnings() {
        return b.done(b.upgrade().prepare(new Replacement.Upgrade(target, true, true, true), true, phase -> {}, LIMIT))
                .warnings()
                .toString();
    }

    private ActionResult<Void> reinit(CloneOptions options, Runnable onStart) {
        NodeId primary = a.settings().node();
        ClusterView view = TestCluster.healthy()
                .without(TestCluster.A)
                .without(TestCluster.B)
                .without(TestCluster.C)
                .with(new Member(
                        primary,
                        MemberKind.DATA,
                        "127.0.0.1:1",
                        "127.0.0.1:2",
                        "127.0.0.1:" + a.settings().port(),
                        50,
                        1))
                .lease(primary, 8)
                .promoted(primary, 8, 9)
                .reports(StatusBuilder.primary(primary.name()))
                .view();
        return b.server().rebuilder().orElseThrow().rebuild(view, Optional.of(options), LIMIT, onStart);
    }

    private void crashAt(Boundary boundary, DatabaseReplacement replacement) {
        LocalPostgresServer _ = b.restartAgent(1L << 30, binaries, reached -> {
            if (reached == boundary) {
                throw new IllegalStateException("the agent has crashed");
            }
        });
        connect(replacement);
        assertThatThrownBy(() -> b.server().cloneFrom(a.asUpstream(), LIMIT)).hasMessage("the agent has crashed");
    }

    private void startPrimary(int from, int to) throws IOException {
        target = to;
        for (int version : List.of(to, from)) {
            binaries = Files.createDirectory(servers.root().resolve(String.valueOf(version)))
                    .resolve("bin");
            Files.createSymbolicLink(binaries, PostgresBinaries.ofVersion(String.valueOf(version)));
        }
        for (TestServer node : List.of(a, b)) {
            var _ = node.restartAgent(1L << 30, binaries);
        }
        a.done(a.server().initialise(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 2);
        a.execute("CREATE TABLE t (i int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 5000)");
    }

    private DatabaseReplacement upgradePrimary() {
        Replacement order = new Replacement.Upgrade(target, true, true, true);
        assertThat(a.done(a.upgrade().prepare(order, false, phase -> {}, LIMIT)).obstacles())
                .isEmpty();
        a.done(a.server().stopFast(LIMIT));
        MajorUpgrade.NewSystem made = a.done(a.upgrade().execute(order, Findings.NONE, LIMIT));
        assertThat(made.warnings()).isEmpty();
        a.server().ownData().setClusterSystem(made.after());
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 3);
        a.done(a.upgrade().analyze(target, LIMIT));
        assertThat(a.query("SELECT attname FROM pg_stats WHERE tablename = 't'"))
                .containsExactly("i");
        a.execute("INSERT INTO t VALUES (9999)");
        return new DatabaseReplacement(a.settings().node(), new Epoch(2), made.before(), made.after(), target, "anna");
    }

    private void connect(DatabaseReplacement replacement) {
        b.server().ownData().setClusterSystem(replacement.after());
        b.server().ownData().setPreviousSystems(Set.of(replacement.before()));
        b.server().standbyUpgrade().fetchFrom(new ImageSource() {
            @Override
            public Optional<DatabaseReplacement> lastReplacement() {
                return Optional.of(replacement);
            }

            @Override
            public Optional<byte[]> read(DatabaseReplacement wanted, long offset) throws IOException {
                return a.server().standbyUpgrade().ownImage().read(wanted.after(), offset);
            }
        });
    }

    private void rejoin(DatabaseReplacement replacement) {
        connect(replacement);
        servers.makeStandby(b, a);
        servers.await(() -> b.query(SUM).equals(a.query(SUM)), () -> "the standby has the primary's rows");
    }

    private Object tableInode() throws IOException {
        return Files.getAttribute(
                b.dataFile(b.query("SELECT pg_relation_filepath('t')").get(0)), "unix:ino");
    }
}

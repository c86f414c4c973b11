package io.quorate.agent.postgres.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the slot with which a standby retains the WAL that the primary has not archived. */
@Tag("backup")
class ArchiveSlotIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String START =
            "SELECT restart_lsn::text FROM pg_replication_slots WHERE slot_name = '" + ArchiveSlot.NAME + "'";

    private TestServers servers;
    private TestServer a;
    private TestServer b;
    private Path archive;
    private Path reachable;
    private ServerArchive archiving;

    @BeforeEach
    void createWithUnreachableArchive() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        archive = servers.root().resolve("archive");
        reachable = servers.root().resolve("reachable");
        TestServers.makeDirectory(archive);
        servers.initialise(a);
        for (TestServer node : List.of(a, b)) {
            Files.writeString(
                    node.settings().userConfig(),
                    "wal_keep_size = 0\narchive_mode = on\narchive_command = 'test -e " + reachable + " && cp %p "
                            + archive + "/%f'\n");
        }
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 2);
        a.execute("CREATE TABLE t (id int)");
        servers.makeStandby(b, a);
        archiving = b.upkeep().archive();
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_failover_during_an_outage_of_the_archive_leaves_no_gap() throws Exception {
        retainFrom(endOfA());
        List<String> waiting = writeSegments();
        b.done(b.server().stopFast(LIMIT));
        servers.startStandby(b, a);
        assertThat(a.server().kill(LIMIT)).isTrue();
        servers.promote(b, 3);
        b.execute("CHECKPOINT");

        List<String> events = new ArrayList<>(poll());
        assertThat(b.query(START)).as("the slot on the new primary").isEmpty();
        b.execute("CHECKPOINT");
        Files.createFile(reachable);
        b.execute("INSERT INTO t VALUES (0)");
        b.completeSegment();

        servers.await(
                () -> {
                    events.addAll(poll());
                    return archiving.mark().orElseThrow().timeline().equals(new Timeline(3));
                },
                () -> "the inherited WAL is archived: " + events);
        assertThat(events).noneMatch(event -> event.contains("neither in the archive"));
        waiting.forEach(segment -> assertThat(archive.resolve(segment)).exists());
    }

    @Test
    void the_slot_follows_the_mark_recovers_from_an_invalidation_and_ends_with_the_archiving() throws Exception {
        assertThat(archiving.retainUnarchivedWal(true, LIMIT))
                .as("without a mark")
                .isFalse();
        retainFrom(endOfA());
        configureB("max_slot_wal_keep_size", "0");
        writeSegments();
        assertThat(b.query("SELECT wal_status FROM pg_replication_slots")).containsExactly("lost");

        Lsn mark = endOfA();
        awaitReplay();
        retainFrom(mark);
        retainFrom(mark);
        assertThat(b.query(START)).containsExactly(mark.toString());

        configureB("archive_command", "");
        retainFrom(mark);
        assertThat(b.query(START)).isEmpty();
    }

    @Test
    void the_slot_outlasts_the_agent_only_if_postgresql_limits_it_to_the_free_space() throws Exception {
        retainFrom(endOfA());
        configureB("max_slot_wal_keep_size", "16");
        archiving.prepareAgentExit(LIMIT);
        assertThat(b.query(START)).hasSize(1);

        configureB("max_slot_wal_keep_size", "-1");
        archiving.prepareAgentExit(LIMIT);
        assertThat(b.query(START)).isEmpty();
    }

    @Test
    void the_user_keeps_four_slots_beside_those_of_six_standbys() throws Exception {
        retainFrom(endOfA());
        b.query("SELECT pg_create_physical_replication_slot('own_' || n)::text FROM generate_series(1, 4) n");
        Set<NodeId> six =
                IntStream.range(0, 6).mapToObj(n -> new NodeId("n" + n)).collect(Collectors.toSet());
        servers.promote(b, 3);

        b.done(b.server().reconcileSlots(six, LIMIT));

        assertThat(b.query("SELECT slot_name FROM pg_replication_slots"))
                .hasSize(10)
                .doesNotContain(ArchiveSlot.NAME);
    }

    private void retainFrom(Lsn mark) throws IOException {
        archiving.recordPrimaryMark(new WalPosition(new Timeline(2), mark));
        assertThat(archiving.retainUnarchivedWal(true, LIMIT)).isTrue();
    }

    private void configureB(String name, String value) throws IOException {
        Files.writeString(b.settings().userConfig(), name + " = '" + value + "'\n", StandardOpenOption.APPEND);
        b.execute("SELECT pg_reload_conf()");
        servers.await(
                () -> b.query("SELECT setting FROM pg_settings WHERE name = '" + name + "'")
                        .equals(List.of(value)),
                () -> name + " has changed");
    }

    /** Completes three segments, and lets the standby remove the WAL that it does not need. */
    private List<String> writeSegments() {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            a.execute("INSERT INTO t VALUES (0)");
            names.add(a.completeSegment());
        }
        a.execute("CHECKPOINT");
        awaitReplay();
        b.execute("CHECKPOINT");
        return names;
    }

    private Lsn endOfA() {
        return Lsn.parse(a.query("SELECT pg_current_wal_flush_lsn()::text").getFirst());
    }

    private void awaitReplay() {
        String isReplayed = "SELECT (pg_last_wal_replay_lsn() >= '" + endOfA() + "')::text";
        servers.await(() -> b.query(isReplayed).contains("true"), () -> "node-b has replayed all WAL");
    }

    private List<String> poll() {
        try {
            return archiving.poll(List.of(), LIMIT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

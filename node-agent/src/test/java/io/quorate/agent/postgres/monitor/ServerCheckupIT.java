package io.quorate.agent.postgres.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.ServerStatistics;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the monitoring statistics against real servers. */
@Tag("monitoring")
@Tag("slow")
class ServerCheckupIT {
    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final long SOME_WAL = 1 << 20;

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        servers.makePrimary(a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private static ServerStatistics ask(TestServer node) throws IOException {
        return node.server().statistics(LIMIT);
    }

    private static ServerStatistics.Slot slot(TestServer node, String name) throws IOException {
        return ask(node).slots().stream()
                .filter(slot -> slot.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void an_inactive_slot_reports_the_wal_that_it_retains() throws IOException {
        servers.makeStandby(b, a);
        assertThat(slot(a, "quorate_node_b").isActive()).isTrue();

        b.done(b.server().stopFast(TestServers.OPERATION_LIMIT));
        a.execute("CREATE TABLE filler AS SELECT repeat('x', 1000) FROM generate_series(1, 5000)");

        servers.await(
                () -> !a.query("SELECT active::text FROM pg_replication_slots").contains("true"),
                () -> "the slot is idle");
        ServerStatistics.Slot idle = slot(a, "quorate_node_b");
        assertThat(idle.isActive()).isFalse();
        assertThat(idle.isLost()).isFalse();
        assertThat(idle.retainedBytes())
                .hasValueSatisfying(bytes -> assertThat(bytes).isGreaterThan(SOME_WAL));
    }

    @Test
    void a_slot_without_a_restart_lsn_retains_no_wal_even_on_a_standby() throws IOException {
        servers.makeStandby(b, a);
        b.execute("SELECT pg_create_physical_replication_slot('later')");

        assertThat(ask(b).slots()).containsExactly(new ServerStatistics.Slot("later", false, Optional.empty(), false));
        assertThat(ask(b).archiver().isEnabled()).isFalse();
    }

    @Test
    void a_failing_archiver_is_reported_with_the_waiting_segments() throws IOException {
        assertThat(ask(a).archiver()).isEqualTo(new ServerStatistics.Archiver(false, 0, false, ""));
        a.execute("ALTER SYSTEM SET archive_mode = on");
        a.execute("ALTER SYSTEM SET archive_command = 'false'");
        a.done(a.server().stopFast(TestServers.OPERATION_LIMIT));
        a.done(a.server().startFenced(TestServers.OPERATION_LIMIT));
        servers.promote(a, 3);
        a.query("SELECT pg_switch_wal()::text");

        servers.await(
                () -> !a.query("SELECT failed_count::text FROM pg_stat_archiver")
                        .contains("0"),
                () -> "the archiver has failed");

        ServerStatistics.Archiver archiver = ask(a).archiver();
        assertThat(archiver.isEnabled()).isTrue();
        assertThat(archiver.isFailing()).isTrue();
        assertThat(archiver.ready()).isPositive();
        assertThat(archiver.lastFailed()).isNotEmpty();
    }

    @Test
    void a_query_to_a_frozen_server_times_out_with_a_reason() {
        long postmaster = a.processes().postmaster().orElseThrow();
        StandInServer.signal("-STOP", postmaster);
        try {
            long before = System.nanoTime();
            assertThatThrownBy(() -> a.server().statistics(Duration.ofSeconds(1)))
                    .isInstanceOf(IOException.class)
                    .hasMessageStartingWith("could not query PostgreSQL: ");
            assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(10));
        } finally {
            StandInServer.signal("-CONT", postmaster);
        }
    }
}

package io.quorate.agent.feature.detach;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.core.fencing.GuardProcesses;
import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LastServer;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.monitor.DataDirectoryOwnership;
import io.quorate.consensus.model.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests detaching a primary's data directory from Quorate. After an ordinary start, the server is writable, stays
 * writable, and retains no WAL for the former standbys.
 */
@Tag("adoption")
class ReleaseDataIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final Path SCRIPT = Path.of("src/main/guard/guard.sh");

    private final ProcUptimeClock clock = new ProcUptimeClock();
    private TestServers servers;
    private TestServer a;
    private Path lease;
    private Guard guard;

    @BeforeEach
    void stop_a_primary_of_three_nodes() throws IOException {
        servers = TestServers.create(3);
        a = servers.node(0);
        servers.makePrimary(a);
        a.execute("CREATE TABLE kept ()");
        a.query("SELECT pg_create_physical_replication_slot('barman', true)::text");
        a.done(a.server().stopFast(LIMIT));
        lease = a.settings().state().resolveSibling("lease");
        guard = new Guard(SCRIPT, a.settings().data(), lease, clock, BootId.read());
        guard.markNoLease();
        assertThat(guard.ensureRunning()).isTrue();
    }

    @AfterEach
    void remove() throws IOException {
        GuardProcesses.killAll(lease);
        servers.close();
    }

    @Test
    void a_server_that_is_started_afterwards_is_writable_also_when_the_leases_deadline_has_passed() throws IOException {
        Duration deadline = clock.now().plusSeconds(8);
        guard.arm(deadline);
        Files.writeString(a.dataFile("quorate.settings"), "host all all all reject\n");

        assertThat(String.join("\n", a.done(detachOperation().detach(LIMIT))))
                .contains("may accept clients that they rejected", "\n  host all all all reject\n")
                .contains("stopped the guards", "quorate_node_b, quorate_node_c")
                .contains("pg_drop_replication_slot('barman')");

        startManually();
        assertThat(sql("SELECT slot_name FROM pg_replication_slots")).isEqualTo("barman");
        servers.await(() -> clock.now().compareTo(deadline.plusMillis(500)) > 0, () -> "the deadline passes");
        assertThat(sql("INSERT INTO kept DEFAULT VALUES")).isEqualTo("INSERT 0 1");
        assertThat(new StandingFence(a.settings().data()).isMarked()).isFalse();
    }

    @Tag("slow")
    @Test
    void a_server_that_its_owner_started_too_early_goes_on_and_is_writable_after_a_restart() throws IOException {
        startManually();
        assertThat(a.failed(detachOperation().detach(LIMIT))).contains("a server is running");

        assertThat(String.join("\n", a.done(detachOperation().detachWithRunningServer(LIMIT))))
                .contains("read-only until it is restarted")
                .contains("pg_drop_replication_slot('quorate_node_b')");

        assertThat(sql("SELECT pg_is_in_recovery()")).isEqualTo("t");
        assertThat(guard.exists()).isFalse();
        runManually(
                "pg_ctl", "stop", "-w", "-m", "fast", "-D", a.settings().data().toString());
        startManually();
        assertThat(sql("INSERT INTO kept DEFAULT VALUES")).isEqualTo("INSERT 0 1");
    }

    @Test
    void agents_ignore_detached_data_whether_or_not_a_server_runs() throws IOException {
        long system = a.observe().systemIdentifier().orElseThrow();
        a.done(detachOperation().detach(LIMIT));
        startManually();

        try (LocalPostgresServer next = nextAgent()) {
            next.updateClusterState(ofSystem(system));
            assertThat(TestServers.observe(next).process()).isEqualTo(ServerProcess.FOREIGN);
            assertThat(next.remarks().problems())
                    .anyMatch(problem -> problem.text().contains("was detached from Quorate"));
            assertThat(next.kill(LIMIT)).isTrue();
        }
        LocalPostgresServer blind = nextAgent();
        blind.close();
        assertThat(blind.observe().process())
                .as("before the first observation has finished")
                .isEqualTo(ServerProcess.FOREIGN);
        assertThat(sql("INSERT INTO kept DEFAULT VALUES")).isEqualTo("INSERT 0 1");
        assertThat(a.failed(detachOperation().undo(LIMIT))).contains("a server is running");
        runManually(
                "pg_ctl", "stop", "-w", "-m", "fast", "-D", a.settings().data().toString());

        try (LocalPostgresServer next = nextAgent()) {
            assertThat(TestServers.observe(next).process()).isEqualTo(ServerProcess.FOREIGN);
            assertThat(a.failed(next.startFenced(LIMIT))).contains("detach-data --undo");
            assertThat(a.failed(next.restoreFence(LIMIT))).contains("detach-data --undo");
        }
    }

    @Tag("slow")
    @Test
    void a_detach_can_be_undone_if_the_server_was_not_started_since() throws IOException {
        String incarnation = a.incarnation().orElseThrow();
        a.done(detachOperation().detach(LIMIT));
        assertThat(a.incarnation()).isEmpty();

        a.done(detachOperation().undo(LIMIT));

        assertThat(a.incarnation()).contains(incarnation);
        try (LocalPostgresServer next = nextAgent()) {
            a.done(next.startFenced(LIMIT));
            assertThat(TestServers.observe(next).process()).isEqualTo(ServerProcess.IN_RECOVERY);
        }
    }

    /**
     * Such writes are on the timeline of the cluster's primary. The node would appear to be ahead of the others, or
     * would follow the primary with extra rows.
     */
    @Tag("slow")
    @Test
    void writes_made_outside_the_cluster_prevent_undoing_the_detach() throws IOException {
        a.done(detachOperation().detach(LIMIT));
        startManually();
        assertThat(sql("INSERT INTO kept DEFAULT VALUES")).isEqualTo("INSERT 0 1");
        runManually(
                "pg_ctl", "stop", "-w", "-m", "fast", "-D", a.settings().data().toString());
        assertThat(a.done(detachOperation().detach(LIMIT)))
                .as("once more")
                .anyMatch(text -> text.contains("nothing was changed"));

        assertThat(a.failed(detachOperation().undo(LIMIT)))
                .containsPattern(
                        "a server was started on .* after it was detached .last checkpoint then: [^;]* on timeline")
                .contains("move the directory away", "clusterctl restore --directory");

        assertThat(new StandingFence(a.settings().data()).isMarked()).isFalse();
        assertThat(a.incarnation()).isEmpty();
    }

    /** Without the fence, a writable server may have been started in the meantime. */
    @Tag("slow")
    @Test
    void detaching_data_that_had_lost_its_fence_cannot_be_undone() throws IOException {
        assertThat(a.incarnation()).isPresent();
        new StandingFence(a.settings().data()).removePermanently();

        assertThat(a.done(detachOperation().detach(LIMIT)))
                .anyMatch(text -> text.contains("removed the standing fence"));

        assertThat(a.failed(detachOperation().undo(LIMIT))).contains("could not determine what was written");
        try (LocalPostgresServer next = nextAgent()) {
            assertThat(TestServers.observe(next).process()).isEqualTo(ServerProcess.FOREIGN);
        }
    }

    /**
     * {@code pg_ctl restart} reuses the options of the last start, which an agent made. The server would then be
     * mistaken for one that the agent manages.
     */
    @Tag("slow")
    @Test
    void a_restart_of_detached_data_does_not_reuse_the_agents_start_options() throws IOException {
        long system = a.observe().systemIdentifier().orElseThrow();
        a.done(detachOperation().detach(LIMIT));
        var _ = a.runManually(
                "pg_ctl", "restart", "-w", "-D", a.settings().data().toString(), "-l", home() + "/by-hand.log");

        try (LocalPostgresServer next = nextAgent()) {
            next.updateClusterState(ofSystem(system));
            assertThat(TestServers.observe(next).process()).isEqualTo(ServerProcess.FOREIGN);
            assertThat(next.kill(LIMIT)).isTrue();
        }
        assertThat(new StandingFence(a.settings().data()).isMarked()).isFalse();
    }

    /**
     * The first Quorate version left the incarnation record in place, and so does an operator who removes the fence
     * manually.
     */
    @Tag("slow")
    @Test
    void undo_is_rejected_after_the_fence_was_removed_manually() throws IOException {
        new StandingFence(a.settings().data()).removePermanently();
        startManually();
        assertThat(sql("INSERT INTO kept DEFAULT VALUES")).isEqualTo("INSERT 0 1");
        runManually(
                "pg_ctl", "stop", "-w", "-m", "fast", "-D", a.settings().data().toString());

        assertThat(a.failed(detachOperation().undo(LIMIT))).contains("could not determine what was written");
    }

    /** The cluster's data directory has been moved elsewhere. */
    @Test
    void a_foreign_data_directory_at_the_same_path_is_unchanged_and_no_guard_is_left() throws IOException {
        try (LocalPostgresServer agent = nextAgent()) {
            agent.updateClusterState(ofSystem(a.observe().systemIdentifier().orElseThrow()));
            assertThat(TestServers.observe(agent).process()).isEqualTo(ServerProcess.DOWN);
        }
        Files.move(a.settings().data(), a.settings().data().resolveSibling("aside"));
        assertThat(a.failed(detachOperation().detach(LIMIT))).contains("no PG_VERSION");
        assertThat(guard.exists()).isFalse();
        runManually("initdb", "-D", a.settings().data().toString(), "-U", "postgres", "--auth=trust");
        String names = "synchronous_standby_names = 'his'\n";
        Files.writeString(a.dataFile("postgresql.auto.conf"), names);
        Files.writeString(a.settings().state().resolve("unfinished"), "clone from node-b\n");

        assertThat(a.done(detachOperation().detach(LIMIT)))
                .singleElement()
                .asString()
                .contains("has no Quorate fence; nothing was changed");

        assertThat(a.failed(detachOperation().undo(LIMIT))).contains("does not contain the cluster's database system");
        assertThat(a.dataFile("postgresql.auto.conf")).hasContent(names);
        startManually();
        assertThat(sql("SELECT pg_is_in_recovery()")).isEqualTo("f");
    }

    private DataDetach detachOperation() {
        return new DataDetach(a.settings(), a.account(), a.processes(), guard);
    }

    /**
     * Creates a server adapter with the shared components that a real agent would use. Adoption stays enabled, because
     * that setting remains in the configuration file of an adopted node.
     */
    private LocalPostgresServer nextAgent() {
        DataDirectoryOwnership own =
                DataDirectoryOwnership.in(a.settings().data(), a.settings().state(), true);
        DataDirectoryProcesses processes =
                new DataDirectoryProcesses(a.settings().data(), LastServer.in(lease, BootId.read()), own::isForeign);
        return new LocalPostgresServer(a.settings(), a.account(), processes, own);
    }

    /** Starts the server as a service that does not know about Quorate would. */
    private void startManually() throws IOException {
        Files.writeString(
                a.dataFile("postgresql.conf"),
                "port = " + a.settings().port() + "\nunix_socket_directories = '" + home() + "'\n");
        Files.writeString(a.dataFile("pg_hba.conf"), "local all all trust\n");
        runManually("pg_ctl", "start", "-w", "-D", a.settings().data().toString(), "-l", home() + "/by-hand.log");
    }

    private String sql(String statement) {
        return runManually(
                        "psql", "-XAt", "-h", home(), "-p", "" + a.settings().port(), "-U", "postgres", "-c", statement)
                .strip();
    }

    private String runManually(String tool, String... arguments) {
        ProgramRun run = a.runManually(tool, arguments);
        assertThat(run.isSuccess()).as(tool + ": " + run.summary()).isTrue();
        return run.output();
    }

    private String home() {
        return String.valueOf(a.settings().data().getParent());
    }

    private static ClusterState ofSystem(long identifier) {
        return ClusterState.EMPTY
                .change()
                .systemIdentifier(Optional.of(identifier))
                .build();
    }
}

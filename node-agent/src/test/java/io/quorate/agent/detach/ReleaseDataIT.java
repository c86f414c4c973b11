package io.quorate.agent.detach;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.fencing.Guard;
import io.quorate.agent.fencing.GuardProcesses;
import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LastServer;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.monitor.OwnData;
import io.quorate.consensus.model.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests detaching a primary's data directory from Quorate. After an ordinary start, the server is writable, stays
 * writable, and retains no WAL for the former standbys.
 */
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
        GuardProcesses.end(lease);
        servers.close();
    }

    @Test
    void a_server_that_is_started_afterwards_is_writable_also_when_the_leases_deadline_has_passed() throws IOException {
        Duration deadline = clock.now().plusSeconds(8);
        guard.arm(deadline);

        assertThat(String.join("\n", a.done(release().release(LIMIT))))
                .contains("ended the guards", "quorate_node_b, quorate_node_c")
                .contains("pg_drop_replication_slot('barman')");

        startByHand();
        assertThat(sql("SELECT slot_name FROM pg_replication_slots")).isEqualTo("barman");
        servers.await(() -> clock.now().compareTo(deadline.plusMillis(500)) > 0, () -> "the deadline passes");
        assertThat(sql("INSERT INTO kept DEFAULT VALUES")).isEqualTo("INSERT 0 1");
        assertThat(new StandingFence(a.settings().data()).isMarked()).isFalse();
    }

    @Test
    void a_server_that_its_owner_started_too_early_goes_on_and_is_writable_after_a_restart() throws IOException {
        startByHand();
        assertThat(a.failed(release().release(LIMIT))).contains("a server runs");

        assertThat(String.join("\n", a.done(release().releaseUnderServer(LIMIT))))
                .contains("read-only until it is started again")
                .contains("pg_drop_replication_slot('quorate_node_b')");

        assertThat(sql("SELECT pg_is_in_recovery()")).isEqualTo("t");
        assertThat(guard.isThere()).isFalse();
        byHand("pg_ctl", "stop", "-w", "-m", "fast", "-D", a.settings().data().toString());
        startByHand();
        assertThat(sql("INSERT INTO kept DEFAULT VALUES")).isEqualTo("INSERT 0 1");
    }

    @Test
    void agents_leave_the_data_alone_with_a_server_or_without() throws IOException {
        long system = a.look().systemIdentifier().orElseThrow();
        a.done(release().release(LIMIT));
        startByHand();

        try (LocalPostgresServer next = nextAgent()) {
            next.belongTo(ofSystem(system));
            assertThat(TestServers.look(next).process()).isEqualTo(ServerProcess.FOREIGN);
            assertThat(next.remarks().problems())
                    .anyMatch(problem -> problem.text().contains("was given back"));
            assertThat(next.endAtOnce(LIMIT)).isTrue();
        }
        LocalPostgresServer blind = nextAgent();
        blind.close();
        assertThat(blind.observe().process()).as("before the first observation has finished").isEqualTo(ServerProcess.FOREIGN);
        assertThat(sql("INSERT INTO kept DEFAULT VALUES")).isEqualTo("INSERT 0 1");
        assertThat(a.failed(release().undo(LIMIT))).contains("a server runs");
        byHand("pg_ctl", "stop", "-w", "-m", "fast", "-D", a.settings().data().toString());

        try (LocalPostgresServer next = nextAgent()) {
            assertThat(TestServers.look(next).process()).isEqualTo(ServerProcess.FOREIGN);
            assertThat(a.failed(next.startFenced(LIMIT))).contains("detach-data --undo");
            assertThat(a.failed(next.restoreFence(LIMIT))).contains("detach-data --undo");
        }
    }

    @Test
    void data_that_nobody_has_started_since_come_back_to_the_cluster_as_they_were() throws IOException {
        String life = a.incarnation().orElseThrow();
        a.done(release().release(LIMIT));
        assertThat(a.incarnation()).isEmpty();

        a.done(release().undo(LIMIT));

        assertThat(a.incarnation()).contains(life);
        try (LocalPostgresServer next = nextAgent()) {
            a.done(next.startFenced(LIMIT));
            assertThat(TestServers.look(next).process()).isEqualTo(ServerProcess.IN_RECOVERY);
        }
    }

    /**
     * Such writes are on the timeline of the cluster's primary. The node would appear to be ahead of the others, or
     * would follow the primary with extra rows.
     */
    @Test
    void writes_that_were_made_without_the_cluster_do_not_come_into_it() throws IOException {
        a.done(release().release(LIMIT));
        startByHand();
        assertThat(sql("INSERT INTO kept DEFAULT VALUES")).isEqualTo("INSERT 0 1");
        byHand("pg_ctl", "stop", "-w", "-m", "fast", "-D", a.settings().data().toString());
        assertThat(a.done(release().release(LIMIT))).as("once more").anyMatch(text -> text.contains("nothing was"));

        assertThat(a.failed(release().undo(LIMIT)))
                .containsPattern("was started since it was given back .last checkpoint then: [^;]* on timeline")
                .contains("move the directory aside", "postgres.adopt");

        assertThat(new StandingFence(a.settings().data()).isMarked()).isFalse();
        assertThat(a.incarnation()).isEmpty();
    }

    /** Without the fence, a writable server may have been started in the meantime. */
    @Test
    void data_that_had_lost_their_fence_are_given_back_for_good() throws IOException {
        assertThat(a.incarnation()).isPresent();
        new StandingFence(a.settings().data()).removeForGood();

        assertThat(a.done(release().release(LIMIT))).anyMatch(text -> text.contains("took the standing fence off"));

        assertThat(a.failed(release().undo(LIMIT))).contains("nobody knows what was written");
        try (LocalPostgresServer next = nextAgent()) {
            assertThat(TestServers.look(next).process()).isEqualTo(ServerProcess.FOREIGN);
        }
    }

    /**
     * {@code pg_ctl restart} reuses the options of the last start, which an agent made. The server would then be
     * mistaken for one that the agent manages.
     */
    @Test
    void a_restart_of_released_data_does_not_go_by_the_agents_last_start() throws IOException {
        long system = a.look().systemIdentifier().orElseThrow();
        a.done(release().release(LIMIT));
        ProgramRun unused = a.byHand(
                "pg_ctl", "restart", "-w", "-D", a.settings().data().toString(), "-l", home() + "/by-hand.log");

        try (LocalPostgresServer next = nextAgent()) {
            next.belongTo(ofSystem(system));
            assertThat(TestServers.look(next).process()).isEqualTo(ServerProcess.FOREIGN);
            assertThat(next.endAtOnce(LIMIT)).isTrue();
        }
        assertThat(new StandingFence(a.settings().data()).isMarked()).isFalse();
    }

    /**
     * The first Quorate version left the incarnation record in place, and so does an operator who removes the fence
     * manually.
     */
    @Test
    void writes_behind_the_clusters_back_are_not_taken_back_where_only_the_fence_was_removed() throws IOException {
        new StandingFence(a.settings().data()).removeForGood();
        startByHand();
        assertThat(sql("INSERT INTO kept DEFAULT VALUES")).isEqualTo("INSERT 0 1");
        byHand("pg_ctl", "stop", "-w", "-m", "fast", "-D", a.settings().data().toString());

        assertThat(a.failed(release().undo(LIMIT))).contains("nobody knows what was written");
    }

    /** The cluster's data directory has been moved elsewhere. */
    @Test
    void somebody_elses_data_in_their_place_stay_as_they_are_and_no_guard_is_left() throws IOException {
        try (LocalPostgresServer agent = nextAgent()) {
            agent.belongTo(ofSystem(a.look().systemIdentifier().orElseThrow()));
            assertThat(TestServers.look(agent).process()).isEqualTo(ServerProcess.DOWN);
        }
        Files.move(a.settings().data(), a.settings().data().resolveSibling("aside"));
        assertThat(a.failed(release().release(LIMIT))).contains("no PG_VERSION");
        assertThat(guard.isThere()).isFalse();
        byHand("initdb", "-D", a.settings().data().toString(), "-U", "postgres", "--auth=trust");
        String names = "synchronous_standby_names = 'his'\n";
        Files.writeString(a.dataFile("postgresql.auto.conf"), names);
        Files.writeString(a.settings().state().resolve("unfinished"), "clone from node-b\n");

        assertThat(a.done(release().release(LIMIT))).singleElement().asString().contains("nothing was changed there");

        assertThat(a.failed(release().undo(LIMIT))).contains("does not hold the cluster's database system");
        assertThat(a.dataFile("postgresql.auto.conf")).hasContent(names);
        startByHand();
        assertThat(sql("SELECT pg_is_in_recovery()")).isEqualTo("f");
    }

    private ReleaseData release() {
        return new ReleaseData(a.settings(), a.account(), a.processes(), guard);
    }

    /**
     * Creates a server adapter with the shared components that a real agent would use. Adoption stays enabled, because
     * that setting remains in the configuration file of an adopted node.
     */
    private LocalPostgresServer nextAgent() {
        OwnData own = OwnData.in(a.settings().data(), a.settings().state(), true);
        DataDirectoryProcesses processes =
                new DataDirectoryProcesses(a.settings().data(), LastServer.in(lease, BootId.read()), own::areOthers);
        return new LocalPostgresServer(a.settings(), a.account(), processes, own);
    }

    /** Starts the server as a service that does not know about Quorate would. */
    private void startByHand() throws IOException {
        Files.writeString(
                a.dataFile("postgresql.conf"),
                "port = " + a.settings().port() + "\nunix_socket_directories = '" + home() + "'\n");
        Files.writeString(a.dataFile("pg_hba.conf"), "local all all trust\n");
        byHand("pg_ctl", "start", "-w", "-D", a.settings().data().toString(), "-l", home() + "/by-hand.log");
    }

    private String sql(String statement) {
        return byHand("psql", "-XAt", "-h", home(), "-p", "" + a.settings().port(), "-U", "postgres", "-c", statement)
                .strip();
    }

    private String byHand(String tool, String... arguments) {
        ProgramRun run = a.byHand(tool, arguments);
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

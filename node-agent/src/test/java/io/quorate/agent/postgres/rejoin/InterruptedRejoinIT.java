package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.RejoinSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.local.StallingRelay;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests rewinds, clones and initdb runs whose agent or program is killed midway. All tests share one pair of servers,
 * which is recreated after a failed test. Each test leaves a primary and a standby, in either order.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("rejoin")
class InterruptedRejoinIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    /** A byte count that is less than a fresh data directory, and more than is transferred before the copy begins. */
    private static final long HALF_A_CLONE = 5 << 20;

    /** A byte count that is less than one WAL segment, and more than the file list. */
    private static final long HALF_A_REWIND = 2 << 20;

    private Optional<TestServers> made = Optional.empty();
    private boolean isPairHealthy;
    private int first;
    private long timeline;

    @BeforeEach
    void make_a_pair() throws IOException {
        if (!isPairHealthy) {
            remove();
            TestServers servers = TestServers.create(2);
            made = Optional.of(servers);
            first = 0;
            timeline = 2;
            servers.makePrimary(primary());
            primary().execute("CREATE TABLE kept (id int)");
            servers.makeStandby(standby(), primary());
        }
        isPairHealthy = false;
    }

    @AfterAll
    void remove() throws IOException {
        if (made.isPresent()) {
            made.get().close();
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(
            value = Boundary.class,
            names = {"MARKER_SET", "PROGRAM_ENDED", "FENCE_RESTORED", "CONSISTENT", "INCARNATION_WRITTEN"})
    void a_rewind_whose_agent_is_lost_is_never_started_and_can_be_replaced_by_a_clone(Boundary boundary)
            throws InterruptedException {
        TestServer left = diverge();
        String incarnation = left.incarnation().orElseThrow();

        crashAgentAt(left, boundary, server -> server.rewindTo(primary().asUpstream(), LIMIT));

        assertUnfinished(left, "rewind to");
        assertThat(left.failed(left.server().rewindTo(primary().asUpstream(), LIMIT)))
                .contains("will be cloned");
        left.done(left.server().cloneFrom(primary().asUpstream(), LIMIT));
        assertFollows(left, incarnation);
    }

    @ParameterizedTest
    @EnumSource(
            value = Boundary.class,
            names = {"MARKER_SET", "PROGRAM_ENDED", "CONSISTENT"})
    void a_rewind_whose_agent_is_lost_can_be_resumed_by_the_next_agent(Boundary boundary) throws InterruptedException {
        TestServer left = diverge();
        String incarnation = left.incarnation().orElseThrow();

        crashAgentAt(left, boundary, server -> server.rewindTo(primary().asUpstream(), LIMIT));

        RejoinSteps steps = left.server().rejoinSteps().orElseThrow();
        assertThat(steps.canResumeRewind()).isTrue();
        left.done(steps.resumeRewind(primary().asUpstream(), LIMIT));
        assertThat(steps.canResumeRewind()).isFalse();
        assertFollows(left, incarnation);
    }

    @Tag("slow")
    @Test
    void a_rewind_whose_agent_is_lost_before_it_changes_anything_is_made_again() throws InterruptedException {
        TestServer left = diverge();
        String incarnation = left.incarnation().orElseThrow();

        crashAgentAt(
                left,
                Boundary.BEFORE_MARKER,
                server -> server.rewindTo(primary().asUpstream(), LIMIT));

        assertThat(left.observe().dataDirectory()).isEqualTo(DataDirectory.PRESENT);
        assertThat(left.incarnation()).contains(incarnation);
        left.done(left.server().rewindTo(primary().asUpstream(), LIMIT));
        assertFollows(left, incarnation);
    }

    @ParameterizedTest
    @EnumSource(
            value = Boundary.class,
            names = {"MARKER_SET", "MOVED_ASIDE", "MOVED_INTO_PLACE", "INCARNATION_WRITTEN"})
    void clone_interrupted_during_the_directory_swap_is_never_started_and_can_be_repeated(Boundary boundary)
            throws InterruptedException {
        TestServer left = standby();
        String incarnation = left.incarnation().orElseThrow();

        crashAgentAt(left, boundary, server -> server.cloneFrom(primary().asUpstream(), LIMIT));

        assertUnfinished(left, "clone from");
        left.done(left.server().cloneFrom(primary().asUpstream(), LIMIT));
        assertFollows(left, incarnation);
    }

    @Tag("slow")
    @Test
    void clone_interrupted_before_the_directory_swap_leaves_only_the_old_standby() throws InterruptedException {
        TestServer left = standby();
        String incarnation = left.incarnation().orElseThrow();

        crashAgentAt(
                left,
                Boundary.BEFORE_MARKER,
                server -> server.cloneFrom(primary().asUpstream(), LIMIT));

        assertKeepsItsData(left, incarnation);
        left.done(left.server().cloneFrom(primary().asUpstream(), LIMIT));
        assertFollows(left, incarnation);
    }

    @Test
    void a_pg_rewind_that_is_killed_leaves_a_directory_that_is_never_started() throws Exception {
        TestServer left = diverge();
        String incarnation = left.incarnation().orElseThrow();

        killProgram(left, HALF_A_REWIND, (server, upstream) -> server.rewindTo(upstream, LIMIT));

        assertUnfinished(left, "rewind to");
        assertThat(left.observe().isFenceRaised()).isTrue();
        left.done(left.server().cloneFrom(primary().asUpstream(), LIMIT));
        assertFollows(left, incarnation);
    }

    @Tag("slow")
    @Test
    void killed_pg_basebackup_leaves_the_previous_data_and_can_be_repeated() throws Exception {
        TestServer left = standby();
        String incarnation = left.incarnation().orElseThrow();

        killProgram(left, HALF_A_CLONE, (server, upstream) -> server.cloneFrom(upstream, LIMIT));

        assertKeepsItsData(left, incarnation);
        left.done(left.server().cloneFrom(primary().asUpstream(), LIMIT));
        assertFollows(left, incarnation);
    }

    @Tag("slow")
    @Test
    void pg_rewind_that_outlives_its_agent_is_killed_before_the_directory_is_touched() throws Exception {
        TestServer left = diverge();
        String incarnation = left.incarnation().orElseThrow();

        long program = outlive(left, HALF_A_REWIND, (server, upstream) -> server.rewindTo(upstream, LIMIT));
        assertUnfinished(left, "rewind to");

        assertThat(left.programs()).isEmpty();
        assertThat(isAlive(left.processes(), program)).isFalse();
        left.done(left.server().cloneFrom(primary().asUpstream(), LIMIT));
        assertFollows(left, incarnation);
    }

    @Tag("slow")
    @Test
    void pg_basebackup_that_outlives_its_agent_is_killed_before_the_previous_data_is_started() throws Exception {
        TestServer left = standby();
        String incarnation = left.incarnation().orElseThrow();

        long program = outlive(left, HALF_A_CLONE, (server, upstream) -> server.cloneFrom(upstream, LIMIT));
        assertKeepsItsData(left, incarnation);
        left.done(left.server().cloneFrom(primary().asUpstream(), LIMIT));

        assertThat(left.programs()).isEmpty();
        assertThat(isAlive(left.processes(), program)).isFalse();
        assertFollows(left, incarnation);
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(
            value = Boundary.class,
            names = {"MARKER_SET", "PROGRAM_ENDED", "FENCE_RESTORED", "INCARNATION_WRITTEN"})
    void an_initdb_whose_agent_is_lost_is_made_again(Boundary boundary) throws Exception {
        try (TestServers servers = TestServers.create(1)) {
            TestServer node = servers.node(0);

            crashAgentAt(node, boundary, server -> server.initialise(LIMIT));

            assertUnfinished(node, "initdb");
            // This file was left by an abandoned cluster.
            Files.writeString(node.settings().state().resolve("system_identifier"), "7000000000000000001\n");
            node.restartAgent();
            node.done(node.server().initialise(LIMIT));
            awaitSeen(node, DataDirectory.PRESENT);
            assertThat(node.incarnation()).isPresent();
            node.done(node.server().startFenced(LIMIT));
        }
        isPairHealthy = true;
    }

    static void crashAgentAt(
            TestServer node, Boundary boundary, Function<LocalPostgresServer, ActionResult<?>> operation)
            throws InterruptedException {
        CrashingAgent lost = CrashingAgent.at(boundary);
        LocalPostgresServer itsServer = node.restartAgent(lost);
        lost.run(() -> operation.apply(itsServer));
        lost.awaitCrash();
        node.restartAgent();
    }

    private void killProgram(TestServer node, long bytes, Rejoining operation) throws Exception {
        try (StallingRelay relay = new StallingRelay(primary().settings().port(), bytes)) {
            LocalPostgresServer server = node.server();
            CompletableFuture<ActionResult<Void>> result =
                    CompletableFuture.supplyAsync(() -> operation.of(server, through(relay)));
            servers().await(relay::hasStalled, () -> "the relay has stalled: " + node.programs());
            node.programs().forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
            assertThat(node.failed(result.get())).contains("code 137");
        }
    }

    /** Replaces the agent while its program is running, and returns the program's process ID. */
    private long outlive(TestServer node, long bytes, Rejoining operation) throws Exception {
        CrashingAgent lost = CrashingAgent.at(Boundary.PROGRAM_ENDED);
        LocalPostgresServer itsServer = node.restartAgent(lost);
        try (StallingRelay relay = new StallingRelay(primary().settings().port(), bytes)) {
            lost.run(() -> operation.of(itsServer, through(relay)));
            servers().await(relay::hasStalled, () -> "the relay has stalled: " + node.programs());
            List<Long> programs = node.programs();
            assertThat(programs).isNotEmpty();
            LocalPostgresServer next = node.restartAgent();
            next.startFenced(LIMIT);
            return programs.get(0);
        }
    }

    private Upstream through(StallingRelay relay) {
        return new Upstream(
                primary().settings().node(),
                "127.0.0.1",
                relay.port(),
                primary().epoch());
    }

    /** Waits for the expected state, because an observation that does not finish in time repeats the previous one. */
    private static void awaitSeen(TestServer node, DataDirectory expected) {
        Awaitility.await()
                .atMost(LIMIT)
                .untilAsserted(() -> assertThat(node.observe().dataDirectory()).isEqualTo(expected));
    }

    private static void assertUnfinished(TestServer node, String operation) {
        awaitSeen(node, DataDirectory.UNFINISHED);
        assertThat(node.incarnation()).isEmpty();
        assertThat(node.failed(node.server().startFenced(LIMIT)))
                .contains("UNFINISHED")
                .contains(operation);
    }

    /** Asserts that the node continues with its previous data, and that the remains of the clone are removed. */
    private void assertKeepsItsData(TestServer node, String incarnation) {
        awaitSeen(node, DataDirectory.PRESENT);
        assertThat(node.incarnation()).contains(incarnation);
        servers().startStandby(node, primary());
        assertThat(node.settings().data().resolveSibling("data.cloning")).doesNotExist();
    }

    private void assertFollows(TestServer node, String previousIncarnation) {
        awaitSeen(node, DataDirectory.PRESENT);
        assertThat(node.incarnation().orElseThrow()).isNotEqualTo(previousIncarnation);
        servers().startStandby(node, primary());
        primary().execute("INSERT INTO kept VALUES (" + timeline + ")");
        String rows = "SELECT id::text FROM kept ORDER BY 1";
        servers().await(() -> node.query(rows).equals(primary().query(rows)), () -> "the standby has all rows");
        isPairHealthy = true;
    }

    /** Lets the primary write alone and crash, and promotes the standby. Returns the former primary. */
    private TestServer diverge() {
        TestServer left = primary();
        TestServer successor = standby();
        successor.done(successor.server().stopReceiver(successor.epoch(), LIMIT));
        left.execute("INSERT INTO kept VALUES (-1)");
        assertThat(left.server().kill(LIMIT)).isTrue();
        timeline++;
        servers().promote(successor, timeline);
        successor.execute("INSERT INTO kept VALUES (-2)");
        first = 1 - first;
        return left;
    }

    private TestServers servers() {
        return made.orElseThrow();
    }

    private TestServer primary() {
        return servers().node(first);
    }

    private TestServer standby() {
        return servers().node(1 - first);
    }

    private static boolean isAlive(ServerProcesses processes, long pid) {
        return processes.isAlive(pid);
    }

    /** Runs a rewind or a clone. */
    @FunctionalInterface
    private interface Rejoining {
        ActionResult<Void> of(LocalPostgresServer server, Upstream upstream);
    }
}

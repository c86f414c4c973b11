package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.fencing.StartLock;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.feature.detach.CopiedData;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.StartingServers;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the restart of a primary without recovery. The lease check runs while the fence directories are missing, so the
 * tests use it to interfere at that step.
 */
@Tag("fencing")
@Tag("versions")
class StartLockIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String ROWS = "SELECT count(*)::text FROM cache";

    private TestServers servers;
    private TestServer a;
    private StandingFence fence;
    private WalPosition served;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(1);
        a = servers.node(0);
        servers.makePrimary(a);
        fence = new StandingFence(a.settings().data());
        a.execute("CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 1000) AS id");
        served = a.observe().position().orElseThrow();
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_restart_keeps_the_timeline_and_unlogged_rows_while_every_start_by_hand_fails() throws IOException {
        a.execute("ALTER SYSTEM SET work_mem = '11MB'");
        Path auto = a.dataFile("postgresql.auto.conf");
        Files.setPosixFilePermissions(auto, PosixFilePermissions.fromString("rw-r-----"));
        String before = Files.readString(auto);

        a.done(steps().stopForRestart(LIMIT));
        assertThat(fence.isRaised()).isTrue();
        assertStartsByHandFail(a.settings().data());
        a.done(steps().startAsPrimary(
                        served,
                        meanwhile(() -> assertStartsByHandFail(a.settings().data())),
                        LIMIT));

        ServerObservation seen = a.observe();
        assertThat(seen.process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(seen.position().map(WalPosition::timeline)).contains(served.timeline());
        assertThat(seen.isFenceRaised()).isTrue();
        assertThat(seen.admitsClients()).isFalse();
        assertThat(seen.replication().configured()).contains(SyncSet.BLOCKED);
        assertThat(a.server().context().live().isWaitingOn()).isFalse();
        assertThat(a.query(ROWS)).containsExactly("1000");
        assertThat(auto).hasContent(before);
        assertThat(Files.getPosixFilePermissions(auto)).isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
        assertThat(Path.of("/proc/" + seen.postmaster().orElseThrow() + "/fd/9", StartLock.KEY))
                .as("the descriptor that archive_command inherits")
                .doesNotExist();
        a.done(a.server().applySync(new Epoch(2), SyncSet.ASYNCHRONOUS, LIMIT));
        a.execute("ALTER SYSTEM RESET work_mem");
    }

    @Test
    void a_lost_lease_a_kill_or_a_restored_fence_during_the_start_leaves_the_server_down_and_fenced() {
        a.done(steps().stopForRestart(LIMIT));

        assertStartFails(served, () -> false, "the lease is no longer safe");
        assertStartFails(
                served, meanwhile(() -> assertThat(a.server().kill(LIMIT)).isTrue()), "start");
        assertStartFails(new WalPosition(served.timeline(), Lsn.parse("1/0")), () -> true, "had reached");
        assertThat(a.runManually("pg_controldata", data()).output()).containsPattern("state: +shut down\n");

        assertStartFails(served, meanwhile(() -> a.server().context().fence().restore()), "entered recovery");
        assertStartFails(served, () -> true, "did not shut down cleanly");
    }

    @Test
    void the_next_agent_removes_the_lock_of_an_agent_that_died() throws Exception {
        fence.lockStarts();
        assertThatThrownBy(() -> a.execute("ALTER SYSTEM RESET ALL")).hasMessageContaining("Permission denied");
        a.done(a.restartAgent().reload(LIMIT));
        a.execute("ALTER SYSTEM RESET ALL");

        a.done(steps().stopForRestart(LIMIT));
        fence.removeBehindStartLock();
        assertThat(fence.isMarked()).isTrue();
        assertThat(a.restartAgent().observe().process()).isEqualTo(ServerProcess.DOWN);
        a.done(a.server().startFenced(LIMIT));

        assertThat(a.observe().process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertUnlocked();
    }

    @Test
    @Tag("slow")
    void a_copy_from_the_middle_of_a_restart_starts_only_after_it_is_detached() throws IOException {
        Path copy = a.settings().data().resolveSibling("copy");
        a.done(steps().stopForRestart(LIMIT));
        a.done(steps().startAsPrimary(
                        served, meanwhile(() -> shell("cp -a \"$0\" \"$1\"", data(), copy.toString())), LIMIT));
        // With the recorded options, pg_ctl restart would start the original.
        Files.writeString(copy.resolve("postmaster.opts"), binary("postgres") + "\n");
        assertStartsByHandFail(copy);

        a.done(new CopiedData(Optional.of(a.settings().data()), copy).detach());

        String single = "echo 'SELECT count(*) FROM cache' | \"$0\" --single -D \"$1\" postgres";
        assertThat(shell(single, binary("postgres"), copy.toString()).output()).contains("count = \"1000\"");
        assertThat(copy.resolve("postgresql.auto.conf.tmp")).doesNotExist();
    }

    @Test
    @Tag("slow")
    void lower_values_apply_at_once_and_a_parameter_that_prevents_the_start_is_rolled_back() {
        restartWith(1, Map.of("max_connections", "40"));
        assertThat(a.query("SHOW max_connections")).containsExactly("40");

        restartWith(2, Map.of("max_connections", "41", "shared_buffers", "8000GB", "huge_pages", "on"));

        assertThat(a.log()).contains("could not map anonymous shared memory");
        assertThat(a.query("SHOW max_connections")).containsExactly("40");
        assertThat(a.query(ROWS)).containsExactly("1000");
        assertThat(a.observe().position().map(WalPosition::timeline)).contains(served.timeline());
    }

    /** A server that is stuck before it takes a data directory may have read the configuration without the lock. */
    @Test
    @Tag("slow")
    void the_fence_stays_while_another_server_is_starting() throws Exception {
        a.done(a.server().stopFast(LIMIT));
        String pipe = a.settings().state().resolve("pipe.conf").toString();
        assertThat(shell("mkfifo \"$0\"", pipe).isSuccess()).isTrue();
        List<String> command = new ArrayList<>(a.account().commandPrefix());
        command.addAll(List.of(binary("postgres"), "-D", data(), "-c", "config_file=" + pipe));
        Process stuck = new Programs()
                .startDetached(
                        command, Map.of(), servers.root().resolve("stuck.log").toFile());
        try {
            servers.await(() -> StartingServers.isStarting(stuck.pid()), () -> "the other server is starting");

            assertStartFails(served, () -> true, String.valueOf(stuck.pid()));
        } finally {
            stuck.destroyForcibly();
        }
    }

    private void restartWith(long version, Map<String, String> parameters) {
        a.nodeSettings()
                .recorded(new SettingsVersion(
                        version, new PostgresSettings(parameters, List.of(), List.of()), "a test", 1));
        a.done(steps().stopForRestart(LIMIT));
        a.done(steps().startAsPrimary(served, () -> true, LIMIT));
    }

    private void assertStartFails(WalPosition position, BooleanSupplier isLeaseSafe, String reason) {
        assertThat(a.failed(steps().startAsPrimary(position, isLeaseSafe, LIMIT)))
                .contains(reason);
        assertThat(a.processes().all()).isEmpty();
        assertUnlocked();
    }

    private void assertUnlocked() {
        assertThat(fence.isRaised()).isTrue();
        assertThat(a.dataFile("postgresql.auto.conf")).content().doesNotContain(StartLock.KEY);
        assertThat(a.dataFile("postgresql.auto.conf.tmp")).doesNotExist();
    }

    /** The last start is that of a script which holds a lock on descriptor 9, as flock(1) suggests. */
    private void assertStartsByHandFail(Path directory) {
        String data = directory.toString();
        assertThat(List.of(
                        a.runManually("pg_ctl", "start", "-w", "-D", data),
                        a.runManually("pg_ctl", "restart", "-w", "-D", data),
                        a.runManually("postgres", "-D", data),
                        a.runManually("postgres", "--single", "-D", data, "postgres"),
                        shell("exec \"$0\" -D \"$1\" 9<\"$1\"", binary("postgres"), data)))
                .allSatisfy(start -> {
                    assertThat(start.isSuccess()).as(start.summary()).isFalse();
                    assertThat(start.output()).contains(StartLock.KEY);
                });
    }

    @FunctionalInterface
    private interface Interference {
        void run() throws IOException;
    }

    /** Returns a successful lease check that runs the given action while the fence directories are missing. */
    private BooleanSupplier meanwhile(Interference action) {
        return () -> {
            assertThat(fence.hasNoSignalFiles()).isTrue();
            try {
                action.run();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            return true;
        };
    }

    private ProgramRun shell(String script, String... arguments) {
        List<String> command = new ArrayList<>(a.account().commandPrefix());
        command.addAll(List.of("/bin/sh", "-c", script));
        command.addAll(List.of(arguments));
        try {
            return new Programs().run(command, Map.of(), LIMIT);
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(script, e);
        }
    }

    private RestartSteps steps() {
        return a.server().restartSteps().orElseThrow();
    }

    private String data() {
        return a.settings().data().toString();
    }

    private String binary(String name) {
        return a.settings().binaries().resolve(name).toString();
    }
}

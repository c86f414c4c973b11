package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.core.fencing.GuardProcesses;
import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.StandInServer;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests an agent that stalls past its deadline during a promotion. The guard was armed beforehand and acts on its own.
 */
@Timeout(300)
@Tag("failover")
class PausedPromotionIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final Path SCRIPT = Path.of("src/main/guard/guard.sh");
    private static final Timeline NEXT = new Timeline(2);

    private final ProcUptimeClock clock = new ProcUptimeClock();
    private TestServers servers;
    private TestServer a;
    private Path lease;
    private Guard guard;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(1);
        a = servers.node(0);
        lease = Files.createDirectory(servers.root().resolve("lease"));
        guard = new Guard(SCRIPT, a.settings().data(), lease, clock, BootId.read());
        servers.initialise(a);
        a.done(a.server().startFenced(LIMIT));
        guard.markNoLease();
        assertThat(guard.ensureRunning()).isTrue();
    }

    @AfterEach
    void remove() throws IOException {
        GuardProcesses.killAll(lease);
        servers.close();
    }

    @Test
    void an_agent_paused_between_the_lease_check_and_the_promotion_finds_the_server_killed() {
        guard.arm(clock.now().plusMillis(500));

        String reason =
                a.failed(a.server().promote(NEXT, new Epoch(2), SyncSet.BLOCKED, safeAndThenPaused(() -> {}), LIMIT));

        assertThat(reason).isNotBlank();
        requireFenced();
    }

    @Test
    void the_server_is_killed_even_if_one_of_the_two_guards_was_killed() throws IOException {
        guard.arm(clock.now().plusSeconds(1));
        long killed = Long.parseLong(Files.readString(lease.resolve("guard.1.pid"))
                .lines()
                .findFirst()
                .orElseThrow());

        a.failed(a.server()
                .promote(
                        NEXT,
                        new Epoch(2),
                        SyncSet.BLOCKED,
                        safeAndThenPaused(() -> StandInServer.signal("-KILL", killed)),
                        LIMIT));

        requireFenced();
    }

    @Test
    void if_the_agent_pauses_after_the_promotion_call_the_server_is_killed_and_fenced() throws IOException {
        a.lowerFence();
        guard.arm(clock.now().plusSeconds(2));
        a.query("SELECT pg_promote(false)::text");
        servers.await(
                () -> Files.notExists(a.dataFile("standby.signal")) || hasEnded(),
                () -> "the promotion passes the fence");

        servers.await(this::hasEnded, () -> "the server exits");

        requireFenced();
    }

    /** Returns a lease check that reports the lease as safe, but only returns after the deadline has passed. */
    private BooleanSupplier safeAndThenPaused(Runnable meanwhile) {
        return () -> {
            assertThat(a.dataFile("standby.signal")).as("lowered").isRegularFile();
            meanwhile.run();
            servers.await(this::hasEnded, () -> "the guard kills the server and restores the fence");
            return true;
        };
    }

    private boolean hasEnded() {
        return a.processes().all().isEmpty() && new StandingFence(a.settings().data()).isRaised();
    }

    private void requireFenced() {
        assertThat(a.processes().all()).isEmpty();
        assertThat(new StandingFence(a.settings().data()).isRaised()).isTrue();
        guard.markNoLease();
        a.done(a.server().startFenced(LIMIT));
        ServerObservation seen = a.observe();
        assertThat(seen.process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(seen.isFenceRaised()).isTrue();
    }
}

package io.quorate.agent.core.loop;

import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.fencing.DeadlineFence;
import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.core.fencing.GuardProcesses;
import io.quorate.agent.core.fencing.GuardStopTime;
import io.quorate.agent.core.fencing.LeaseClock;
import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.fencing.ProcessGuard;
import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.consensus.command.ClusterCommand.FoundCluster;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.LeaseArithmetic;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A PostgreSQL server with its two guards, and an in-process agent that can be frozen, which blocks every call to its
 * ports.
 */
final class RealNode implements AutoCloseable {
    private static final Path SCRIPT = Path.of("src/main/guard/guard.sh");
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);

    private final TestServer server;
    private final Freeze freeze = new Freeze();
    private final PortBoundaries boundaries = new PortBoundaries(freeze);
    private final Path lease;
    private final Guard guard;
    private final List<String> exits = new CopyOnWriteArrayList<>();
    private final AgentLoop loop;
    private final DeadlineFence fence;

    RealNode(TestServer server, ClusterLog log, Proposals proposals, FoundCluster bootstrap, StatusSink statuses) {
        this.server = server;
        this.lease = server.settings().state().resolveSibling("lease");
        ProcUptimeClock time = new ProcUptimeClock();
        this.guard = new Guard(SCRIPT, server.settings().data(), lease, time, BootId.read());
        LeaseClock clock = new LeaseClock(time);
        PostgresServer port = boundaries.around(PostgresServer.class, server.server());
        // The deadline thread is frozen together with the others.
        fence = DeadlineFence.start(clock, new ProcUptimeClock(), () -> port.kill(KILL_TIMEOUT));
        GuardStopTime stopTime =
                new GuardStopTime(LeaseArithmetic.GUARD_STOP_TIME, List.of(Duration.ofMillis(100)), Optional.empty());
        loop = new AgentLoop(new NodeParts(
                id(),
                false,
                id().name(),
                "test",
                bootstrap,
                log,
                boundaries.around(Proposals.class, proposals),
                port,
                server.processes(),
                clock,
                boundaries.around(LeaseGuard.class, new ProcessGuard(guard, time)),
                new LeaseMargin(() -> stopTime),
                CrashPolicy.DEFAULT,
                Optional::empty,
                boundaries.around(StatusSink.class, statuses),
                Journal.NONE,
                System::nanoTime,
                System::nanoTime,
                LoopThreads.REAL,
                exits::add));
    }

    void start() {
        loop.start();
    }

    NodeId id() {
        return server.settings().node();
    }

    TestServer server() {
        return server;
    }

    Freeze freeze() {
        return freeze;
    }

    PortBoundaries boundaries() {
        return boundaries;
    }

    /** Returns the deadline of the guards, or empty if they have none. */
    Optional<Duration> armedUntil() {
        return guard.isArmedUntil();
    }

    /** Returns true if the node is fenced, as seen from outside the agent. */
    boolean isFenced() {
        boolean isReadOnly =
                server.processes().all().isEmpty() || server.server().observe().process() == ServerProcess.IN_RECOVERY;
        return isReadOnly && new StandingFence(server.settings().data()).isRaised();
    }

    boolean isStreaming() {
        return server.server().observe().receiver().isStreaming();
    }

    boolean serves() {
        ServerObservation seen = server.server().observe();
        return seen.process() == ServerProcess.PRIMARY && seen.admitsClients();
    }

    /** Kills every process of the PostgreSQL server. */
    void kill() {
        server.processes().killAll(KILL_TIMEOUT);
    }

    @Override
    public void close() {
        freeze.end();
        loop.close();
        fence.close();
        kill();
        GuardProcesses.killAll(lease);
    }

    @Override
    public String toString() {
        return id() + (freeze.isOn() ? ", frozen" : "") + ", guards until " + armedUntil() + ", "
                + server.server().observe() + (exits.isEmpty() ? "" : ", exits: " + exits);
    }
}

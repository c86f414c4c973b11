package io.quorate.agent.simulation;

import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.fencing.GuardStopTime;
import io.quorate.agent.core.fencing.LeaseClock;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.fencing.SteppedFence;
import io.quorate.agent.core.loop.NodeParts;
import io.quorate.agent.core.loop.StatusSink;
import io.quorate.agent.core.loop.SteppedLoop;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.ReportPace;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.consensus.model.LeaseArithmetic;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One agent process. It runs the real control loop, rule tables, request handlers and lease clock on the simulated
 * components of its host.
 */
public final class SimAgent {
    private static final Fitness WITHOUT_SESSIONS = Fitness.UNKNOWN.and(
            List.of(new Defect(Defect.Kind.SESSIONS, "new sessions", "", "every login fails", "repair it")));

    private static final long TICK = 100 * Dice.MS;
    private static final long REPORT = 500 * Dice.MS;
    private static final long LAST_RENEWAL = 1000 * Dice.MS;
    private static final long FENCE_POLL_INTERVAL = 50 * Dice.MS;
    private static final long NEVER = -1;
    private static final double WATCH_POLL_MILLIS = 40;
    private static final GuardStopTime MEASURED_GUARD_STOP_TIME =
            new GuardStopTime(LeaseArithmetic.GUARD_STOP_TIME, List.of(Duration.ofMillis(170)), Optional.empty());

    private final Host host;
    private final World world;
    private final SimProcess process;
    private final SimThreads threads;
    private final SteppedLoop loop;
    private final SteppedFence fence;
    private final SimWalSteps wal;
    private final Dice dice;
    private final AgentLog log;
    private final ReportPace pace = new ReportPace();
    private final Map<NodeId, ReceivedStatus> receivedStatuses = new HashMap<>();
    private final SimLatencies latencies;
    private Optional<HealthReport> health = Optional.empty();
    private Optional<NodeStatus> status = Optional.empty();

    /**
     * The statuses received from other nodes, cached for one instant because one loop iteration reads them several
     * times.
     */
    private Map<NodeId, SeenStatus> seen = Map.of();

    private long seenAt = NEVER;
    private long polledAt;
    private long sequence;
    private boolean isStepDue;

    private record ReceivedStatus(NodeStatus status, long nanos) {}

    SimAgent(Host host, World world, int number, Dice dice) {
        this.host = host;
        this.latencies = new SimLatencies(world, world.raft().member(host.id()));
        this.world = world;
        this.dice = dice;
        this.process = new SimProcess(world.events());
        this.threads = new SimThreads(process, world.events(), this::wake);
        Parts parts = world.parts();
        LeaseClock clock = new LeaseClock(parts.leaseTime(host));
        SimServerPort port = new SimServerPort(host.postgres(), world, threads, dice.split());
        this.log = new AgentLog(host.raft(), world.network(), process, this::wake, dice.split());
        PostgresServer server =
                new SimDoubtSteps(new SimRestartSteps(port, host, world, threads), host.postgres(), world, threads);
        this.wal = new SimWalSteps(server, host.postgres(), world, threads, process);
        this.fence = new SteppedFence(clock, host.clock(), () -> port.kill(Duration.ZERO));
        this.loop = new SteppedLoop(new NodeParts(
                host.id(),
                host.isWitness(),
                host.id() + "-" + number,
                "simulated",
                world.bootstrapCommand(),
                log,
                parts.proposals(host, new LateCommands(world, host, log::route)),
                parts.server(host, wal),
                new SimProcesses(host.postgres()),
                clock,
                parts.guard(host, host.guard()),
                new LeaseMargin(() -> MEASURED_GUARD_STOP_TIME),
                CrashPolicy.DEFAULT,
                Optional::empty,
                parts.statuses(host, new Sink()),
                Journal.NONE,
                parts.stopwatch(host),
                process::runningTime,
                threads,
                reason -> host.agentExited(this, reason)));
        host.raft().onChange(() -> process.after(dice.millis(0, 2), log::notifyListeners));
    }

    void start() {
        host.postgres().fitness.agentStarted();
        loop.begin();
        process.after(dice.millis(0, 50), this::tick);
        process.after(dice.millis(0, 500), this::report);
        process.after(0, this::checkDeadline);
        process.after(0, this::watch);
    }

    SimProcess process() {
        return process;
    }

    /**
     * Shuts the agent down as SIGTERM does.
     *
     * @param onExit runs when the lease has been extended, or when that attempt has timed out
     */
    void leave(Runnable onExit) {
        CompletableFuture<Void> kept = loop.extendLeaseForRestart();
        CompletableFuture<Void> _ = kept.thenRun(() -> process.after(dice.millis(0, 20), onExit));
        process.after(LAST_RENEWAL, onExit);
        wake();
    }

    /** Requests a restart of the server in place. The future does not complete if the agent dies. */
    CompletableFuture<ActionResult<List<PendingRestart>>> restartServer() {
        wake();
        return loop.submit(ServerRequest.RESTART);
    }

    /** Requests a new clone, and ignores the result. */
    void reinit() {
        wake();
        var _ = loop.submit(ServerRequest.REINIT);
    }

    /** Returns what this agent would answer to a status request. */
    ClusterView view() {
        Map<NodeId, SeenStatus> all = new HashMap<>(new Sink().others());
        status.ifPresent(own -> all.put(host.id(), new SeenStatus(withHealth(own), Duration.ZERO)));
        return new ClusterView(world.newest(), all, SeenStatus.FRESH);
    }

    Optional<NodeStatus> status() {
        return status;
    }

    /** Returns the flush record in the agent's memory, which can be ahead of the durable one. */
    Optional<FlushedWal> flushRecord() {
        return wal.flushed();
    }

    /** Kills the agent as SIGKILL does. */
    void kill() {
        process.die();
        threads.kill();
    }

    /** Schedules an iteration of the control loop because something has changed. */
    void wake() {
        if (!isStepDue) {
            isStepDue = true;
            process.after(dice.millis(0, 2), this::step);
        }
    }

    private void step() {
        isStepDue = false;
        if (!loop.step()) {
            process.die();
        }
    }

    private void tick() {
        loop.tick();
        process.after(TICK, this::tick);
    }

    private void checkDeadline() {
        fence.check();
        process.after(FENCE_POLL_INTERVAL, this::checkDeadline);
    }

    private void watch() {
        long now = host.clock().nanoTime();
        if (loop.isPollDue(Duration.ofNanos(now - polledAt))) {
            polledAt = now;
            Runnable update = loop.poll();
            process.after(dice.usuallyMillis(1, 15), () -> {
                update.run();
                if (loop.isDueSoon()) {
                    wake();
                }
                process.after(dice.millis(0, WATCH_POLL_MILLIS), this::watch);
            });
        } else {
            process.after((long) (WATCH_POLL_MILLIS * Dice.MS), this::watch);
        }
    }

    private void report() {
        long next = host.clock().nanoTime() + REPORT;
        if (status.filter(own -> pace.canWait(withHealth(own), log.applied().state(), new Sink().others(), next))
                .isEmpty()) {
            send();
        }
        process.after(REPORT, this::report);
    }

    private Optional<HealthReport> lostVolumes() {
        List<Defect> defects = host.postgres().disk.volumes.replaced().stream()
                .map(name -> new Defect(Defect.Kind.VOLUME, "/mnt/" + name, "", "it is empty", "clone it", name))
                .toList();
        return defects.isEmpty()
                ? Optional.empty()
                : Optional.of(HealthReport.UNCHECKED.withFitness(Fitness.UNKNOWN.and(defects)));
    }

    private void send() {
        if (host.areReportsLost()) {
            return;
        }
        health = host.loginFailure()
                .map(cause -> HealthReport.UNCHECKED
                        .and(List.of(cause.issue("simulated")))
                        .withFitness(WITHOUT_SESSIONS))
                .or(this::lostVolumes)
                .or(host.postgres().fitness::report)
                .or(latencies::measure);
        status.ifPresent(own -> pace.sent(withHealth(own), host.clock().nanoTime()));
        status.map(own -> withHealth(own).withSequence(++sequence))
                .ifPresent(own -> world.hosts().stream()
                        .filter(other -> other != host && world.layout().exchangeStatus(host.id(), other.id()))
                        .forEach(other -> send(own, other)));
    }

    private NodeStatus withHealth(NodeStatus own) {
        return health.map(own::withHealth).orElse(own);
    }

    private void send(NodeStatus own, Host other) {
        world.network()
                .send(
                        host.id(),
                        other.id(),
                        () -> other.agent().ifPresent(agent -> agent.process.after(0, () -> agent.receive(own))));
    }

    private void receive(NodeStatus update) {
        ReceivedStatus before = receivedStatuses.get(update.node());
        if (before != null
                && before.status().agentIncarnation().equals(update.agentIncarnation())
                && before.status().sequence() > update.sequence()) {
            return;
        }
        receivedStatuses.put(
                update.node(), new ReceivedStatus(update, host.clock().nanoTime()));
        seenAt = NEVER;
        if (before == null || !before.status().differsOnlyInDetails(update)) {
            wake();
        }
    }

    /** Publishes this node's status and returns the statuses received from the other nodes. */
    private final class Sink implements StatusSink {
        @Override
        public Optional<HealthReport> reportedHealth() {
            return health;
        }

        @Override
        public void publish(NodeStatus own, boolean atOnce) {
            status = Optional.of(own);
            world.check().published(own);
            if (atOnce) {
                process.after(0, SimAgent.this::send);
            }
        }

        @Override
        public Map<NodeId, SeenStatus> others() {
            long now = host.clock().nanoTime();
            if (now != seenAt) {
                Map<NodeId, SeenStatus> aged = new HashMap<>();
                receivedStatuses.forEach((node, received) ->
                        aged.put(node, new SeenStatus(received.status(), Duration.ofNanos(now - received.nanos()))));
                seen = Map.copyOf(aged);
                seenAt = now;
            }
            return seen;
        }
    }
}

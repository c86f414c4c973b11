package io.quorate.agent.core.loop;

import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.fencing.DeadlineFence;
import io.quorate.agent.core.fencing.GuardStopTime;
import io.quorate.agent.core.fencing.LeaseClock;
import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.core.operations.OperationHandle;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.common.CloneOptions;
import io.quorate.common.OperationCode;
import io.quorate.consensus.command.ClusterCommand.FoundCluster;
import io.quorate.consensus.log.InMemoryLogs;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.LeaseArithmetic;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** One simulated node, with a server and a guard that keep running while its agent is killed, frozen or restarted. */
final class LoopNode {
    private static final Duration END = Duration.ofSeconds(1);

    private final NodeId id;
    private final InMemoryLogs logs;
    private final FakeServers world;
    private final VirtualTime time;
    private final SafetyCheck check;
    private final FakeBoard board;
    private final FoundCluster bootstrap;
    private final FakePostgresServer server;
    private final FakeGuard guard;
    private volatile Duration stopTime = Duration.ofMillis(30);
    private final LeaseMargin margin = new LeaseMargin(() -> guardTried(stopTime));
    private final Freeze hang = new Freeze();
    private final PortBoundaries boundaries;
    private final Freeze standstill = new Freeze();
    private final List<String> exits = new CopyOnWriteArrayList<>();
    private final List<Note> notes = new CopyOnWriteArrayList<>();
    private volatile Optional<Agent> agent = Optional.empty();
    private volatile boolean isKilling;
    private CrashPolicy crashPolicy = CrashPolicy.DEFAULT;
    private int agents;

    LoopNode(
            NodeId id,
            InMemoryLogs logs,
            FakeServers world,
            VirtualTime time,
            SafetyCheck check,
            FakeBoard board,
            FoundCluster bootstrap) {
        this.id = id;
        this.logs = logs;
        this.world = world;
        this.time = time;
        this.check = check;
        this.board = board;
        this.bootstrap = bootstrap;
        this.server = world.add(id);
        this.boundaries = new PortBoundaries(server.freeze());
        this.guard = new FakeGuard(world, server, time, deadline -> check.armed(id, deadline));
        check.guardedBy(id, guard);
    }

    private static GuardStopTime guardTried(Duration stopTime) {
        return new GuardStopTime(LeaseArithmetic.GUARD_STOP_TIME, List.of(stopTime), Optional.empty());
    }

    /** Returns the events that this node's agents have recorded. */
    List<Note> notes() {
        return notes;
    }

    /** Sets the crash policy, which takes effect when the agent is started. */
    void configure(CrashPolicy policy) {
        crashPolicy = policy;
    }

    void startAgent() {
        WatchedLog log = new WatchedLog(id, logs, world, time, check, server.freeze());
        LeaseClock clock = new LeaseClock(time);
        DeadlineFence fence = DeadlineFence.start(clock, time, this::killAtDeadline);
        NodeParts parts = new NodeParts(
                id,
                false,
                id + "-" + ++agents,
                "test",
                bootstrap,
                log,
                boundaries.around(Proposals.class, log.routed()),
                boundaries.around(PostgresServer.class, server),
                server.processes(),
                clock,
                boundaries.around(LeaseGuard.class, guard),
                margin,
                crashPolicy,
                Optional::empty,
                board.sinkOf(id, server.freeze(), hang),
                notes::add,
                time::nanoTime,
                time::nanoTime,
                LoopThreads.REAL,
                exits::add);
        AgentLoop loop = new AgentLoop(parts);
        agent = Optional.of(new Agent(loop, clock, fence, log, parts));
        loop.start();
    }

    NodeParts parts() {
        return agent.orElseThrow().parts();
    }

    private boolean killAtDeadline() {
        isKilling = true;
        boolean isKilled = server.kill(END);
        isKilling = false;
        return isKilled;
    }

    /** Stops the agent: first its loop, then its Raft log. The server and the guard keep running. */
    void stopAgent() {
        Agent stopped = agent.orElseThrow();
        agent = Optional.empty();
        stopped.loop().close();
        logs.crash(id);
        stopped.fence().close();
    }

    /** Asks the agent to exit as a termination signal does, so that it extends the lease before it stops. */
    CompletableFuture<Void> leave() {
        return agent.orElseThrow().loop().extendLeaseForRestart();
    }

    /** Starts a new agent process, whose Raft log has forgotten what it had applied. */
    void restartAgent() {
        logs.restart(id);
        startAgent();
    }

    /** Sends an operator's request to this node's agent. */
    CompletableFuture<ActionResult<List<PendingRestart>>> order(ServerRequest order) {
        return agent.orElseThrow().loop().submit(order);
    }

    /** Requests a reinit that can be cancelled. */
    CompletableFuture<ActionResult<List<PendingRestart>>> reinit(OperationHandle entry) {
        return agent.orElseThrow().loop().submit(ServerRequest.REINIT, CloneOptions.DEFAULT, entry);
    }

    /** Requests a restart that runs an action while the server is down. */
    CompletableFuture<ActionResult<List<PendingRestart>>> restart(Runnable whileDown) {
        return agent.orElseThrow().loop().restart(phase -> whileDown.run());
    }

    /** Stops the server, as an operator on this machine would. */
    CompletableFuture<Void> stop(Duration limit, List<String> news) {
        return agent.orElseThrow().loop().stopServer(StopLimit.fixed(limit), news::add);
    }

    /** Fences the node, as any component does that finds that the node can no longer participate. */
    void fence(String reason) {
        agent.orElseThrow().loop().fence(reason);
    }

    /** Kills the server and keeps the agent running, as for a full volume. */
    void killServer() {
        var _ = agent.orElseThrow().loop().killServer();
    }

    void close() {
        server.freeze().end();
        hang.end();
        standstill.end();
        agent.ifPresent(running -> {
            running.loop().close();
            running.fence().close();
        });
        agent = Optional.empty();
    }

    void wake() {
        agent.ifPresent(running -> running.loop().wake());
    }

    NodeId id() {
        return id;
    }

    FakePostgresServer server() {
        return server;
    }

    /** Corrupts the stored promise of the node's server. */
    void garblePromise() {
        world.garblePromise(id);
    }

    FakeGuard guard() {
        return guard;
    }

    /** Sets the time that the guard needs to kill the server, as a measurement would report it. */
    void setGuardStopTime(Duration guardStopTime) {
        stopTime = guardStopTime;
    }

    LeaseClock clock() {
        return agent.orElseThrow().clock();
    }

    NodeStatus status() {
        return board.statusOf(id).orElseThrow();
    }

    /** Returns every role that the node has reported, without consecutive repetitions. */
    List<NodeRole> roles() {
        return board.rolesOf(id);
    }

    /** Returns the number of the agent's proposals that have no outcome yet. */
    int pendingProposals() {
        return agent.orElseThrow().log().pending();
    }

    /** Returns a freeze that blocks only the agent's control loop. */
    Freeze hang() {
        return hang;
    }

    /** Returns a freeze that blocks a single thread between two steps. Use {@link #hang} for the loop thread. */
    Freeze standstill() {
        return standstill;
    }

    /** Returns the boundaries between the steps of this node's agents. */
    PortBoundaries boundaries() {
        return boundaries;
    }

    /** Returns the reasons for which the agent asked to exit. */
    List<String> exits() {
        return exits;
    }

    /** Returns true if the agent's loop is running and not frozen. */
    boolean takesTurns() {
        return agent.isPresent() && !server.freeze().isOn() && !hang.isOn();
    }

    long turns() {
        return board.turnsOf(id);
    }

    /** Returns true if nothing will happen on this node until time advances or a gate is opened. */
    boolean isIdle() {
        Optional<Agent> running = agent;
        if (running.isEmpty() || server.freeze().isOn()) {
            return true;
        }
        boolean isBusy = board.statusOf(id)
                .flatMap(NodeStatus::operation)
                .filter(operation -> operation.code() != OperationCode.SWITCHOVER_POSTPONED)
                .isPresent();
        boolean isHeld = server.steps().isHeld() || board.isDraining(id) || standstill.isOn();
        boolean waits = isHeld || running.get().log().holdsOperation();
        boolean isOverdue = running.get().clock().deadline().isPresent()
                && !running.get().clock().isSafe()
                && server.isWritable();
        return !isOverdue
                && !isKilling
                && (hang.isOn() || ((waits || !isBusy) && (isHeld || !server.isObservationDue())));
    }

    @Override
    public String toString() {
        String said = board.statusOf(id)
                .map(status -> status.role() + " " + status.state()
                        + status.operation()
                                .map(name -> ", operation " + name.text())
                                .orElse("") + ", problems "
                        + status.problems())
                .orElse("nothing");
        String own = agent.map(running ->
                        running + (server.freeze().isOn() ? ", frozen" : "") + (isIdle() ? "" : ", not idle"))
                .orElse("no agent");
        return server + "\n    " + guard + "; " + own + "; turns " + turns() + "; says " + said
                + (exits.isEmpty() ? "" : "; exits: " + exits);
    }

    private record Agent(AgentLoop loop, LeaseClock clock, DeadlineFence fence, WatchedLog log, NodeParts parts) {
        @Override
        public String toString() {
            return "agent's deadline "
                    + clock.deadline().map(String::valueOf).orElse("none") + " in epoch "
                    + clock.epoch().map(String::valueOf).orElse("none") + ", " + log.pending() + " proposals pending";
        }
    }

    /** Announces that the agent of another node is about to exit. */
    CompletableFuture<Void> announceRestartOf(NodeStatus peer) {
        return agent.orElseThrow().loop().extendLeaseForPeer(peer.node(), peer.agentIncarnation());
    }
}

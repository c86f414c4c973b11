package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.Eligibility;
import io.quorate.agent.core.decision.Fact;
import io.quorate.agent.core.decision.LastCopy;
import io.quorate.agent.core.decision.LostWal;
import io.quorate.agent.core.decision.MissingVolumes;
import io.quorate.agent.core.decision.NodeFacts;
import io.quorate.agent.core.decision.NodeFactsReader;
import io.quorate.agent.core.decision.SpareStandbys;
import io.quorate.agent.core.decision.WrongData;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.observation.AdoptionObstacle;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseReport;
import io.quorate.agent.core.observation.LogFormats;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.agent.core.observation.SwitchoverActivity;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Builds this node's status from the control loop's observations. This class has no side effects. */
final class StatusWriter {

    private final String agentIncarnation;
    private final String agentVersion;
    private final boolean isWitness;
    private final Supplier<Optional<AdoptionObstacle>> adoptionObstacle;
    private final Function<ClusterSettings, LeaseReport> leaseReport;

    /**
     * Creates the writer.
     *
     * @param leaseReport computes whether a node with PostgreSQL can safely hold a lease with the given settings
     */
    StatusWriter(
            String agentIncarnation,
            String agentVersion,
            boolean isWitness,
            Supplier<Optional<AdoptionObstacle>> adoptionObstacle,
            Function<ClusterSettings, LeaseReport> leaseReport) {
        this.adoptionObstacle = adoptionObstacle;
        this.leaseReport = leaseReport;
        this.agentIncarnation = agentIncarnation;
        this.agentVersion = agentVersion;
        this.isWitness = isWitness;
    }

    /**
     * Returns the current status of this node.
     *
     * @param leaseRemaining how much longer this node may accept writes
     * @param releasedEpoch the epoch whose lease the node recently released after a failure
     * @param failure why the last operation failed; empty if it succeeded
     * @param serverRemarks the problems and notes that the PostgreSQL adapter reports
     */
    NodeStatus write(
            NodeView view,
            Optional<Duration> leaseRemaining,
            Optional<Epoch> releasedEpoch,
            Optional<Remark> failure,
            Remarks serverRemarks) {
        ServerObservation server = view.server();
        NodeFacts facts = NodeFactsReader.read(view, SyncWork.NONE);
        Optional<LeaseReport> lease = leaseReport(view);
        Optional<Remark> notElectable = notElectable(view, releasedEpoch, lease);
        return new NodeStatus(
                view.self(),
                agentIncarnation,
                0,
                role(view),
                state(view, facts),
                server.position().map(WalPosition::timeline),
                server.position().filter(at -> isEndOfWal(server)).map(WalPosition::lsn),
                server.replayLsn(),
                server.receiver().upstream(),
                server.systemIdentifier(),
                server.dataDirectory(),
                server.incarnation(),
                view.memory()
                        .promise()
                        .filter(cut -> isPresent(cut, view))
                        .filter(cut -> mayPromise(cut, view))
                        // An unreachable primary has the most WAL, and would be elected again.
                        .filter(cut -> !facts.is(Fact.GIVING_WAY)),
                view.memory().detectorResult().unreachableEpoch(),
                facts.waitsToLeaveQuorum()
                        || facts.is(Fact.STOPPING)
                        || isBeingRebuilt(view)
                        || SpareStandbys.leavesForRestart(view),
                isUnmanaged(view, facts),
                notElectable,
                releasedEpoch,
                server.isReplayPaused(),
                server.replayDelay(),
                admitsClients(server),
                view.guard() != GuardView.DEAD,
                !isWitness && facts.standing().mayWrite(),
                leaseRemaining,
                lease,
                operation(view),
                agentVersion,
                server.version(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                LogFormats.FIRST,
                true,
                LastCopy.acknowledged(view).map(AcknowledgedWal::position),
                remarks(view, notElectable, failure, serverRemarks),
                view.memory().ports());
    }

    /** Returns true from the request until the clone ends. The server still streams while the checks run. */
    private static boolean isBeingRebuilt(NodeView view) {
        return view.memory().request() == ServerRequest.REINIT
                || view.memory().operation().map(Operation::code).equals(Optional.of(OperationCode.CLONE));
    }

    private Remarks remarks(
            NodeView view, Optional<Remark> notElectable, Optional<Remark> failure, Remarks serverRemarks) {
        return new Remarks(
                        cause(view, failure, serverRemarks),
                        problems(view, notElectable, serverRemarks.problems()),
                        serverRemarks.notes(),
                        serverRemarks.isRestartPending(),
                        serverRemarks.backups())
                .withSlots(serverRemarks.slots());
    }

    /** Returns true if the node is in maintenance and its agent has stopped managing the server. */
    private static boolean isUnmanaged(NodeView view, NodeFacts facts) {
        return facts.is(Fact.IN_MAINTENANCE)
                && facts.standing().isKnown()
                && view.memory().operation().isEmpty();
    }

    private static Optional<Operation> operation(NodeView view) {
        return view.memory()
                .operation()
                .or(() -> view.memory().postponedHandOver().map(SwitchoverActivity::postponed));
    }

    /**
     * Returns why the server is not working. The agent's own findings take precedence over the server's errors, unless
     * the primary has reported that nothing prevents this standby from streaming.
     */
    private static Optional<Remark> cause(NodeView view, Optional<Remark> failure, Remarks serverRemarks) {
        if (failure.isPresent()) {
            return failure;
        }
        Optional<UpstreamAnswer> answer = view.memory().upstreamAnswer();
        return answer.filter(reply -> reply.verdict() != UpstreamAnswer.Verdict.READY)
                .map(UpstreamAnswer::remark)
                .or(serverRemarks::cause)
                .or(() -> answer.map(UpstreamAnswer::remark));
    }

    private static boolean isEndOfWal(ServerObservation server) {
        return server.process() != ServerProcess.REFUSING_PRIMARY;
    }

    private static Optional<Boolean> admitsClients(ServerObservation server) {
        return switch (server.process()) {
            // A primary that refuses the agent's connection still serves clients, and load balancers need to know that.
            case PRIMARY, IN_RECOVERY, REFUSING_PRIMARY, SLOW_PRIMARY, SLOW_STANDBY ->
                Optional.of(server.admitsClients());
            case REFUSING, DOWN, STARTING, UNRESPONSIVE, DISPLACED, FOREIGN -> Optional.empty();
        };
    }

    private static boolean isPresent(ElectionPromise cut, NodeView view) {
        return cut.belongsTo(view.state());
    }

    private static boolean mayPromise(ElectionPromise cut, NodeView view) {
        return Eligibility.mayPromise(view.state(), view.self(), cut.position().timeline());
    }

    private NodeRole role(NodeView view) {
        if (isWitness) {
            return NodeRole.WITNESS;
        }
        return switch (view.server().process()) {
            case PRIMARY, REFUSING_PRIMARY, SLOW_PRIMARY -> NodeRole.PRIMARY;
            case IN_RECOVERY, SLOW_STANDBY -> NodeRole.STANDBY;
            case REFUSING, DOWN, STARTING, UNRESPONSIVE, DISPLACED, FOREIGN -> NodeRole.UNKNOWN;
        };
    }

    private NodeState state(NodeView view, NodeFacts facts) {
        if (isWitness) {
            return NodeState.RUNNING;
        }
        Optional<OperationCode> operation = view.memory().operation().map(Operation::code);
        if (operation.filter(OperationCode.CLONE::equals).isPresent()) {
            return NodeState.CLONING;
        }
        if (operation.filter(OperationCode.REWIND::equals).isPresent()) {
            return NodeState.REWINDING;
        }
        ServerObservation server = view.server();
        return switch (server.process()) {
            case PRIMARY, REFUSING_PRIMARY, SLOW_PRIMARY -> NodeState.RUNNING;
            case IN_RECOVERY, SLOW_STANDBY -> standbyState(view);
            // Do not add a separate state for this. Older agents would not recognize it, and would reject the whole
            // status as malformed.
            case REFUSING, STARTING -> NodeState.STARTING;
            case FOREIGN -> isRunningBeforeAdoption(view) ? NodeState.RUNNING : NodeState.STOPPED;
            // A postponed start counts as a start, because HAProxy's agent check does not mark a stopped node as down.
            case DOWN, DISPLACED ->
                operation.isPresent() || facts.is(Fact.START_CAN_WAIT) ? NodeState.STARTING : NodeState.STOPPED;
            case UNRESPONSIVE -> isExpectedToBeSilent(view) ? NodeState.STARTING : NodeState.STOPPED;
        };
    }

    private boolean isRunningBeforeAdoption(NodeView view) {
        return adoptionObstacle(view).filter(AdoptionObstacle::isServerRunning).isPresent();
    }

    private Optional<AdoptionObstacle> adoptionObstacle(NodeView view) {
        return view.state().systemIdentifier().isEmpty() ? adoptionObstacle.get() : Optional.empty();
    }

    /** Returns true if an operation is starting, stopping or replacing the server. */
    private static boolean isExpectedToBeSilent(NodeView view) {
        return view.memory().operation().isPresent() && !view.memory().isNonDisruptive();
    }

    private static NodeState standbyState(NodeView view) {
        ServerObservation server = view.server();
        if (server.receiver().upstream().isEmpty()) {
            return NodeState.FENCED;
        }
        boolean isRejected = view.memory()
                .upstreamAnswer()
                .filter(UpstreamAnswer::isWalRemoved)
                .isPresent();
        // A change of the synchronous standbys can make the WAL receivers reconnect, which is not a fault.
        boolean isStreaming = server.receiver().isStreaming() || view.memory().hasJustStreamed();
        return isStreaming && !isRejected ? NodeState.STREAMING : NodeState.CATCHING_UP;
    }

    private Optional<LeaseReport> leaseReport(NodeView view) {
        return isWitness
                ? Optional.empty()
                : Optional.of(leaseReport.apply(view.state().settings()));
    }

    private Optional<Remark> notElectable(NodeView view, Optional<Epoch> releasedEpoch, Optional<LeaseReport> lease) {
        if (view.memory().isStopping()) {
            return Optional.of(ProblemCode.NODE_STOPPING.remark("the node is being stopped"));
        }
        Optional<Remark> lostWal = LostWal.obstacle(view);
        if (lostWal.isPresent()) {
            return lostWal;
        }
        if (releasedEpoch.isPresent()) {
            return Optional.of(ProblemCode.LEASE_RETURNED.remark(
                    "the node has just released the lease of epoch " + releasedEpoch.get() + " after a failure"));
        }
        Optional<Remark> adoption = adoptionObstacle(view).map(AdoptionObstacle::reason);
        // A running server is reported last, because clients conclude from it that nothing else is in the way.
        Optional<Remark> obstacle = adoption.filter(reason -> reason.code() != ProblemCode.ADOPTION_WAITING)
                .or(() -> lease.flatMap(LeaseReport::notElectable).map(ProblemCode.GUARD_NOT_READY::remark))
                .or(() -> adoption);
        if (obstacle.isPresent()) {
            return obstacle;
        }
        return Eligibility.localObstacle(view.server(), view.state())
                .or(() -> MissingVolumes.loss(view))
                .or(() -> WrongData.remark(view));
    }

    private List<Remark> problems(NodeView view, Optional<Remark> notElectable, List<Remark> serverProblems) {
        List<Remark> problems = new ArrayList<>(serverProblems);
        if (isRunningBeforeAdoption(view)) {
            // The adoption obstacle describes the same server, with advice that fits the state of the adoption.
            problems.removeIf(problem -> problem.code() == ProblemCode.DATA_UNMANAGED);
        }
        if (view.server().process() != ServerProcess.FOREIGN) {
            notElectable.ifPresent(problems::add);
        }
        if (view.server().process() == ServerProcess.UNRESPONSIVE && !isExpectedToBeSilent(view)) {
            problems.add(ProblemCode.POSTGRES_UNRESPONSIVE.remark("PostgreSQL is not responding"));
        }
        if (view.server().writesHang()) {
            problems.add(ProblemCode.DISK_WRITES_HANG.remark("PostgreSQL cannot write to its disk"));
        }
        view.memory()
                .promise()
                .filter(cut -> isPresent(cut, view) && !mayPromise(cut, view))
                .ifPresent(cut -> problems.add(ProblemCode.TIMELINE_UNKNOWN.remark(
                        "the node's WAL is on timeline " + cut.position().timeline()
                                + ", which no promotion in this cluster created: automatic elections ignore the node, and only 'clusterctl failover --to "
                                + view.self() + "' can promote it")));
        if (!view.isCaughtUp()) {
            problems.add(
                    ProblemCode.RAFT_LOG_BEHIND.remark(
                            "the Raft log has not caught up since the agent started: it is still receiving entries, or a majority of the voters is unreachable"));
        }
        return problems;
    }
}

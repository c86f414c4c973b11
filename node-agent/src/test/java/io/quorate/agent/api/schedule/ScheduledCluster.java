package io.quorate.agent.api.schedule;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ScheduledOperations.TIME;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.quorate.agent.core.decision.operator.Finding;
import io.quorate.agent.core.decision.operator.ProblemFinder;
import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.network.peer.ScriptedLog;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.consensus.codec.ScheduleCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ScheduledOperation;
import io.quorate.consensus.model.ScheduledTask;
import io.quorate.consensus.model.ScheduledTask.Kind;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import io.quorate.proto.v1.AddScheduledRequest;
import io.quorate.proto.v1.CancelScheduledRequest;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ScheduleEntry;
import io.quorate.proto.v1.ServerFigures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Three schedule runners on the real state machine, with clocks and servers that the test controls. */
final class ScheduledCluster {
    private static final List<NodeId> NODES = List.of(NODE_A, NODE_B, NODE_C);

    final List<NodeId> restarted = new ArrayList<>();
    final List<Note> events = new ArrayList<>();
    final Set<NodeId> down = new HashSet<>();
    final Map<NodeId, Duration> clockErrors = new HashMap<>();
    final Map<NodeId, ServerFigures> servers = new HashMap<>();
    CompletableFuture<ActionResult<Void>> restartResult = CompletableFuture.completedFuture(ActionResult.done());
    SwitchoverLosses losses = SwitchoverLosses.NONE;
    boolean losesResponses;
    ClusterState state = quorum(healthy())
            .change()
            .formatVersion(ClusterState.FORMAT_VERSION)
            .build();

    private long nowMs = TIME - 10_000;
    private NodeId coordinator = NODE_C;
    private final StatusBoard board = new StatusBoard(this::nanoTime);
    private final Map<NodeId, ScriptedLog> logs = new TreeMap<>();
    private final Map<NodeId, ScheduleRunner> runners = new TreeMap<>();

    /** Creates the cluster ten seconds before the time for which {@link #schedule} schedules. */
    ScheduledCluster() {
        NODES.forEach(this::restartAgent);
        report();
    }

    void restartAgent(NodeId node) {
        ScriptedLog log = new ScriptedLog().answering(this::apply).state(state);
        logs.put(node, log);
        runners.put(
                node,
                new ScheduleRunner(
                        node,
                        views(node, log),
                        log::propose,
                        events::add,
                        this::survey,
                        () -> {
                            restarted.add(node);
                            return restartResult;
                        },
                        this::nanoTime));
        elect(coordinator);
    }

    void elect(NodeId leader) {
        coordinator = leader;
        logs.values().forEach(log -> log.ledBy(leader));
        Optional.ofNullable(logs.get(leader)).ifPresent(log -> log.leading(leader));
    }

    ProposalOutcome apply(ClusterCommand command) {
        Transition transition = ClusterStateMachine.apply(state, command);
        set(transition.state());
        return losesResponses
                ? new ProposalOutcome.Unknown("lost")
                : transition
                        .rejection()
                        .<ProposalOutcome>map(reason -> new ProposalOutcome.Rejected(1, reason))
                        .orElse(new ProposalOutcome.Applied(1));
    }

    void set(ClusterState next) {
        state = next;
        logs.values().forEach(log -> log.state(next));
    }

    ScheduleCalls calls() {
        ScriptedLog log = Objects.requireNonNull(logs.get(coordinator));
        return new ScheduleCalls(views(coordinator, log), new OperatorCommands(log, events::add), this::survey);
    }

    static AddScheduledRequest.Builder request(Kind kind, NodeId... node) {
        return AddScheduledRequest.newBuilder()
                .setAtMs(TIME)
                .setTask(ScheduleCodec.toProto(
                        new ScheduledTask(kind, Stream.of(node).findFirst(), false, false)));
    }

    void schedule(Kind kind, NodeId... node) {
        calls().add(request(kind, node).build()).join();
    }

    ScheduleEntry cancel() {
        return calls().cancel(CancelScheduledRequest.newBuilder().setId(1).build())
                .join();
    }

    ScheduledOperation operation() {
        return state.schedule().find(1).orElseThrow();
    }

    List<String> problemCodes() {
        ClusterViews views = calls().views();
        return ProblemFinder.find(views.now(), views.answerSource(true)).stream()
                .map(Finding::code)
                .toList();
    }

    /** Advances the time while no agent runs. */
    void outage(Duration length) {
        nowMs += length.toMillis();
    }

    void run(int seconds) {
        for (int second = 0; second < seconds; second++) {
            nowMs += 1000;
            report();
            runners.forEach((node, runner) -> {
                if (!down.contains(node)) {
                    assertThatCode(runner::run).doesNotThrowAnyException();
                }
            });
        }
    }

    private void report() {
        for (NodeId node : NODES) {
            StatusBuilder status = node.equals(NODE_A)
                    ? StatusBuilder.primary(node.name())
                    : StatusBuilder.standby(node.name(), NODE_A.name());
            if (!down.contains(node)) {
                board.put(status.sequence(nowMs)
                        .system(ClusterStates.SYSTEM_IDENTIFIER)
                        .position(2, 0x3000000)
                        .build());
            }
        }
    }

    private CompletableFuture<Survey> survey() {
        return CompletableFuture.completedFuture(new Survey(
                NODES.stream()
                        .filter(node -> !down.contains(node))
                        .collect(Collectors.toMap(
                                node -> node,
                                node -> CheckNodeReply.newBuilder()
                                        .setClockMs(nowMs
                                                + clockErrors
                                                        .getOrDefault(node, Duration.ZERO)
                                                        .toMillis())
                                        .setServer(servers.getOrDefault(node, ServerFigures.getDefaultInstance()))
                                        .build())),
                losses));
    }

    private ClusterViews views(NodeId node, ScriptedLog log) {
        return new ClusterViews(node, log, board, Duration.ofSeconds(1), this::nanoTime);
    }

    private long nanoTime() {
        return TimeUnit.MILLISECONDS.toNanos(nowMs);
    }
}

package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.PortEvidence;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.GiveWayCause;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.PortProber;
import io.quorate.agent.core.server.Upstream;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Probes the PostgreSQL ports of the other voters, and builds this node's {@link PortReport}. Replication alone would not
 * show a firewall that blocks only new connections. Confined to the loop thread.
 */
final class PortWatch implements AutoCloseable {
    private static final Duration PRIMARY_INTERVAL = Duration.ofSeconds(5);
    private static final Duration STANDBY_INTERVAL = Duration.ofSeconds(30);
    private static final Duration URGENT_INTERVAL = Duration.ofMillis(500);

    /** How long a late local response excuses failed probes, which a full listen queue causes too. */
    private static final Duration OVERLOAD = Duration.ofSeconds(10);

    /** Together with the time that the evidence takes, this exceeds the timeout of a blocked WAL sender. */
    private static final Duration STREAM_SURVIVAL = Duration.ofSeconds(4);

    private final NodeParts parts;
    private final Executor loop;
    private final Map<NodeId, PortHistory> ports = new TreeMap<>();

    /** Each port has its own thread, so that a blocked one does not delay the evidence about another. */
    private final Map<NodeId, ExecutorService> threads = new ConcurrentHashMap<>();

    private final Stopwatch sinceSlow;
    private final Stopwatch blocked;
    private final GiveWayMemory gaveWay;
    private boolean wasMoving;
    private long seenRequest;
    private long clearedRequest;

    PortWatch(NodeParts parts, Executor loop) {
        this.parts = parts;
        this.loop = loop;
        sinceSlow = new Stopwatch(parts.nanoTime());
        blocked = new Stopwatch(parts.nanoTime());
        gaveWay = new GiveWayMemory(parts.nanoTime());
    }

    /**
     * Starts the probes that are due, and returns the current report.
     *
     * @param request see {@link PortReport#request}
     */
    Optional<PortReport> update(NodeView view, long request) {
        Member self = view.state().members().get(view.self());
        if (self == null || !self.isVoter() || parts.server().portProber().isEmpty()) {
            return Optional.empty();
        }
        ClusterView others = new ClusterView(view.state(), view.others(), SeenStatus.FRESH);
        view.others().values().forEach(gaveWay::learn);
        selectPorts(others);
        startProbes(others);
        boolean isStreaming =
                request == 0 && !view.server().replication().standbys().isEmpty();
        blocked.track(isStreaming && PortEvidence.isBlocked(others, view.self()));
        return Optional.of(new PortReport(
                nodes(PortHistory::isReachable),
                nodes(PortHistory::isUnreachable),
                answersLocally(view.server().process()),
                blocked.elapsed().compareTo(STREAM_SURVIVAL) >= 0,
                request,
                clearedRequest,
                gaveWay.last(GiveWayCause.BLOCKED_PORT),
                gaveWay.last(GiveWayCause.DEFECTIVE_DISK)));
    }

    boolean isAnyFailing() {
        return ports.values().stream().anyMatch(PortHistory::isFailing);
    }

    void recordGivingWay(GiveWayCause cause, Epoch epoch) {
        gaveWay.record(cause, epoch, Duration.ZERO);
    }

    private boolean answersLocally(ServerProcess process) {
        if (process == ServerProcess.SLOW_PRIMARY || process == ServerProcess.SLOW_STANDBY) {
            sinceSlow.restart();
        }
        return (process.isPrimary() || process == ServerProcess.IN_RECOVERY)
                && (!sinceSlow.isRunning() || sinceSlow.elapsed().compareTo(OVERLOAD) >= 0);
    }

    /** Forgets the results for a server that is down or whose agent is silent, because they say nothing about its port. */
    private void selectPorts(ClusterView others) {
        for (Member member : others.state().members().values()) {
            if (member.isPromotable()
                    && others.fresh(member.id()).filter(PortWatch::shouldListen).isPresent()) {
                ports.computeIfAbsent(member.id(), node -> new PortHistory(parts.nanoTime()));
            } else {
                ports.remove(member.id());
            }
        }
        for (NodeId node : List.copyOf(threads.keySet())) {
            if (!others.state().members().containsKey(node)) {
                ports.remove(node);
                Objects.requireNonNull(threads.remove(node)).shutdownNow();
            }
        }
    }

    /** A standby that rejects clients may have closed its port on purpose (rule N79). */
    private static boolean shouldListen(NodeStatus status) {
        return switch (status.state()) {
            case RUNNING -> status.role() == NodeRole.PRIMARY;
            case STREAMING, CATCHING_UP, FENCED -> status.admitsClients().orElse(false) && !status.isInMaintenance();
            case CLONING, REWINDING, STARTING, STOPPED -> false;
        };
    }

    private void startProbes(ClusterView others) {
        Optional<NodeId> primary = others.primary();
        long request = primary.flatMap(others::fresh)
                .flatMap(NodeStatus::ports)
                .map(PortReport::request)
                .orElse(0L);
        if (request != 0 && request != seenRequest) {
            primary.map(ports::get).ifPresent(PortHistory::recheck);
        }
        seenRequest = request;
        boolean isMoving = primary.isEmpty() || others.state().switchover().isPresent();
        if (isMoving && !wasMoving) {
            // The next primary must not be chosen by an old probe.
            ports.values().forEach(PortHistory::recheck);
        }
        wasMoving = isMoving;
        Optional<PortHistory> failingPrimary = primary.map(ports::get).filter(PortHistory::isFailing);
        Optional<NodeId> target = others.state().switchover().map(Switchover::to);
        ports.forEach((node, port) -> {
            boolean isPrimary = primary.equals(Optional.of(node));
            boolean isUrgent = target.equals(Optional.of(node))
                    || port.hasNewFailure()
                    || failingPrimary.filter(PortHistory::hasNewFailure).isPresent();
            Duration usual =
                    isPrimary || port.isFailing() || failingPrimary.isPresent() ? PRIMARY_INTERVAL : STANDBY_INTERVAL;
            if (port.beginIfDue(isUrgent ? URGENT_INTERVAL : usual)) {
                Upstream server = Upstream.of(
                        node, others.state(), others.statuses(), others.state().lastEpoch());
                threads.computeIfAbsent(node, _ -> parts.threads().single("port-probe"))
                        .execute(() -> {
                            PortProber.Result result =
                                    parts.server().portProber().orElseThrow().probe(server, PortHistory.TIMEOUT);
                            loop.execute(() -> finish(port, isPrimary, request, result));
                        });
            }
        });
    }

    private void finish(PortHistory port, boolean isPrimary, long request, PortProber.Result result) {
        if (isPrimary && result != PortProber.Result.FAILED) {
            clearedRequest = request;
        } else if (isPrimary && !port.isFailing()) {
            // The same firewall change may have reached the standbys.
            ports.values().forEach(PortHistory::recheck);
        }
        port.finish(result);
    }

    private Set<NodeId> nodes(Predicate<PortHistory> condition) {
        return ports.entrySet().stream()
                .filter(port -> condition.test(port.getValue()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }

    @Override
    public void close() {
        threads.values().forEach(ExecutorService::shutdownNow);
    }
}

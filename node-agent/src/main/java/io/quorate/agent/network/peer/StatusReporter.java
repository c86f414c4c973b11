package io.quorate.agent.network.peer;

import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.ReportPace;
import io.quorate.agent.os.RunningTime;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ReportRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Sends this node's status to the other agents, periodically and on request, and stores it on the local status board.
 *
 * <p>Each node has its own {@link ReportSender}, so a slow node delays no other. A failed report is harmless, because the
 * next one supersedes it. All work runs on one dedicated thread.
 */
public final class StatusReporter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StatusReporter.class);

    private final StatusBoard board;
    private final PeerChannels channels;
    private final Supplier<Optional<NodeStatus>> ownStatus;
    private final GroupWatch group;
    private final TaskRunner task = TaskRunner.of(Task.STATUS_REPORT, this::report);
    private final Map<NodeId, String> problems = new ConcurrentSkipListMap<>();
    private final Map<NodeId, ReportSender> senders = new HashMap<>();
    private final Map<NodeId, CallCompletion> lastOutcomes = new HashMap<>();
    private final AtomicBoolean isReportRequested = new AtomicBoolean();
    private final ReportPace pace = new ReportPace();
    private volatile Duration interval = Duration.ZERO;
    private long sequence;

    /**
     * Creates the reporter without starting it.
     *
     * @param ownStatus supplies this node's current status, or empty if it has none or the status may be stale. It is
     *     called on the reporter's thread, and the sequence number is overwritten.
     */
    public StatusReporter(
            StatusBoard board, PeerChannels channels, Supplier<Optional<NodeStatus>> ownStatus, GroupWatch group) {
        this.board = board;
        this.group = group;
        this.channels = channels;
        this.ownStatus = ownStatus;
    }

    /** Sends a report now and then at the given interval, unless {@link ReportPace} omits it. Call this only once. */
    public void start(Duration interval) {
        this.interval = interval;
        task.start(interval);
    }

    /**
     * Requests an immediate report. This is cheap, may be called from any thread, and several pending requests result
     * in one report.
     */
    public void reportNow() {
        isReportRequested.set(true);
        task.runSoon();
    }

    /** Stops reporting, without waiting for responses. The streams end with their channels. This method is idempotent. */
    @Override
    public void close() {
        task.close();
    }

    private void report() {
        long now = System.nanoTime();
        if (!isReportRequested.getAndSet(false)
                && !RunningTime.hasStalledRecently()
                && ownStatus
                        .get()
                        .filter(status -> pace.canWait(status, channels.state(), board.all(), now + interval.toNanos()))
                        .isPresent()) {
            return;
        }
        newReport().ifPresent(report -> {
            board.last(channels.self()).ifPresent(own -> pace.sent(own.status(), now));
            send(report);
        });
    }

    /** Returns the connection problems with other agents that an operator has to fix. May be called from any thread. */
    public List<String> problems() {
        return List.copyOf(problems.values());
    }

    /** Creates a report of the current status, and stores that status on the local board. */
    private Optional<ReportRequest> newReport() {
        Optional<NodeStatus> current =
                ownStatus.get().map(status -> status.withSequence(++sequence).withLinks(links()));
        current.ifPresent(board::put);
        return current.map(status -> ReportRequest.newBuilder()
                .setStatus(NodeStatusCodec.encode(status))
                .setGroup(group.own())
                .setRaftIncarnation(group.raftIncarnation())
                .build());
    }

    private Map<NodeId, Latency> links() {
        Map<NodeId, Latency> links = new HashMap<>();
        senders.forEach((node, sender) -> sender.roundTrips(board.last(node)).ifPresent(link -> links.put(node, link)));
        return links;
    }

    private void send(ReportRequest request) {
        Set<NodeId> others = channels.statusReceivers();
        senders.keySet().retainAll(others);
        lastOutcomes.keySet().retainAll(others);
        problems.keySet().retainAll(others);
        others.forEach(node -> senders.computeIfAbsent(node, this::newSender).offer(request));
    }

    private ReportSender newSender(NodeId node) {
        return new ReportSender(
                () -> channels.channel(node),
                this::run,
                this::newReport,
                group::observeReply,
                outcome -> onOutcome(node, outcome));
    }

    private void run(Runnable action) {
        var _ = task.execute(action);
    }

    private void onOutcome(NodeId node, CallCompletion outcome) {
        CallCompletion last = lastOutcomes.getOrDefault(node, CallCompletion.OK);
        if (outcome.equals(last)) {
            return;
        }
        // The cluster status already shows that a node is down. Warn only about causes that nothing else reports, such
        // as a wrong host name or a DNS failure.
        boolean needsOperator = outcome.problem().isPresent() || last.problem().isPresent();
        LOG.atLevel(needsOperator ? Level.WARN : Level.DEBUG)
                .addKeyValue("node", node)
                .log(
                        outcome.isOk()
                                ? "status reports to this node are delivered again"
                                : "could not deliver a status report: " + outcome.describe());
        lastOutcomes.put(node, outcome);
        outcome.problem()
                .ifPresentOrElse(
                        reason -> problems.put(
                                node, "the agent cannot communicate with the agent of " + node + ": " + reason),
                        () -> problems.remove(node));
    }
}

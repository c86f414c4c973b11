package io.quorate.agent.node;

import io.quorate.agent.fencing.LoadReport;
import io.quorate.agent.loop.StatusSink;
import io.quorate.agent.observation.HealthReport;
import io.quorate.agent.observation.LogFormats;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.peer.GroupWatch;
import io.quorate.agent.peer.PeerChannels;
import io.quorate.agent.peer.StatusBoard;
import io.quorate.agent.peer.StatusReporter;
import io.quorate.agent.postgres.archive.ServerArchive;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.log.LogStorage;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Carries soft state between the loop and the other agents. Thread-safe. */
public final class StatusExchange implements StatusSink, AutoCloseable {
    private final NodeId self;
    private final Optional<String> httpUrl;
    private final LogStorage storage;
    private final StatusBoard board;
    private final StatusReporter reporter;
    private final LocalServer local;
    private final Supplier<List<String>> problems;
    private final Supplier<HealthReport> health;
    private volatile Optional<NodeStatus> own = Optional.empty();
    private volatile long publishedAt;

    /**
     * @param httpUrl where others find this node's HTTP interface; empty when it has none
     * @param local whether nodes get into its PostgreSQL by TLS, and what it knows of the archive
     * @param problems of the agent itself, which its loop does not know
     */
    public StatusExchange(
            NodeId self,
            Optional<String> httpUrl,
            LogStorage storage,
            StatusBoard board,
            PeerChannels channels,
            GroupWatch group,
            LocalServer local,
            Supplier<List<String>> problems,
            Supplier<HealthReport> health) {
        this.health = health;
        this.local = local;
        this.problems = problems;
        this.storage = storage;
        this.self = self;
        this.httpUrl = httpUrl;
        this.board = board;
        this.reporter = new StatusReporter(board, channels, this::vouchedFor, group);
    }

    /** A loop that is stuck says nothing any more: what it said last is not sent again as if it were true now. */
    private Optional<NodeStatus> vouchedFor() {
        return own().filter(SeenStatus::isFresh).map(SeenStatus::status);
    }

    /** What the loop said last, however long ago; empty before the first time. */
    public Optional<SeenStatus> own() {
        // The time first: what is read after it is at least as young.
        Duration age = Duration.ofNanos(System.nanoTime() - publishedAt);
        return own.map(status -> new SeenStatus(status, age));
    }

    public void start(Duration interval) {
        reporter.start(interval);
    }

    @Override
    public void publish(NodeStatus status, boolean atOnce) {
        LogFormats formats = new LogFormats(ClusterState.FORMAT_VERSION, storage.format());
        NodeStatus complete = status.withHealth(health.get())
                .ofAgent(
                        httpUrl,
                        local.takesTls(),
                        local.archive().flatMap(ServerArchive::mark),
                        formats,
                        Stream.concat(
                                        problems.get().stream().map(ProblemCode.AGENT_TLS_SETUP_FAILED::remark),
                                        reporter.troubles().stream().map(ProblemCode.PEER_CONNECTION_FAILED::remark))
                                .toList());
        own = Optional.of(local.loadReport()
                .flatMap(LoadReport::warning)
                .map(ProblemCode.LOAD_UNPROTECTED::remark)
                .map(complete::withNote)
                .orElse(complete));
        publishedAt = System.nanoTime();
        if (atOnce) {
            reporter.reportNow();
        }
    }

    @Override
    public Map<NodeId, SeenStatus> others() {
        Map<NodeId, SeenStatus> others = new HashMap<>(board.all());
        others.remove(self);
        return others;
    }

    @Override
    public void close() {
        reporter.close();
    }
}

package io.quorate.agent.app.node;

import io.quorate.agent.config.ConfigSource;
import io.quorate.agent.core.fencing.LoadReport;
import io.quorate.agent.core.loop.StatusSink;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.LogFormats;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.network.peer.GroupWatch;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.network.peer.StatusReporter;
import io.quorate.agent.postgres.archive.ServerArchive;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.common.RunningOperation;
import io.quorate.common.host.Instance;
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

/**
 * Exchanges node status, which is not stored in the Raft log, between the control loop and the other agents. This class
 * is thread-safe.
 */
public final class StatusExchange implements StatusSink, AutoCloseable {
    private final NodeId self;
    private final String instance;
    private final ClientPorts ports;
    private final LogStorage storage;
    private final StatusBoard board;
    private final StatusReporter reporter;
    private final LocalServer local;
    private final Supplier<List<String>> problems;
    private final Supplier<List<Remark>> notes;
    private final Supplier<HealthReport> health;
    private final RunningOperations operations;
    private volatile Optional<NodeStatus> own = Optional.empty();
    private volatile long publishedAt;

    /**
     * Creates the exchange without starting it.
     *
     * @param ports reports the URL and the problems of this node's HTTP interface
     * @param local reports whether PostgreSQL accepts TLS connections from other nodes, and the state of the WAL
     *     archive
     * @param problems supplies the problems of the agent itself, which the control loop does not know
     * @param notes supplies the notes of the agent itself
     */
    public StatusExchange(
            ConfigSource source,
            ClientPorts ports,
            LogStorage storage,
            StatusBoard board,
            PeerChannels channels,
            GroupWatch group,
            LocalServer local,
            Supplier<List<String>> problems,
            Supplier<List<Remark>> notes,
            Supplier<HealthReport> health,
            RunningOperations operations) {
        this.operations = operations;
        this.notes = notes;
        this.health = health;
        this.local = local;
        this.problems = problems;
        this.storage = storage;
        this.self = source.atStart().config().node();
        this.instance = Instance.ofConfigFile(source.file()).map(Instance::name).orElse("");
        this.ports = ports;
        this.board = board;
        this.reporter = new StatusReporter(board, channels, this::freshStatus, group);
    }

    /**
     * Returns this node's status only if it is fresh. If the control loop is stuck, its last status must not be resent
     * as if it were current.
     */
    private Optional<NodeStatus> freshStatus() {
        return own().filter(SeenStatus::isFresh).map(SeenStatus::status);
    }

    /**
     * Returns the last status that the control loop published, however old it is. Returns empty before the first one.
     */
    public Optional<SeenStatus> own() {
        // Read the time first, so that the status read afterwards is at least that recent.
        Duration age = Duration.ofNanos(System.nanoTime() - publishedAt);
        return own.map(status -> new SeenStatus(status, age));
    }

    public void start(Duration interval) {
        reporter.start(interval);
    }

    @Override
    public void publish(NodeStatus status, boolean atOnce) {
        boolean isHeld = notes.get().stream().anyMatch(note -> note.code() == ProblemCode.FORMAT_HELD);
        LogFormats formats = new LogFormats(isHeld ? storage.format() : ClusterState.FORMAT_VERSION, storage.format());
        operations.update(status.holdsLease());
        List<RunningOperation> running = operations.list();
        // The other agents refuse requests by this list, so they must learn at once that an operation began or ended.
        boolean hasChanged = !ids(running)
                .equals(ids(own.flatMap(last -> last.remarks().operations()).orElse(List.of())));
        NodeStatus complete = status.withHealth(health.get())
                .withOperations(running)
                .withInstance(instance)
                .withAgentInfo(
                        ports.httpUrl(),
                        local.acceptsTls(),
                        local.archive().flatMap(ServerArchive::mark),
                        formats,
                        Stream.of(
                                        problems.get().stream().map(ProblemCode.AGENT_TLS_SETUP_FAILED::remark),
                                        reporter.problems().stream().map(ProblemCode.PEER_CONNECTION_FAILED::remark),
                                        ports.problems().stream())
                                .flatMap(remarks -> remarks)
                                .toList());
        for (Remark note :
                Stream.concat(ports.notes().stream(), notes.get().stream()).toList()) {
            complete = complete.withNote(note);
        }
        own = Optional.of(local.loadReport()
                .flatMap(LoadReport::warning)
                .map(ProblemCode.LOAD_UNPROTECTED::remark)
                .map(complete::withNote)
                .orElse(complete));
        boolean wasStale = freshStatus().isEmpty();
        publishedAt = System.nanoTime();
        if (atOnce || hasChanged || wasStale) {
            reporter.reportNow();
        }
    }

    private static List<String> ids(List<RunningOperation> operations) {
        return operations.stream().map(RunningOperation::id).toList();
    }

    @Override
    public Map<NodeId, SeenStatus> others() {
        Map<NodeId, SeenStatus> others = new HashMap<>(board.all());
        others.remove(self);
        return others;
    }

    @Override
    public Optional<HealthReport> reportedHealth() {
        return board.last(self)
                .filter(SeenStatus::isFresh)
                .flatMap(seen -> seen.status().remarks().health());
    }

    @Override
    public void close() {
        reporter.close();
    }
}

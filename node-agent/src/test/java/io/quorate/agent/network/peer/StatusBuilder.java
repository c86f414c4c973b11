package io.quorate.agent.network.peer;

import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.LeaseReport;
import io.quorate.agent.core.observation.LogFormats;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.Remark;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Builds node statuses for tests. By default the status describes a healthy node. */
public final class StatusBuilder {
    public static final long SYSTEM = 7_000_000_000_000_000_001L;

    public static final Incarnation INCARNATION = new Incarnation("0123456789abcdef");

    private final NodeId node;
    private final NodeRole role;
    private NodeState state;
    private String incarnation = "word-1";
    private long sequence = 1;
    private Optional<Timeline> timeline = Optional.of(new Timeline(5));
    private Optional<Lsn> lsn = Optional.of(new Lsn(10_000));
    private Optional<Lsn> replayLsn = Optional.empty();
    private Optional<NodeId> upstream;
    private Optional<Long> systemIdentifier = Optional.of(SYSTEM);
    private DataDirectory dataDirectory = DataDirectory.PRESENT;
    private Optional<Incarnation> directoryIncarnation = Optional.of(INCARNATION);
    private boolean leavesSync;
    private boolean isInMaintenance;
    private Optional<ElectionPromise> cut = Optional.empty();
    private Optional<Epoch> missed = Optional.empty();
    private Optional<Remark> notElectable = Optional.empty();
    private Optional<Epoch> releasedEpoch = Optional.empty();
    private boolean replayPaused;
    private Optional<String> replayDelay = Optional.empty();
    private Optional<Boolean> admitsClients = Optional.of(true);
    private boolean guardAlive;
    private boolean holdsLease;
    private Optional<Duration> leaseRemaining = Optional.empty();
    private Optional<LeaseReport> leaseReport = Optional.empty();
    private Optional<Operation> operation = Optional.empty();
    private Optional<String> httpUrl = Optional.empty();
    private Optional<Boolean> acceptsTls = Optional.empty();
    private Optional<WalPosition> acknowledged = Optional.empty();
    private Optional<WalPosition> archived = Optional.empty();
    private LogFormats formats = new LogFormats(ClusterState.FORMAT_VERSION, ClusterState.FORMAT_VERSION);
    private boolean setsSenderTimeout = true;
    private Optional<PortReport> ports = Optional.empty();
    private String postgresVersion = "15.13";
    private Remarks remarks = Remarks.NONE;

    private StatusBuilder(String node, NodeRole role, NodeState state, Optional<NodeId> upstream) {
        this.node = new NodeId(node);
        this.role = role;
        this.state = state;
        this.upstream = upstream;
    }

    public static StatusBuilder primary(String node) {
        StatusBuilder builder = new StatusBuilder(node, NodeRole.PRIMARY, NodeState.RUNNING, Optional.empty());
        builder.guardAlive = true;
        builder.holdsLease = true;
        builder.leaseRemaining = Optional.of(Duration.ofMillis(4800));
        return builder;
    }

    public static StatusBuilder standby(String node, String upstream) {
        return new StatusBuilder(node, NodeRole.STANDBY, NodeState.STREAMING, Optional.of(new NodeId(upstream)));
    }

    /** Returns a builder for a node that is neither primary nor standby, for example because its server is down. */
    public static StatusBuilder unknown(String node, NodeState state) {
        return new StatusBuilder(node, NodeRole.UNKNOWN, state, Optional.empty());
    }

    public static StatusBuilder witness(String node) {
        StatusBuilder builder = new StatusBuilder(node, NodeRole.WITNESS, NodeState.RUNNING, Optional.empty());
        builder.timeline = Optional.empty();
        builder.lsn = Optional.empty();
        builder.systemIdentifier = Optional.empty();
        builder.dataDirectory = DataDirectory.EMPTY;
        builder.directoryIncarnation = Optional.empty();
        builder.admitsClients = Optional.empty();
        return builder;
    }

    public StatusBuilder process(String processId) {
        incarnation = processId;
        return this;
    }

    public StatusBuilder sequence(long number) {
        sequence = number;
        return this;
    }

    public StatusBuilder state(NodeState to) {
        state = to;
        return this;
    }

    public StatusBuilder position(long onTimeline, long at) {
        timeline = Optional.of(new Timeline(onTimeline));
        lsn = Optional.of(new Lsn(at));
        return this;
    }

    /** Sets a replay position that is behind the node's WAL position. */
    public StatusBuilder replayed(long at) {
        replayLsn = Optional.of(new Lsn(at));
        return this;
    }

    public StatusBuilder noPosition() {
        timeline = Optional.empty();
        lsn = Optional.empty();
        return this;
    }

    public StatusBuilder upstream(String name) {
        upstream = Optional.of(new NodeId(name));
        return this;
    }

    public StatusBuilder system(long identifier) {
        systemIdentifier = Optional.of(identifier);
        return this;
    }

    public StatusBuilder data(DataDirectory directory) {
        dataDirectory = directory;
        return this;
    }

    public StatusBuilder misses(Epoch epoch) {
        missed = Optional.of(epoch);
        return this;
    }

    public StatusBuilder cut(ElectionPromise position) {
        cut = Optional.of(position);
        return this;
    }

    public StatusBuilder leavesSync() {
        leavesSync = true;
        return this;
    }

    public StatusBuilder directoryIncarnation(Incarnation id) {
        directoryIncarnation = Optional.of(id);
        return this;
    }

    public StatusBuilder noDirectoryIncarnation() {
        directoryIncarnation = Optional.empty();
        return this;
    }

    public StatusBuilder notElectable(String why) {
        return notElectable(LegacyText.remark(why));
    }

    public StatusBuilder notElectable(Remark why) {
        notElectable = Optional.of(why);
        return this;
    }

    public StatusBuilder releasedLease(long epoch) {
        releasedEpoch = Optional.of(new Epoch(epoch));
        return this;
    }

    public StatusBuilder replayDelay(String late) {
        replayDelay = Optional.of(late);
        return this;
    }

    public StatusBuilder replayPaused() {
        replayPaused = true;
        return this;
    }

    public StatusBuilder guardDown() {
        guardAlive = false;
        return this;
    }

    public StatusBuilder refusesClients() {
        admitsClients = Optional.of(false);
        return this;
    }

    /** Makes the node report that its control loop does not rely on the lease. */
    public StatusBuilder withoutLease() {
        holdsLease = false;
        leaseRemaining = Optional.empty();
        return this;
    }

    /** Makes the node a lease holder without a deadline, as in a paused cluster. */
    public StatusBuilder inPause() {
        leaseRemaining = Optional.empty();
        return this;
    }

    public StatusBuilder archived(WalPosition whole) {
        archived = Optional.of(whole);
        return this;
    }

    public StatusBuilder acceptsTls(boolean isOn) {
        acceptsTls = Optional.of(isOn);
        return this;
    }

    public StatusBuilder httpUrl(String url) {
        httpUrl = Optional.of(url);
        return this;
    }

    public StatusBuilder leaseReport(LeaseReport report) {
        leaseReport = Optional.of(report);
        return this;
    }

    public StatusBuilder operation(String text) {
        return operation(LegacyText.operation(text));
    }

    public StatusBuilder operation(Operation running) {
        operation = Optional.of(running);
        return this;
    }

    public StatusBuilder problem(String text) {
        return remarks(Remarks.of(List.of(LegacyText.remark(text))));
    }

    public StatusBuilder remarks(Remarks text) {
        remarks = text;
        return this;
    }

    public StatusBuilder health(Fitness fitness, HealthCondition... conditions) {
        List<HealthIssue> issues =
                Stream.of(conditions).map(each -> each.issue("detail")).toList();
        HealthReport report = new HealthReport(true, issues, Optional.empty(), Optional.empty()).withFitness(fitness);
        return remarks(new Remarks(
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                BackupReport.NONE,
                Optional.of(report),
                Optional.empty(),
                Optional.empty()));
    }

    public StatusBuilder ofEarlierAgent() {
        setsSenderTimeout = false;
        return this;
    }

    public StatusBuilder formats(int known, int stored) {
        formats = new LogFormats(known, stored);
        return this;
    }

    public NodeStatus build() {
        return new NodeStatus(
                node,
                incarnation,
                sequence,
                role,
                state,
                timeline,
                lsn,
                replayLsn.or(() -> lsn),
                upstream,
                systemIdentifier,
                dataDirectory,
                directoryIncarnation,
                cut,
                missed,
                leavesSync,
                isInMaintenance,
                notElectable,
                releasedEpoch,
                replayPaused,
                replayDelay,
                admitsClients,
                guardAlive,
                holdsLease,
                leaseRemaining,
                leaseReport,
                operation,
                "0.1.0",
                postgresVersion,
                httpUrl,
                acceptsTls,
                archived,
                formats,
                setsSenderTimeout,
                acknowledged,
                remarks,
                ports);
    }

    public StatusBuilder ports(PortReport report) {
        ports = Optional.of(report);
        return this;
    }

    public StatusBuilder postgresVersion(String version) {
        postgresVersion = version;
        return this;
    }

    public StatusBuilder acknowledged(WalPosition position) {
        acknowledged = Optional.of(position);
        return this;
    }
}

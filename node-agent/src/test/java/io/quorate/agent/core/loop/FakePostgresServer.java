package io.quorate.agent.core.loop;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * An in-memory model of PostgreSQL, covering what an agent can observe and do. It outlives the agent. A test can
 * suspend it at {@link Step}s, make operations fail, and kill the server without the agent's knowledge. All state is
 * guarded by the {@link FakeServers} lock.
 */
public final class FakePostgresServer extends ControllableServer {
    private static final long SHUTDOWN_RECORD = 0x80;

    private final FakeServers world;
    private final NodeId node;
    private DataDirectory directory = DataDirectory.EMPTY;
    private ServerProcess process = ServerProcess.DOWN;
    private Optional<Long> postmaster = Optional.empty();
    private Optional<Long> systemIdentifier = Optional.empty();
    private FakeWal wal = FakeWal.fresh();
    private Optional<WalPosition> shutDownAt = Optional.empty();
    private boolean wasPrimary;
    private Optional<NodeId> upstream = Optional.empty();
    private boolean isStreaming;
    private boolean hasStoppedRequestingWal;
    private boolean fenceStands;
    private boolean admitsClients;
    private Optional<ServerObservation> lastObservation = Optional.empty();
    private final FakeReplication replication = new FakeReplication();

    FakePostgresServer(FakeServers world, NodeId node) {
        super(world, node);
        this.world = world;
        this.node = node;
    }

    // Methods that the agent calls.

    @Override
    public ServerObservation observe() {
        freeze.hold();
        ServerObservation seen;
        Optional<Gate> held;
        synchronized (world) {
            seen = currentObservation();
            lastObservation = Optional.of(seen);
            wasObserved();
            held = steps.gateAt(Step.OBSERVE);
        }
        held.ifPresent(Gate::pass);
        return seen;
    }

    @Override
    public ActionResult<Void> initialise(Duration deadline) {
        return locked(() -> {
            if (directory != DataDirectory.EMPTY) {
                return ActionResult.failed("initialise: the data directory is " + directory);
            }
            directory = DataDirectory.PRESENT;
            systemIdentifier = Optional.of(world.nextNumber());
            replication.setIncarnation(world.nextNumber());
            wal = FakeWal.fresh();
            fenceStands = true;
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<WalPosition> startFenced(Duration deadline) {
        return unlessFailing(
                Step.START,
                () -> locked(() -> {
                    if (directory != DataDirectory.PRESENT) {
                        return ActionResult.failed("start: the data directory is " + directory);
                    }
                    if (process == ServerProcess.PRIMARY) {
                        return ActionResult.failed("start: a server that accepts writes runs here");
                    }
                    if (process == ServerProcess.DOWN) {
                        launch();
                    }
                    if (upstream.isEmpty()) {
                        replication.started();
                    }
                    return hang.refuses() ? FakeHang.refusal("start") : ActionResult.done(wal.end());
                }));
    }

    private void launch() {
        process = ServerProcess.IN_RECOVERY;
        postmaster = Optional.of(world.nextNumber());
        shutDownAt = Optional.empty();
        upstream = Optional.empty();
        isStreaming = false;
        hasStoppedRequestingWal = false;
        fenceStands = true;
        admitsClients = false;
        replication.started();
        wasStarted();
    }

    @Override
    public ActionResult<Void> restoreFence(Duration deadline) {
        return locked(() -> {
            fenceStands = true;
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<WalPosition> stopReceiver(Epoch promised, Duration deadline) {
        return unlessFailing(
                Step.CUT,
                () -> inRecovery("cut receiver", () -> {
                    replication.cut(promised);
                    upstream = Optional.empty();
                    isStreaming = false;
                    return ActionResult.done(wal.end());
                }));
    }

    @Override
    public ActionResult<Void> follow(Upstream wanted, Duration deadline) {
        if (hang.refuses()) {
            return locked(() -> copyFrom(wanted));
        }
        ActionResult<Void> pointed = inRecovery("follow", () -> {
            boolean isThere = upstream.equals(Optional.of(wanted.node()));
            if (!replication.mayFollow(wanted.epoch(), isThere)) {
                return ActionResult.failed("follow: epoch " + replication.promise() + " was promised");
            }
            replication.follow(wanted.epoch());
            upstream = Optional.of(wanted.node());
            return ActionResult.done();
        });
        return pointed instanceof ActionResult.Failed<Void> ? pointed : admitClients(deadline);
    }

    /** Streams from the source without being a synchronous standby, and without accepting clients. */
    private ActionResult<Void> copyFrom(Upstream source) {
        replication.copy(source.epoch());
        upstream = Optional.of(source.node());
        admitsClients = false;
        return ActionResult.done();
    }

    @Override
    public ActionResult<Promoted> promote(
            Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline) {
        Epoch before = replication.epoch();
        ActionResult<Long> lowered = inRecovery("promote", () -> {
            admitsClients = false;
            replication.preparePromotion(epoch, set);
            fenceStands = false;
            return ActionResult.done(postmaster.orElseThrow());
        });
        if (lowered instanceof ActionResult.Failed<Long> failed) {
            return ActionResult.failed(failed.reason());
        }
        long server = ((ActionResult.Done<Long>) lowered).value();
        steps.pass(Step.LOWERED);
        Duration asked = world.events().promotionPrepared(node);
        if (!isLeaseSafe.getAsBoolean()) {
            return locked(() -> {
                fenceStands = true;
                replication.withdrawPromotion(before);
                return ActionResult.failed("promote: the lease is no longer safe");
            });
        }
        world.events().promotionCalled(node, server, asked);
        Optional<String> broken = steps.pass(Step.PROMOTE);
        ActionResult<Promoted> promoted = locked(() -> finishPromotion(server, timeline, broken));
        steps.pass(Step.PROMOTED);
        return promoted;
    }

    /**
     * Completes the promotion. As with a real server, a failed promotion could still take effect later, so the server
     * is killed.
     */
    private ActionResult<Promoted> finishPromotion(long server, Timeline timeline, Optional<String> broken) {
        if (!postmaster.equals(Optional.of(server))) {
            return ActionResult.failed("promote: the server has gone");
        }
        if (broken.isPresent() || !timeline.isAfter(wal.end().timeline())) {
            end("a promotion that failed");
            return ActionResult.failed(broken.orElse("promote: timeline " + timeline + " is not new"));
        }
        WalPosition fork = wal.end();
        wal = wal.promotedTo(timeline);
        process = ServerProcess.PRIMARY;
        upstream = Optional.empty();
        isStreaming = false;
        fenceStands = true;
        wasPromoted(timeline);
        world.events().becameWritable(node);
        return ActionResult.done(new Promoted(timeline, fork.timeline(), fork.lsn()));
    }

    @Override
    public ActionResult<Lsn> applySync(Epoch epoch, SyncSet set, Duration deadline) {
        return unlessFailing(
                Step.APPLY_SYNC,
                () -> locked(() -> {
                    if (hang.refuses()
                            || process != ServerProcess.PRIMARY
                            || !replication.epoch().equals(epoch)) {
                        return ActionResult.failed("apply " + set + ": the server is " + process + " of epoch "
                                + replication.epoch() + ", not primary of epoch " + epoch);
                    }
                    replication.apply(set);
                    return ActionResult.done(wal.end().lsn());
                }));
    }

    @Override
    public ActionResult<Void> prepareForClients(Duration deadline) {
        return running("prepare for clients", () -> {});
    }

    @Override
    public ActionResult<Void> admitClients(Duration deadline) {
        return unlessFailing(
                Step.ADMIT,
                () -> running("admit clients", () -> {
                    admitsClients = true;
                    if (process == ServerProcess.PRIMARY) {
                        world.events().clientsAdmitted(node);
                    }
                }));
    }

    @Override
    public ActionResult<Void> reconcileSlots(Set<NodeId> standbys, Duration deadline) {
        return unlessFailing(Step.KEEP_SLOTS, () -> running("keep slots", () -> {}));
    }

    @Override
    public ActionResult<List<PendingRestart>> reload(Duration deadline) {
        return running("reload", this::wasReloaded) instanceof ActionResult.Failed<Void> failed
                ? ActionResult.failed(failed.reason())
                : ActionResult.done(List.of(new PendingRestart("max_connections", "100", "200", false)));
    }

    @Override
    public ActionResult<Void> checkpoint(Duration deadline) {
        return steps.pass(Step.CHECKPOINT).isPresent()
                ? ActionResult.failed("checkpoint: cancelled")
                : running("checkpoint", () -> {});
    }

    @Override
    public ActionResult<WalPosition> shutDown(Duration deadline) {
        return unlessFailing(Step.SHUT_DOWN, () -> stop(hang.isArchiving()));
    }

    @Override
    public ActionResult<WalPosition> stopFast(Duration deadline) {
        return stop(false);
    }

    private ActionResult<WalPosition> stop(boolean doesArchiverStay) {
        ActionResult<WalPosition> stopped = locked(() -> {
            if (isRunning() && process != ServerProcess.UNRESPONSIVE) {
                shutDownAt = Optional.of(wal.end());
                wasPrimary = process == ServerProcess.PRIMARY;
                wal = wasPrimary ? wal.grownBy(SHUTDOWN_RECORD) : wal;
                process = ServerProcess.UNRESPONSIVE;
                world.changed();
            }
            if (isRunning() && !doesArchiverStay) {
                end("a fast stop");
            }
            return shutDownAt
                    .map(ActionResult::done)
                    .orElseGet(() -> ActionResult.failed("stop: the server was not shut down cleanly"));
        });
        steps.pass(Step.STOPPED);
        return stopped;
    }

    @Override
    public ActionResult<UpstreamAnswer> queryUpstream(Upstream source, Duration deadline) {
        return inRecovery("ask", () -> {
            Verdict verdict = world.reachable(node, source.node())
                    .map(from -> from.senders.verdict(wal, from.wal))
                    .orElse(Verdict.NOT_KNOWN);
            return ActionResult.done(new UpstreamAnswer(source.epoch(), wal.end(), verdict, "it says: " + verdict));
        });
    }

    @Override
    public ActionResult<Void> cloneFrom(Upstream source, Duration deadline, Runnable begins) {
        if (steps.pass(Step.CLONE_BEGIN).isPresent()) {
            return ActionResult.failedBeforeStart("clone: something is missing");
        }
        begins.run();
        boolean isFailing = steps.pass(Step.CLONE).isPresent();
        return locked(() -> {
            Optional<FakePostgresServer> from = world.reachable(node, source.node());
            if (isFailing || process == ServerProcess.PRIMARY || from.isEmpty()) {
                return ActionResult.failed("clone: " + source.node() + " is unreachable, or this node is a primary");
            }
            if (isRunning()) {
                end("a clone");
            }
            copy(from.get());
            replication.setIncarnation(world.nextNumber());
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Void> rewindTo(Upstream source, Duration deadline) {
        return locked(() -> {
            Optional<FakePostgresServer> from = world.reachable(node, source.node());
            if (process == ServerProcess.PRIMARY || from.isEmpty() || directory != DataDirectory.PRESENT) {
                return ActionResult.failed(
                        "rewind: " + source.node() + " is unreachable, or there is nothing to rewind");
            }
            if (!replication.mayReceiveFrom(source.epoch())) {
                return ActionResult.failed("rewind: epoch " + replication.promise() + " was promised");
            }
            if (isRunning()) {
                end("a rewind");
            }
            if (!wal.isPartOf(from.get().wal)) {
                replication.setIncarnation(world.nextNumber());
            }
            copy(from.get());
            launch();
            return copyFrom(source);
        });
    }

    private void copy(FakePostgresServer from) {
        directory = DataDirectory.PRESENT;
        systemIdentifier = from.systemIdentifier;
        wal = from.wal;
        shutDownAt = Optional.empty();
        fenceStands = true;
    }

    @Override
    public boolean kill(Duration deadline) {
        freeze.hold();
        return killBy("the agent");
    }

    /** Returns the server's processes as the operating system would report them. */
    ServerProcesses processes() {
        return new FakeProcesses(this);
    }

    // Methods that tests call.

    /**
     * Kills all processes and restores the fence, as the guard or a crash would. Returns true, because no process
     * remains.
     */
    boolean killBy(String cause) {
        synchronized (world) {
            if (isRunning()) {
                end(cause);
                world.changed();
            }
            fenceStands = directory == DataDirectory.PRESENT;
            return true;
        }
    }

    /** Simulates a client's write. Whether and when it is acknowledged depends on the standbys. */
    FakeCommit write(long bytes) {
        synchronized (world) {
            if (process != ServerProcess.PRIMARY || !admitsClients || hang.isOn()) {
                throw new AssertionError(node + " does not accept writes: " + this);
            }
            wal = wal.grownBy(bytes);
            FakeCommit commit = replication.committed(node, wal.end());
            world.changed();
            return commit;
        }
    }

    /** Returns true if this commit has been acknowledged to the client. */
    boolean hasAcknowledged(FakeCommit commit) {
        synchronized (world) {
            return replication.acknowledged().contains(commit);
        }
    }

    /** Returns true if the commit is visible to readers on this server. */
    boolean shows(FakeCommit commit) {
        synchronized (world) {
            return wal.holds(commit.at()) && !replication.isWaiting(commit);
        }
    }

    void delayReplay(boolean isDelayed) {
        synchronized (world) {
            replication.replayUpTo(Optional.of(wal.end().lsn()).filter(end -> isDelayed));
        }
    }

    /**
     * Returns the replication state, including acknowledgements and promises. The caller must hold the
     * {@link FakeServers} lock.
     */
    FakeReplication replication() {
        return replication;
    }

    /**
     * Acknowledges the commits that enough standbys have confirmed. {@link FakeServers} calls this method after WAL has
     * been transferred.
     */
    void acknowledge() {
        if (process == ServerProcess.PRIMARY) {
            replication.settle(world.streamingFrom(node));
        }
    }

    boolean streamsFrom(NodeId primary) {
        return isStreaming && upstream.equals(Optional.of(primary));
    }

    /** Returns true if this server's WAL includes the position. */
    boolean holds(WalPosition position) {
        synchronized (world) {
            return wal.holds(position);
        }
    }

    boolean isWritable() {
        synchronized (world) {
            return process == ServerProcess.PRIMARY;
        }
    }

    /** Returns true if the server is writable and accepts client connections. */
    boolean serves() {
        synchronized (world) {
            return process == ServerProcess.PRIMARY && admitsClients;
        }
    }

    boolean isRunning() {
        synchronized (world) {
            return process != ServerProcess.DOWN;
        }
    }

    boolean isStreaming() {
        synchronized (world) {
            return isStreaming;
        }
    }

    WalPosition end() {
        synchronized (world) {
            return wal.end();
        }
    }

    Optional<Long> postmaster() {
        synchronized (world) {
            return postmaster;
        }
    }

    /** Discards the last observation, so that the server is observed again soon although nothing has changed. */
    void forgetObservation() {
        synchronized (world) {
            lastObservation = Optional.empty();
        }
    }

    /** Returns true if a new observation would differ from the last one, so that the agent will take one soon. */
    boolean isObservationDue() {
        synchronized (world) {
            boolean hadProcess =
                    lastObservation.flatMap(ServerObservation::postmaster).isPresent();
            return (hadProcess || isRunning())
                    && lastObservation.filter(currentObservation()::equals).isEmpty();
        }
    }

    NodeId node() {
        return node;
    }

    @Override
    public String toString() {
        synchronized (world) {
            return node + ": " + directory + ", " + process + " "
                    + postmaster.map(String::valueOf).orElse("")
                    + " at " + wal.end()
                    + upstream.map(from -> ", upstream " + from).orElse("")
                    + (isStreaming ? ", streaming" : "") + (fenceStands ? "" : ", NO FENCE")
                    + (admitsClients ? ", open to clients" : "") + ", " + replication + ", starts " + starts()
                    + ", promotions " + promotions()
                    + ", ends " + terminations();
        }
    }

    /** Makes the standby stop requesting WAL until its next restart, regardless of its configuration. */
    void stopRequestingWal() {
        synchronized (world) {
            hasStoppedRequestingWal = true;
            isStreaming = false;
        }
    }

    /**
     * Copies all WAL from the upstream server; {@link FakeServers} calls this method. The WAL receiver starts only
     * after the local WAL has been replayed.
     */
    void receive() {
        Optional<FakePostgresServer> from = process == ServerProcess.IN_RECOVERY
                ? upstream.flatMap(name -> world.reachable(node, name))
                : Optional.empty();
        boolean mayReceive = !hasStoppedRequestingWal
                && (isStreaming || replication.hasReplayed(wal.end().lsn()));
        isStreaming = from.isPresent() && mayReceive && from.get().senders.send(wal, from.get().wal);
        if (isStreaming) {
            wal = from.orElseThrow().wal;
        }
    }

    private void end(String cause) {
        process = ServerProcess.DOWN;
        postmaster = Optional.empty();
        isStreaming = false;
        upstream = Optional.empty();
        admitsClients = false;
        fenceStands = true;
        replication.ended();
        hang.end();
        wasTerminated(cause);
    }

    private ServerObservation currentObservation() {
        boolean isStandby = process == ServerProcess.IN_RECOVERY;
        return hang.shown(new ServerObservation(
                directory,
                process,
                postmaster,
                systemIdentifier,
                replication.incarnation(),
                isRunning() ? Optional.of(wal.end()) : shutDownAt.filter(end -> wasPrimary),
                isStandby ? Optional.of(replication.replayed(wal.end().lsn())) : Optional.empty(),
                isStandby ? new ReceiverState(upstream, isStreaming, isStreaming) : ReceiverState.STOPPED,
                isStandby && replication.hasReplayed(wal.end().lsn()),
                isRunning() ? replication.epoch() : Epoch.NONE,
                process == ServerProcess.PRIMARY ? replication.shown(world.streamingFrom(node)) : Replication.NONE,
                fenceStands,
                false,
                isStandby ? replication.replayDelay() : Optional.empty(),
                admitsClients,
                false,
                "15"));
    }

    private <T> ActionResult<T> unlessFailing(Step step, Supplier<ActionResult<T>> call) {
        return steps.pass(step)
                .<ActionResult<T>>map(ActionResult::failedDueToData)
                .orElseGet(call);
    }

    private <T> ActionResult<T> locked(Supplier<ActionResult<T>> change) {
        freeze.hold();
        synchronized (world) {
            ActionResult<T> result = change.get();
            world.changed();
            return result;
        }
    }

    private <T> ActionResult<T> inRecovery(String operation, Supplier<ActionResult<T>> change) {
        return locked(() -> process == ServerProcess.IN_RECOVERY && !hang.refuses()
                ? change.get()
                : ActionResult.failed(operation + ": the server is not in recovery, or refuses the agent: " + process));
    }

    private ActionResult<Void> running(String operation, Runnable change) {
        return locked(() -> {
            if (!isRunning() || hang.isSilent()) {
                return ActionResult.failed(operation + ": no server answers");
            }
            change.run();
            return ActionResult.done();
        });
    }
}

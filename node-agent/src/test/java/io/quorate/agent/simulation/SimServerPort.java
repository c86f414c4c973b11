package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.core.observation.VolumeState;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.FitnessSteps;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.PromiseInMemory;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.core.server.Upstream;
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
 * The operations that one agent performs on its {@link SimPostgres}. Operations take simulated time, during which any
 * event can occur, and some of them fail at random.
 */
public final class SimServerPort implements PostgresServer {
    private static final double FAILURE_PROBABILITY = 0.01;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final SimPostgres server;
    private final Disk disk;
    private final World world;
    private final SimThreads threads;
    private final Dice dice;
    private final SimLateAnswers answers;

    SimServerPort(SimPostgres server, World world, SimThreads threads, Dice dice) {
        this.server = server;
        this.disk = server.disk;
        this.world = world;
        this.threads = threads;
        this.dice = dice;
        this.answers = new SimLateAnswers(server, world, dice);
    }

    @Override
    public ServerObservation observe() {
        return answers.observe();
    }

    @Override
    public ServerObservation poll() {
        return answers.poll();
    }

    @Override
    public List<String> problems() {
        return List.of();
    }

    @Override
    public ActionResult<Void> initialise(Duration deadline) {
        return exclusively("initialise", () -> initialised());
    }

    private ActionResult<Void> initialised() {
        if (disk.directory != DataDirectory.EMPTY) {
            return ActionResult.failed("initialise: there is data");
        }
        disk.directory = DataDirectory.UNFINISHED;
        spendMillis(300, 1000);
        disk.directory = DataDirectory.PRESENT;
        disk.systemIdentifier = Optional.of(world.nextNumber());
        disk.setIncarnation(world.nextIncarnation(server.node));
        disk.isFenced = true;
        return ActionResult.done();
    }

    @Override
    public ActionResult<WalPosition> startFenced(Duration deadline) {
        return exclusively("startFenced", () -> startUp(deadline));
    }

    private ActionResult<WalPosition> startUp(Duration deadline) {
        spendMillis(20, 100);
        if (disk.directory != DataDirectory.PRESENT || server.isWritable()) {
            return ActionResult.failed("start: " + server);
        }
        if (!server.isRunning()) {
            server.start();
            spendMillis(50, 400);
        }
        if (!isSettled(deadline)) {
            return ActionResult.failed("start: " + server);
        }
        server.replay();
        if (server.upstream().isEmpty()) {
            server.stopReceiver();
        }
        return ActionResult.done(disk.flushedWal().end());
    }

    @Override
    public ActionResult<Void> restoreFence(Duration deadline) {
        disk.isFenced = true;
        return ActionResult.done();
    }

    @Override
    public ActionResult<WalPosition> stopReceiver(Epoch promised, Duration deadline) {
        return inRecovery("cut", () -> {
            // Persist the promise first. A crash after this step only leaves a promise that was never reported.
            disk.promise = disk.promise.raisedTo(promised);
            server.stopReceiver();
            spendMillis(5, 40);
            if (!isSettled(deadline)) {
                return ActionResult.failed("stop receiver: " + server);
            }
            server.replay();
            return ActionResult.done(disk.wal.end());
        });
    }

    /**
     * Waits until all received WAL has been flushed. A WAL receiver flushes what it has received when it exits
     * (walreceiver.c, WalRcvDie).
     */
    private boolean isSettled(Duration deadline) {
        return threads.await(() -> !isInRecovery() || server.flush(), POLL_INTERVAL, deadline) && isInRecovery();
    }

    @Override
    public ActionResult<Void> follow(Upstream upstream, Duration deadline) {
        return inRecovery("follow", () -> {
            if (server.upstream().equals(Optional.of(serverOf(upstream))) && disk.epoch.equals(upstream.epoch())) {
                disk.promise = disk.promise.readableAs(upstream.epoch());
            }
            if (!promiseAllows(upstream)) {
                return ActionResult.failed("follow: epoch " + disk.promise + " was promised");
            }
            world.walLoss().rejoins(server, "follows");
            server.follow(
                    serverOf(upstream),
                    upstream.epoch(),
                    Optional.of(upstream.epoch()).filter(name -> !upstream.isSource()));
            if (server.fitness.areReadsWithheld) {
                server.refuseClients();
            } else {
                server.admitClients();
            }
            return ActionResult.done();
        });
    }

    @Override
    public Optional<FitnessSteps> fitnessSteps() {
        return server.fitness.sortOrder.map(_ -> server.fitness);
    }

    @Override
    public ActionResult<Promoted> promote(
            Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline) {
        return exclusively("promote", () -> promoted(timeline, epoch, set, isLeaseSafe));
    }

    private ActionResult<Promoted> promoted(Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe) {
        Epoch before = disk.epoch;
        Optional<Long> postmaster = server.postmaster();
        if (!isInRecovery()) {
            return ActionResult.failed("promote: " + server);
        }
        server.refuseClients();
        disk.epoch = epoch;
        server.waitFor(set);
        server.listSlotsFor(set);
        spendMillis(10, 60);
        disk.isFenced = false;
        spendMillis(1, 20);
        if (!isLeaseSafe.getAsBoolean()) {
            return abortPromotion(before, "the lease is no longer safe");
        }
        if (!server.postmaster().equals(postmaster) || !isInRecovery()) {
            return abortPromotion(before, "the server was restarted or is not in recovery");
        }
        WalPosition fork = disk.wal.end();
        world.check().promotionCalled(server.node, epoch);
        // From here on the server completes the promotion by itself, even if the agent dies.
        server.simProcess().after(dice.millis(50, 600), () -> becomePrimary(timeline));
        boolean isDone = threads.await(
                () -> server.isWritable() || !server.postmaster().equals(postmaster),
                POLL_INTERVAL,
                Duration.ofSeconds(10));
        // A promotion that an earlier agent requested may have finished first, on another timeline.
        if (!isDone || !server.isWritable() || !disk.wal.timeline().equals(timeline)) {
            var _ = kill(Duration.ZERO);
            return abortPromotion(before, "the promotion did not complete");
        }
        disk.installFence();
        disk.isWithoutFence = world.parts().isFenceForgotten();
        spendMillis(5, 50);
        return ActionResult.done(new Promoted(timeline, fork.timeline(), fork.lsn()));
    }

    private ActionResult<Promoted> abortPromotion(Epoch before, String reason) {
        disk.installFence();
        disk.epoch = before;
        server.resetWaits();
        return ActionResult.failed("promote: " + reason + ": " + server);
    }

    private void becomePrimary(Timeline timeline) {
        if (server.writesHang()) {
            server.simProcess().after(dice.millis(50, 100), () -> becomePrimary(timeline));
        } else if (!server.isWritable()) {
            server.promoted(timeline);
            world.check().becameWritable(server);
        }
    }

    @Override
    public ActionResult<Lsn> applySync(Epoch epoch, SyncSet set, Duration deadline) {
        Optional<Long> postmaster = server.postmaster();
        spendMillis(5, 60);
        if (!answers(deadline) || !server.isWritable() || !disk.epoch.equals(epoch) || failsNow()) {
            return ActionResult.failed("apply: " + server);
        }
        world.parts().waitFor(server, set);
        server.listSlotsFor(set);
        world.check().policyStepCompleted(Moment.SET_CHANGE);
        spendMillis(5, 150);
        if (!server.postmaster().equals(postmaster) || server.isHung()) {
            return ActionResult.failed("apply: " + server);
        }
        world.check().policyStepCompleted(Moment.SET_VERIFICATION);
        return ActionResult.done(disk.wal.end().lsn());
    }

    @Override
    public ActionResult<Void> prepareForClients(Duration deadline) {
        return whileRunning("prepare", deadline, 20, 100, () -> {});
    }

    @Override
    public ActionResult<Void> admitClients(Duration deadline) {
        return whileRunning("admit", deadline, 5, 30, server::admitClients);
    }

    @Override
    public ActionResult<Void> reconcileSlots(Set<NodeId> standbys, Duration deadline) {
        return whileRunning("slots", deadline, 5, 30, () -> {});
    }

    @Override
    public ActionResult<List<PendingRestart>> reload(Duration deadline) {
        return whileRunning("reload", deadline, 5, 30, () -> {}) instanceof ActionResult.Failed<Void> failed
                ? ActionResult.failed(failed.reason())
                : ActionResult.done(List.of());
    }

    @Override
    public ActionResult<Void> checkpoint(Duration deadline) {
        return whileRunning("checkpoint", deadline, 20, 300, () -> {});
    }

    @Override
    public ActionResult<List<String>> uninterruptibleSessions(Duration deadline) {
        return ActionResult.done(List.of());
    }

    @Override
    public ActionResult<WalPosition> shutDown(Duration deadline) {
        return exclusively("shutDown", () -> stopped(deadline));
    }

    @Override
    public ActionResult<WalPosition> stopFast(Duration deadline) {
        return server.isRunning() ? exclusively("stopFast", () -> stopped(deadline)) : shutdownPosition();
    }

    private ActionResult<WalPosition> stopped(Duration deadline) {
        spendMillis(20, 200);
        server.stop();
        if (!threads.await(() -> !server.isRunning(), POLL_INTERVAL, deadline)) {
            return ActionResult.failed("stop: the server is still running: " + server);
        }
        spendMillis(5, 20);
        return shutdownPosition();
    }

    private ActionResult<WalPosition> shutdownPosition() {
        return disk.shutDownAt
                .map(ActionResult::done)
                .orElseGet(() -> ActionResult.failed("stop: the server was not shut down cleanly: " + server));
    }

    @Override
    public ActionResult<UpstreamAnswer> queryUpstream(Upstream from, Duration deadline) {
        return inRecovery("ask", () -> {
            if (!server.isStreaming()) {
                // A WAL receiver flushes what it has written before it exits.
                server.flush();
            }
            Verdict verdict = source(from)
                    .map(source -> disk.wal.isPrefixOf(source.disk.flushedWal()) ? Verdict.FITS : Verdict.DIVERGED)
                    .orElse(Verdict.NOT_KNOWN);
            Optional<Lsn> fork = source(from).flatMap(source -> disk.wal.forkFrom(source.disk.flushedWal()));
            return ActionResult.done(new UpstreamAnswer(from.epoch(), disk.wal.end(), verdict, verdict.name(), fork));
        });
    }

    @Override
    public ActionResult<Void> cloneFrom(Upstream from, Duration deadline, Runnable begins) {
        return exclusively("cloneFrom", () -> cloned(from, begins));
    }

    private ActionResult<Void> cloned(Upstream from, Runnable begins) {
        begins.run();
        return copy(from, "clone", 500, 3000);
    }

    @Override
    public ActionResult<Void> rewindTo(Upstream from, Duration deadline) {
        return exclusively("rewindTo", () -> rewound(from));
    }

    private ActionResult<Void> rewound(Upstream from) {
        if (!promiseAllows(from)) {
            return ActionResult.failed("rewind: epoch " + disk.promise + " was promised");
        }
        Optional<Wal> theirs = source(from).map(source -> source.disk.flushedWal());
        if (theirs.isPresent()) {
            world.walLoss().rejoins(server, "is rewound");
        }
        boolean isFit = disk.directory == DataDirectory.PRESENT
                && !server.isWritable()
                && theirs.filter(disk.wal::isPrefixOf).isPresent();
        ActionResult<Void> done = isFit ? stopped() : copy(from, "rewind", 200, 1200);
        if (done instanceof ActionResult.Done<Void>) {
            server.start();
            server.follow(serverOf(from), from.epoch(), Optional.empty());
        }
        return done;
    }

    /** Simulates a rewind that has nothing to undo. The server is stopped and the data directory is unchanged. */
    private ActionResult<Void> stopped() {
        if (server.isRunning()) {
            server.kill();
        }
        spendMillis(200, 1200);
        return ActionResult.done();
    }

    private ActionResult<Void> copy(Upstream from, String what, double minMillis, double maxMillis) {
        if (server.isWritable() || source(from).isEmpty()) {
            return ActionResult.failed(what + ": " + from.node() + " is unreachable, or " + server);
        }
        if (server.isRunning()) {
            server.kill();
        }
        Wal begun = source(from).orElseThrow().disk.wal;
        world.walLoss().overwrites(server, begun);
        disk.directory = world.parts().isCopyUnmarked() ? disk.directory : DataDirectory.UNFINISHED;
        disk.isHalfCopied = true;
        spendMillis(minMillis, maxMillis);
        Optional<SimPostgres> source = source(from);
        if (source.isEmpty() || !begun.isPrefixOf(source.get().disk.wal) || failsNow()) {
            return ActionResult.failed(what + ": " + from.node() + " went away");
        }
        disk.copy(source.get().disk, world.nextIncarnation(server.node));
        disk.volumes = VolumeState.COMPLETE;
        return ActionResult.done();
    }

    /** Withdraws a promise that the Raft log has forgotten, as the promise file does, but without awaiting a renewal. */
    private boolean promiseAllows(Upstream upstream) {
        Epoch epoch = upstream.epoch();
        boolean isHeld = world.host(server.node)
                .raft()
                .applied()
                .state()
                .lease()
                .filter(lease -> lease.epoch().equals(epoch) && !lease.isSuspected())
                .isPresent();
        if (isHeld
                && disk.promise
                        .known()
                        .filter(promise -> promise.followsEndOf(epoch))
                        .isPresent()) {
            if (!world.raft().hasForked()) {
                throw new Violation("a promise is withdrawn although the Raft log is intact: " + server);
            }
            disk.promise = PromiseInMemory.NONE.raisedTo(epoch);
        }
        return disk.promise.allows(upstream);
    }

    private static NodeId serverOf(Upstream upstream) {
        return upstream.isSource() ? new NodeId(upstream.host()) : upstream.node();
    }

    private Optional<SimPostgres> source(Upstream from) {
        return world.postgres(serverOf(from))
                .filter(SimPostgres::takesWrites)
                .filter(source -> world.network().reachesPort(server.node, source.node, false));
    }

    @Override
    public boolean kill(Duration deadline) {
        if (server.isRunning()) {
            server.kill();
        }
        disk.installFence();
        return true;
    }

    /** Runs a long operation and checks that no other long operation is in progress on the same server. */
    <T> ActionResult<T> exclusively(String what, Supplier<ActionResult<T>> operation) {
        if (!disk.runningOperation.isEmpty()) {
            throw new Violation(what + " while " + disk.runningOperation + " is under way: " + server);
        }
        disk.runningOperation = what;
        try {
            return operation.get();
        } finally {
            disk.runningOperation = "";
        }
    }

    private boolean isInRecovery() {
        return server.process() == ServerProcess.IN_RECOVERY && !server.isHung();
    }

    private <T> ActionResult<T> inRecovery(String what, Supplier<ActionResult<T>> change) {
        spendMillis(3, 40);
        return isInRecovery() && !failsNow() ? change.get() : ActionResult.failed(what + ": " + server);
    }

    private ActionResult<Void> whileRunning(
            String what, Duration deadline, double minMillis, double maxMillis, Runnable change) {
        spendMillis(minMillis, maxMillis);
        if (!answers(deadline) || failsNow()) {
            return ActionResult.failed(what + ": " + server);
        }
        change.run();
        return ActionResult.done();
    }

    /**
     * Waits while the server hangs, until the server is killed or the operation times out. Returns true if the server
     * responds.
     */
    private boolean answers(Duration deadline) {
        return threads.await(() -> !server.isRunning() || !server.isStuck(), POLL_INTERVAL, deadline)
                && server.isRunning();
    }

    private boolean failsNow() {
        return world.areErrorsOn() && dice.happens(FAILURE_PROBABILITY);
    }

    /** Lets time pass between two steps of an operation. In some runs the agent may also stall here for a long time. */
    void spendMillis(double minMillis, double maxMillis) {
        if (world.areErrorsOn() && dice.happens(world.machines().stallProbability())) {
            threads.stall(dice.millis(500, 15_000));
        }
        threads.pause(dice.usuallyMillis(minMillis, maxMillis) + answers.delay());
    }
}

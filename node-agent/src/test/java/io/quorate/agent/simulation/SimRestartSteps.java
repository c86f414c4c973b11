package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Extends a {@link SimServerPort} with the starts of a primary that skip recovery. Time passes after each step,
 * so a fault can occur between any two of them.
 */
public final class SimRestartSteps extends ServerWrapper implements RestartSteps {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
    private static final Duration OTHER_START_TIMEOUT = Duration.ofSeconds(5);

    private final SimServerPort port;
    private final Host host;
    private final SimPostgres server;
    private final Disk disk;
    private final World world;
    private final SimThreads threads;

    SimRestartSteps(SimServerPort port, Host host, World world, SimThreads threads) {
        super(port);
        this.port = port;
        this.host = host;
        this.server = host.postgres();
        this.disk = server.disk;
        this.world = world;
        this.threads = threads;
    }

    @Override
    public Optional<RestartSteps> restartSteps() {
        return Optional.of(this);
    }

    @Override
    public ActionResult<WalPosition> stopForRestart(Duration deadline) {
        if (!has(RestartBug.LOCKED_ONLY_AFTER_THE_STOP)) {
            // The stop is safe without the lock.
            ActionResult<Void> _ = port.exclusively("stopForRestart", this::lock);
        }
        return port.stopFast(deadline);
    }

    @Override
    public ActionResult<Void> startAsPrimary(WalPosition served, BooleanSupplier isLeaseSafe, Duration deadline) {
        return port.exclusively("startAsPrimary", () -> finish(start(served, isLeaseSafe, deadline), () -> {}));
    }

    private ActionResult<Void> finish(ActionResult<Void> result, Runnable undo) {
        if (result instanceof ActionResult.Failed<Void>) {
            var _ = port.kill(Duration.ZERO);
            undo.run();
        }
        unlock();
        return result;
    }

    @Override
    public ActionResult<Optional<WalPosition>> lockCleanShutdown(Duration deadline) {
        Optional<WalPosition> end = cleanShutdown().filter(_ -> disk.hasUnloggedTables);
        if (end.isPresent()) {
            ActionResult<Void> _ = port.exclusively("lockCleanShutdown", this::lock);
        }
        return ActionResult.done(end);
    }

    @Override
    public ActionResult<Optional<WalPosition>> holdCleanShutdown(Duration deadline) {
        return lockCleanShutdown(deadline);
    }

    private Optional<WalPosition> cleanShutdown() {
        return Optional.of(disk.wal.end())
                .filter(_ -> !server.isRunning()
                        && (disk.snapshot().isShutDownAsPrimary()
                                || (has(RestartBug.ANY_STATE_ACCEPTED) && disk.mayHaveHalfWrittenTables)));
    }

    @Override
    public ActionResult<Void> promiseWhileDown(Epoch promised, WalPosition end, Duration deadline) {
        disk.promise = disk.promise.raisedTo(promised);
        port.spendMillis(5, 30);
        return requireCleanShutdown(end);
    }

    private ActionResult<Void> requireCleanShutdown(WalPosition end) {
        return cleanShutdown().equals(Optional.of(end))
                ? ActionResult.done()
                : ActionResult.failed("the data has changed since its shutdown: " + server);
    }

    @Override
    public ActionResult<Promoted> promoteWithoutRecovery(
            WalPosition end, Timeline timeline, Epoch epoch, BooleanSupplier isLeaseSafe, Duration deadline) {
        ActionResult<Void> result = port.exclusively("promoteWithoutRecovery", () -> {
            ActionResult<Void> checked =
                    lock() instanceof ActionResult.Failed<Void> failed ? failed : requireCleanShutdown(end);
            if (checked instanceof ActionResult.Failed<Void>) {
                return finish(checked, () -> {});
            }
            Runnable undo = switchTimeline(timeline, epoch);
            completed(Moment.CONTROL_FILE_CHECK);
            return finish(start(disk.snapshot().checkpoint(), isLeaseSafe, deadline), undo);
        });
        return result instanceof ActionResult.Failed<Void> failed
                ? ActionResult.failed(failed.reason())
                : ActionResult.done(new Promoted(timeline, end.timeline(), end.lsn()));
    }

    /** Begins the timeline on the stopped server. Returns the action that reverts this unless a server has run since. */
    private Runnable switchTimeline(Timeline timeline, Epoch epoch) {
        Wal oldWal = disk.wal;
        Epoch oldEpoch = disk.epoch;
        Optional<WalPosition> oldShutdown = disk.shutDownAt;
        disk.epoch = epoch;
        disk.wal = disk.wal.promotedTo(timeline, epoch.number());
        boolean wasHalfWritten = disk.mayHaveHalfWrittenTables;
        disk.shutDown(true);
        // The agent writes a shutdown checkpoint, but flushes no table.
        disk.mayHaveHalfWrittenTables = wasHalfWritten;
        return () -> {
            if (disk.shutDownAt.isPresent()) {
                disk.wal = oldWal;
                disk.flush();
                disk.epoch = oldEpoch;
                disk.shutDownAt = oldShutdown;
            }
        };
    }

    private ActionResult<Void> lock() {
        if (!has(RestartBug.NO_START_LOCK)) {
            disk.lockStarts(!has(RestartBug.LOCK_NOT_SYNCED));
        }
        completed(Moment.START_LOCK);
        if (has(RestartBug.EARLIER_START_IGNORED) || !host.manualStarts().isUnderWay()) {
            return ActionResult.done();
        }
        world.restarts().reached(RestartSituation.EARLIER_START_AWAITED);
        return threads.await(() -> !host.manualStarts().isUnderWay(), POLL_INTERVAL, OTHER_START_TIMEOUT)
                ? ActionResult.done()
                : ActionResult.failed("start: another postmaster is still starting");
    }

    private ActionResult<Void> start(WalPosition served, BooleanSupplier isLeaseSafe, Duration deadline) {
        if (lock() instanceof ActionResult.Failed<Void> failed) {
            return failed;
        }
        DiskSnapshot data = disk.revertedTo.orElseGet(disk::snapshot);
        if (server.isRunning() || !isOwnShutdown(data, served)) {
            boolean isReverted = disk.revertedTo.isPresent();
            world.restarts().reached(isReverted ? RestartSituation.REVERTED_DATA : RestartSituation.UNCLEAN_DATA);
            return ActionResult.failed("start: the data is not as the primary's shutdown left it: " + server);
        }
        completed(Moment.CONTROL_FILE_CHECK);
        if (server.isRunning()) {
            return ActionResult.failed("start: " + server);
        }
        server.createHeldProcess();
        Optional<Long> postmaster = server.postmaster();
        if (!release(postmaster, data, isLeaseSafe)) {
            return ActionResult.failed("start: the lease is no longer safe, or the process has exited");
        }
        completed(Moment.LAUNCH);
        boolean isReady = threads.await(() -> server.process() != ServerProcess.STARTING, POLL_INTERVAL, deadline);
        return isReady && server.isWritable() && server.postmaster().equals(postmaster)
                ? ActionResult.done()
                : ActionResult.failed("start: " + server);
    }

    private boolean isOwnShutdown(DiskSnapshot data, WalPosition served) {
        WalPosition checkpoint = data.checkpoint();
        return (data.isShutDownAsPrimary() || has(RestartBug.ANY_STATE_ACCEPTED))
                && checkpoint.timeline().equals(served.timeline())
                && !served.lsn().isAfter(checkpoint.lsn());
    }

    /** Removes the fence, checks the lease, and lets the held process continue. Returns false if it does not. */
    private boolean release(Optional<Long> postmaster, DiskSnapshot data, BooleanSupplier isLeaseSafe) {
        boolean isReleased = false;
        try {
            completed(Moment.HELD_PROCESS);
            disk.removeFence();
            completed(Moment.FENCE_REMOVAL);
            if (!isLeaseSafe.getAsBoolean()) {
                world.restarts().reached(RestartSituation.LEASE_NOT_SAFE);
                return false;
            }
            completed(Moment.LEASE_CHECK);
            isReleased = server.postmaster().equals(postmaster);
            if (isReleased) {
                server.continueHeldProcess(data);
            }
            return isReleased;
        } finally {
            // This also runs when the agent is killed, which closes the pipe on which the process waits.
            if (!isReleased && server.postmaster().equals(postmaster)) {
                server.kill();
            }
        }
    }

    private void unlock() {
        if (has(RestartBug.UNLOCKED_BEFORE_THE_FENCE)) {
            disk.isStartLocked = false;
            completed(Moment.UNLOCK);
        }
        port.spendMillis(5, 30);
        disk.installFence();
        disk.isFenceSynced |= !has(RestartBug.FENCE_NOT_SYNCED);
        completed(Moment.FENCE_RETURN);
        disk.isStartLocked = false;
        completed(Moment.UNLOCK);
    }

    private void completed(Moment step) {
        world.check().restartStepCompleted(step);
        port.spendMillis(5, 30);
    }

    private boolean has(RestartBug bug) {
        return world.parts().has(bug);
    }

    // The first operation after an abandoned restart is one of these three.

    @Override
    public ActionResult<WalPosition> startFenced(Duration deadline) {
        removeLeftoverLock();
        return super.startFenced(deadline);
    }

    @Override
    public ActionResult<Void> restoreFence(Duration deadline) {
        removeLeftoverLock();
        return super.restoreFence(deadline);
    }

    @Override
    public ActionResult<Lsn> applySync(Epoch epoch, SyncSet set, Duration deadline) {
        removeLeftoverLock();
        return super.applySync(epoch, set, deadline);
    }

    private void removeLeftoverLock() {
        if (disk.isStartLocked) {
            world.restarts().reached(RestartSituation.LEFTOVER_LOCK);
            disk.installFence();
            disk.isFenceSynced = true;
            disk.isStartLocked = false;
        }
    }
}

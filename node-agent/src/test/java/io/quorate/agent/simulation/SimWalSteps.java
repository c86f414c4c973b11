package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.core.server.WalSteps;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Extends a simulated server with the operations that detect lost WAL. They take time only if they have to wait, and
 * draw no random values.
 */
public final class SimWalSteps extends ServerWrapper implements WalSteps {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
    private static final long WRITE_INTERVAL = 1_000 * Dice.MS;

    private final SimPostgres server;
    private final Disk disk;
    private final World world;
    private final SimThreads threads;
    private final SimProcess agent;
    private Optional<FlushedWal> latest;
    private boolean isWriteDue;
    private long nextWrite;

    SimWalSteps(PostgresServer port, SimPostgres server, World world, SimThreads threads, SimProcess agent) {
        super(port);
        this.server = server;
        this.disk = server.disk;
        this.world = world;
        this.threads = threads;
        this.agent = agent;
        this.latest = disk.flushRecord;
    }

    @Override
    public Optional<WalSteps> walSteps() {
        return Optional.of(this);
    }

    @Override
    public Optional<FlushedWal> flushed() {
        return latest;
    }

    @Override
    public void recordFlushed(FlushedWal flushed) {
        latest = Optional.of(flushed);
        if (!isWriteDue) {
            isWriteDue = true;
            agent.after(Math.max(0, nextWrite - world.events().now()), this::write);
        }
    }

    private void write() {
        isWriteDue = false;
        nextWrite = world.events().now() + WRITE_INTERVAL;
        disk.flushRecord = latest;
    }

    @Override
    public List<WalPosition> forksOf(Timeline timeline) {
        return disk.wal.timeline().equals(timeline) ? disk.wal.forks() : List.of();
    }

    @Override
    public Optional<Incarnation> damagedIncarnation() {
        return disk.incarnation.filter(any -> disk.isMarkedDamaged);
    }

    @Override
    public ActionResult<Void> markDamaged() {
        world.trace(server.node + " marks its data directory as damaged");
        disk.setIncarnation(world.nextIncarnation(server.node));
        disk.isMarkedDamaged = true;
        return ActionResult.done();
    }

    @Override
    public ActionResult<Void> acceptDamage() {
        disk.isMarkedDamaged = false;
        return ActionResult.done();
    }

    @Override
    public ActionResult<Void> finishReplay(BooleanSupplier isLeaseSafe, Duration stallLimit) {
        if (!isInRecovery()) {
            return ActionResult.failed("promote: " + server);
        }
        server.refuseClients();
        server.finishReplay();
        return ActionResult.done();
    }

    @Override
    public ActionResult<Optional<WalPosition>> recoveryEnd(Duration stableFor, Duration deadline) {
        Optional<Long> postmaster = server.postmaster();
        if (!stableFor.isZero()) {
            threads.pause(stableFor.toNanos());
        }
        boolean hasEnded = threads.await(
                () -> !isInRecovery() || server.isStreaming() || server.hasReplayedAll(), POLL_INTERVAL, deadline);
        if (!hasEnded || !isInRecovery() || !server.postmaster().equals(postmaster)) {
            return ActionResult.failed("check the WAL: " + server);
        }
        return ActionResult.done(
                server.isStreaming()
                        ? Optional.empty()
                        : Optional.of(disk.flushedWal().end()));
    }

    /** Returns false, because a simulated record is always flushed as a whole. */
    @Override
    public ActionResult<Boolean> isInsideRecord(WalPosition start, Lsn flushed, Duration deadline) {
        return ActionResult.done(false);
    }

    @Override
    public ActionResult<Map<NodeId, WalPosition>> positionsOf(List<Upstream> standbys, Duration deadline) {
        Map<NodeId, WalPosition> positions = new TreeMap<>();
        boolean timesOut = false;
        for (Upstream standby : standbys) {
            Host host = world.host(standby.node());
            SimPostgres other = host.postgres();
            if (other.respondsTo(server)) {
                positions.put(other.node, other.disk.flushedWal().end());
            } else {
                // A reachable host on which PostgreSQL is down refuses the connection at once.
                timesOut |= other.isRunning()
                        || host.isOff()
                        || host.isSuspended()
                        || !world.network().isOpenBothWays(server.node, other.node);
            }
        }
        if (timesOut) {
            threads.pause(deadline.toNanos());
        }
        return ActionResult.done(positions);
    }

    private boolean isInRecovery() {
        return server.process() == ServerProcess.IN_RECOVERY && !server.isHung();
    }
}

package io.quorate.agent.core.loop.eager;

import io.quorate.agent.core.observation.DetectorResult;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.SuspicionSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The failure detector. It monitors the heartbeats of the lease holder or, on the holder itself, those of the other
 * nodes. It sends no probes while heartbeats arrive. Without eager failover, status reports may be infrequent, so it
 * starts only when a renewal is overdue. Confined to the loop thread.
 */
public final class SuspicionMonitor implements AutoCloseable {
    /**
     * With eager failover, every node sends its status in the first loop iteration after this interval, so a silence of
     * 1 s means four missed reports.
     */
    public static final Duration REPORT_INTERVAL = Duration.ofMillis(200);

    private static final Duration SUSPICIOUS = Duration.ofMillis(500);

    /** How late a renewal must be before the holder is watched closely. */
    public static final Duration OVERDUE = Duration.ofMillis(250);

    /**
     * If an iteration took longer than this, apart from a planned sleep, the agent itself was stalled and may have
     * missed heartbeats.
     */
    private static final Duration MAX_ITERATION_TIME = Duration.ofMillis(400);

    /** How long the WAL position must be unchanged to count as stalled, while the server is polled frequently. */
    private static final Duration WAL_STALL_TIME = Duration.ofMillis(300);

    /** How long the WAL position must be unchanged to count as stalled, while the server is polled twice a second. */
    private static final Duration WAL_STALL_TIME_SLOW_POLLING = Duration.ofMillis(600);

    private final NodeId self;
    private final PrimaryProbe probe;
    private final Supplier<Map<NodeId, SeenStatus>> others;
    private final LongSupplier nanoTime;
    private final SuspicionTimeout suspicionTimeout = new SuspicionTimeout();
    private final UnchangedTimer lease = new UnchangedTimer();
    private final UnchangedTimer suspicion = new UnchangedTimer();
    private final UnchangedTimer wal = new UnchangedTimer();

    private long lastIteration;
    private long plannedSleepNanos;
    private long listensSince;
    private boolean isSuspicious;

    /**
     * The epoch and renewal count of the lease at the time when this node, as its holder, lost contact with all other
     * nodes.
     */
    private Optional<LeaseProgress> isolatedAt = Optional.empty();

    private record LeaseProgress(Epoch epoch, long renewals) {}

    /**
     * Creates the failure detector.
     *
     * @param thread runs the probes of the primary's postmaster, and is shut down when this object is closed
     * @param loop delivers the probe results to the loop thread
     */
    public SuspicionMonitor(
            NodeId self,
            Optional<SuspicionSteps> steps,
            Supplier<Map<NodeId, SeenStatus>> others,
            ExecutorService thread,
            Executor loop,
            LongSupplier nanoTime) {
        this.self = self;
        this.probe = new PrimaryProbe(steps, thread, loop);
        this.others = others;
        this.nanoTime = nanoTime;
        lastIteration = nanoTime.getAsLong();
        listensSince = lastIteration;
    }

    /**
     * Updates the failure detector and returns its findings. The control loop calls this method in every iteration.
     *
     * @param server the latest observation of the local server, or empty before the first one
     */
    public DetectorResult update(ClusterState state, Optional<ServerObservation> server) {
        long now = nanoTime.getAsLong();
        Optional<Duration> timeout = suspicionTimeout.currentTimeout(state, now);
        Optional<Lease> held =
                state.lease().filter(any -> state.obstacleToSuspicion().isEmpty());
        listensSince = held.isEmpty() || now - lastIteration - plannedSleepNanos > MAX_ITERATION_TIME.toNanos()
                ? now
                : listensSince;
        lastIteration = now;
        Optional<LeaseProgress> count = held.map(each -> new LeaseProgress(each.epoch(), each.renewals()));
        Duration silence = held.isEmpty() ? Duration.ZERO : silence(state, held.get(), lease.observe(count, now), now);
        boolean isOn = state.settings().eagerFailover();
        boolean isSilent = silence.compareTo(SUSPICIOUS) >= 0;
        boolean isWalStalled = wal.observe(server.map(SuspicionMonitor::progress), now)
                        .compareTo(isOn ? WAL_STALL_TIME : WAL_STALL_TIME_SLOW_POLLING)
                >= 0;
        isSuspicious = isOn && isSilent;

        boolean isHolder = held.filter(each -> each.holder().equals(self)).isPresent();
        boolean isIsolated = isOn
                && isHolder
                && isWalStalled
                && couldBeReplaced(state)
                && silence.compareTo(SuspicionTimeout.MINIMUM) >= 0;
        isolatedAt = isIsolated || isolatedAt.equals(count) ? count : Optional.empty();
        boolean isMissed = isPrimaryUnreachable(state, server, isSilent && !isHolder, now)
                && isWalStalled
                && hasReplayedAll(server);
        Duration sinceSuspicion = suspicion.observe(state.suspectedAtRenewal(), now);
        return new DetectorResult(
                isHolder ? Duration.ZERO : silence,
                timeout,
                state.suspectedAtRenewal().isPresent() ? sinceSuspicion : Duration.ZERO,
                held.map(Lease::epoch).filter(epoch -> isMissed),
                isolatedAt.isPresent());
    }

    /** Records by how much the loop will wait longer than its usual tick, so that the wait is not mistaken for a stall. */
    public void expectSleep(Duration time) {
        plannedSleepNanos = Math.max(0, time.toNanos());
    }

    /**
     * Returns true if a decision is about to depend on whether WAL advances, so that the server should be polled
     * frequently.
     */
    public boolean isSuspicious() {
        return isSuspicious;
    }

    /**
     * Returns how long the lease holder has been silent or, on the holder itself, how long all other nodes have been
     * silent.
     */
    private Duration silence(ClusterState state, Lease held, Duration sinceRenewal, long now) {
        ClusterSettings settings = state.settings();
        boolean isOwn = held.holder().equals(self);
        if (!settings.eagerFailover()
                && (isOwn || sinceRenewal.compareTo(settings.renewalInterval().plus(OVERDUE)) < 0)) {
            return Duration.ZERO;
        }
        Stream<Duration> reports = others.get().entrySet().stream()
                .filter(other -> isOwn || other.getKey().equals(held.holder()))
                .map(other -> other.getValue().age());
        return Stream.concat(reports, Stream.of(sinceRenewal, Duration.ofNanos(now - listensSince)))
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    private boolean isPrimaryUnreachable(
            ClusterState state, Optional<ServerObservation> server, boolean isHolderSilent, long now) {
        if (isHolderSilent
                && server.filter(seen -> seen.process() == ServerProcess.IN_RECOVERY)
                        .isPresent()) {
            Upstream primary = Upstream.of(state, others.get());
            return probe.isSilent(primary, state.layout().areRemote(self, primary.node()), now);
        }
        probe.reset();
        return false;
    }

    /**
     * Returns true if an early election could replace the lease holder, so that sessions are not terminated for an
     * election that cannot happen. False alarms are ignored here, because another coordinator would not know about
     * them.
     */
    private static boolean couldBeReplaced(ClusterState state) {
        ClusterSettings settings = state.settings();
        int standbys =
                state.established().map(record -> record.members().size()).orElse(0);
        return (settings.durability() != Durability.STRICT || standbys > settings.acknowledgements())
                && state.lease()
                        .filter(held -> SuspicionTimeout.isRecentlyGranted(held, settings))
                        .isEmpty();
    }

    /**
     * Returns true if the standby has replayed all of its local WAL. If the WAL receiver is stopped earlier, the
     * standby receives nothing until replay finishes, even if the suspicion soon turns out to be false.
     */
    private static boolean hasReplayedAll(Optional<ServerObservation> server) {
        return server.filter(ServerObservation::isLocalReplayFinished).isPresent();
    }

    /**
     * Returns a value that changes when WAL advances: the position received by a standby, or the positions confirmed to
     * a primary.
     */
    private static Object progress(ServerObservation seen) {
        return seen.process() == ServerProcess.PRIMARY
                ? List.of(seen.replication().configured(), seen.replication().standbys())
                : seen.position();
    }

    @Override
    public void close() {
        probe.close();
    }
}

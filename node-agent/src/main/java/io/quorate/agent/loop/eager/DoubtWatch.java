package io.quorate.agent.loop.eager;

import io.quorate.agent.observation.Hearing;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.postgres.DoubtSteps;
import io.quorate.agent.postgres.Upstream;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Comparator;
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
public final class DoubtWatch implements AutoCloseable {
    /**
     * With eager failover, every node sends its status in the first loop iteration after this interval, so a silence of
     * 1 s means four missed reports.
     */
    public static final Duration BETWEEN_REPORTS = Duration.ofMillis(200);

    private static final Duration SUSPICIOUS = Duration.ofMillis(500);
    private static final Duration OVERDUE = Duration.ofMillis(250);

    /**
     * The loop runs ten times a second. If an iteration took longer than this, the agent itself was stalled and may
     * have missed heartbeats.
     */
    private static final Duration LONGEST_TURN = Duration.ofMillis(400);

    /** How long the WAL position must be unchanged to count as stalled, while the server is polled frequently. */
    private static final Duration STILL = Duration.ofMillis(300);

    /** How long the WAL position must be unchanged to count as stalled, while the server is polled twice a second. */
    private static final Duration STILL_UNHURRIED = Duration.ofMillis(600);

    private final NodeId self;
    private final PrimaryProbe probe;
    private final Supplier<Map<NodeId, SeenStatus>> others;
    private final LongSupplier nanoTime;
    private final Patience patience = new Patience();
    private final Unchanged lease = new Unchanged();
    private final Unchanged doubt = new Unchanged();
    private final Unchanged wal = new Unchanged();

    private long lastTurn;
    private long listensSince;
    private boolean isSuspicious;

    /**
     * The epoch and renewal count of the lease at the time when this node, as its holder, lost contact with all other
     * nodes.
     */
    private Optional<Count> unheardAt = Optional.empty();

    private record Count(Epoch epoch, long renewals) {}

    /**
     * Creates the failure detector.
     *
     * @param thread runs the probes of the primary's postmaster, and is shut down when this object is closed
     * @param loop delivers the probe results to the loop thread
     */
    public DoubtWatch(
            NodeId self,
            Optional<DoubtSteps> steps,
            Supplier<Map<NodeId, SeenStatus>> others,
            ExecutorService thread,
            Executor loop,
            LongSupplier nanoTime) {
        this.self = self;
        this.probe = new PrimaryProbe(steps, thread, loop);
        this.others = others;
        this.nanoTime = nanoTime;
        lastTurn = nanoTime.getAsLong();
        listensSince = lastTurn;
    }

    /**
     * Updates the failure detector and returns its findings. The control loop calls this method in every iteration.
     *
     * @param server the latest observation of the local server, or empty before the first one
     */
    public Hearing turn(ClusterState state, Optional<ServerObservation> server) {
        long now = nanoTime.getAsLong();
        Optional<Duration> longest = patience.of(state, now);
        Optional<Lease> held =
                state.lease().filter(any -> state.obstacleToDoubt().isEmpty());
        listensSince = held.isEmpty() || now - lastTurn > LONGEST_TURN.toNanos() ? now : listensSince;
        lastTurn = now;
        Optional<Count> count = held.map(each -> new Count(each.epoch(), each.renewals()));
        Duration silence = held.isEmpty() ? Duration.ZERO : silence(state, held.get(), lease.after(count, now), now);
        boolean isOn = state.settings().eagerFailover();
        boolean isSilent = silence.compareTo(SUSPICIOUS) >= 0;
        boolean isStill =
                wal.after(server.map(DoubtWatch::progress), now).compareTo(isOn ? STILL : STILL_UNHURRIED) >= 0;
        isSuspicious = isOn && isSilent;

        boolean isHolder = held.filter(each -> each.holder().equals(self)).isPresent();
        boolean isAlone =
                isOn && isHolder && isStill && couldBeReplaced(state) && silence.compareTo(Patience.SHORTEST) >= 0;
        unheardAt = isAlone || unheardAt.equals(count) ? count : Optional.empty();
        boolean isMissed = misses(state, server, isSilent && !isHolder, now) && isStill && hasReplayedAll(server);
        Duration sinceDoubt = doubt.after(state.doubtedAt(), now);
        return new Hearing(
                isHolder ? Duration.ZERO : silence,
                longest,
                state.doubtedAt().isPresent() ? sinceDoubt : Duration.ZERO,
                held.map(Lease::epoch).filter(epoch -> isMissed),
                unheardAt.isPresent());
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

    private boolean misses(ClusterState state, Optional<ServerObservation> server, boolean isHolderSilent, long now) {
        if (isHolderSilent
                && server.filter(seen -> seen.process() == ServerProcess.IN_RECOVERY)
                        .isPresent()) {
            return probe.isSilent(Upstream.of(state, others.get()), now);
        }
        probe.forget();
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
                        .filter(held -> Patience.isYoung(held, settings))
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
        return seen.process() == ServerProcess.PRIMARY ? seen.replication() : seen.position();
    }

    @Override
    public void close() {
        probe.close();
    }
}

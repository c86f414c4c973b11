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
 * Listens for the holder of the lease, or as its holder for the others. As long as they are heard it sends nothing. Without eager failover it begins
 * only when a renewal is overdue, since reports may be rare then. Owned by the loop thread.
 */
public final class DoubtWatch implements AutoCloseable {
    /** With eager failover every node reports at the first turn after so long: a silence of 1 s is four that are missing. */
    public static final Duration BETWEEN_REPORTS = Duration.ofMillis(200);

    private static final Duration SUSPICIOUS = Duration.ofMillis(500);
    private static final Duration OVERDUE = Duration.ofMillis(250);

    /** The loop turns ten times a second. Who stood still for longer has not listened. */
    private static final Duration LONGEST_TURN = Duration.ofMillis(400);

    /** Without WAL, while the server is looked at often. */
    private static final Duration STILL = Duration.ofMillis(300);

    /** The same while it is looked at twice a second. */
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

    /** The lease as it was when nobody answered its holder. */
    private Optional<Count> unheardAt = Optional.empty();

    private record Count(Epoch epoch, long renewals) {}

    /**
     * @param thread for questions to the primary's postmaster; it is closed with this
     * @param loop takes their answers to the loop thread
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

    /** @param server as it was seen last; empty before the first look */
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

    /** Whether WAL moves is about to decide something: the server is worth many looks. */
    public boolean isSuspicious() {
        return isSuspicious;
    }

    /** Of the holder; for the holder itself, of all others. */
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

    /** Sessions are not ended for an election that cannot come. False alarms do not count here: another coordinator knows of none. */
    private static boolean couldBeReplaced(ClusterState state) {
        ClusterSettings settings = state.settings();
        int standbys =
                state.established().map(record -> record.members().size()).orElse(0);
        return (settings.durability() != Durability.STRICT || standbys > settings.acknowledgements())
                && state.lease()
                        .filter(held -> Patience.isYoung(held, settings))
                        .isEmpty();
    }

    /** One that is cut with WAL left to replay receives nothing until it is through, however soon the alarm turns out to be false. */
    private static boolean hasReplayedAll(Optional<ServerObservation> server) {
        return server.filter(ServerObservation::isLocalReplayFinished).isPresent();
    }

    /** What a standby has received, or a primary has had confirmed. */
    private static Object progress(ServerObservation seen) {
        return seen.process() == ServerProcess.PRIMARY ? seen.replication() : seen.position();
    }

    @Override
    public void close() {
        probe.close();
    }
}

package io.quorate.agent.feature.routing;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.agent.core.observation.ConnectedPools;
import io.quorate.agent.pki.Caller;
import io.quorate.common.status.PoolConditions;
import io.quorate.proto.v1.PoolReport;
import io.quorate.proto.v1.PrimaryNews;
import java.time.Duration;
import java.util.Optional;

/**
 * The streaming call of one pool follower, which is a {@code clusterctl follow} process. It is used under the lock of
 * {@link Pools} and never blocks.
 */
final class PoolFollower {
    /**
     * The maximum time to wait for a pool to drain. Together with the other waits of a switchover, it must fit within
     * the coordinator's switchover timeout.
     */
    private static final Duration MAX_DRAIN_TIME = Duration.ofSeconds(10);

    private static final int MAX_TEXT_LENGTH = 200;

    private final ServerCallStreamObserver<PrimaryNews> call;
    private final Optional<Caller> caller;
    private Optional<ConnectedPools.Entry> entry = Optional.empty();
    private PoolReport report = PoolReport.getDefaultInstance();
    private long receivedAt;
    private long sentSequence;

    PoolFollower(ServerCallStreamObserver<PrimaryNews> call, Optional<Caller> caller, long now) {
        this.caller = caller;
        this.call = call;
        this.receivedAt = now;
    }

    void receive(PoolReport latest, long now) {
        // Keep only the required fields, because there may be a thousand followers.
        report = PoolReport.newBuilder()
                .setName(printable(latest.getName()))
                .setDrainMs(latest.getDrainMs())
                .setAnswersSwitchover(latest.getAnswersSwitchover())
                .setTrouble(printable(latest.getTrouble()))
                .build();
        entry = Optional.of(new ConnectedPools.Entry(
                        name(),
                        latest.getInstance(),
                        PoolConditions.fromProto(latest.getCondition()),
                        latest.getEpoch(),
                        caller.map(Caller::name).orElse(""),
                        caller.map(known -> known.role().word()).orElse(""),
                        latest.getHasOtherCluster()))
                .filter(pool -> !latest.equals(PoolReport.getDefaultInstance()));
        receivedAt = now;
    }

    /**
     * Returns the follower's entry in the status, or empty if it has reported no pool. The command {@code pgbouncer setup}
     * uses this call only to find the primary.
     */
    Optional<ConnectedPools.Entry> entry() {
        return entry;
    }

    Duration silence(long now) {
        return Duration.ofNanos(now - receivedAt);
    }

    /**
     * Sends an update at most once. Nothing is queued for a follower that is not reading, and it receives the latest
     * update when it reads again.
     */
    void send(PrimaryNews update) {
        if (update.getSequence() > sentSequence && call.isReady()) {
            sentSequence = update.getSequence();
            call.onNext(update);
        }
    }

    void close(Status status) {
        call.onError(status.asRuntimeException());
    }

    String name() {
        return report.getName();
    }

    Duration drain() {
        return Duration.ofMillis(Math.max(0, Math.min(report.getDrainMs(), MAX_DRAIN_TIME.toMillis())));
    }

    boolean hasAnswered(long switchover) {
        return report.getAnswersSwitchover() == switchover;
    }

    /** Returns why the pool's clients may be disrupted by this switchover, or empty if they will only have to wait. */
    Optional<String> problem(long switchover) {
        return hasAnswered(switchover)
                ? Optional.of(report.getTrouble()).filter(text -> !text.isEmpty())
                : Optional.of("its transactions did not finish within " + drain().toMillis() + " ms");
    }

    /** Truncates the text and removes control characters and line breaks, because it is written to logs and terminals. */
    private static String printable(String text) {
        return text.substring(0, Math.min(text.length(), MAX_TEXT_LENGTH)).replaceAll("[\\p{C}\\p{Z}]", " ");
    }
}

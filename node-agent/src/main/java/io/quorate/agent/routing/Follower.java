package io.quorate.agent.routing;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.proto.v1.PoolReport;
import io.quorate.proto.v1.PrimaryNews;
import java.time.Duration;
import java.util.Optional;

/** One call of one follower. Used under the lock of {@link Pools}; never blocks. */
final class Follower {
    /** With what else a switchover may wait for, this has to fit into the coordinator's time for one. */
    private static final Duration LONGEST_DRAIN = Duration.ofSeconds(10);

    private static final int LONGEST_TEXT = 200;

    private final ServerCallStreamObserver<PrimaryNews> call;
    private PoolReport report = PoolReport.getDefaultInstance();
    private long heardAt;
    private long toldSequence;

    Follower(ServerCallStreamObserver<PrimaryNews> call, long now) {
        this.call = call;
        this.heardAt = now;
    }

    void hear(PoolReport latest, long now) {
        // Whatever else it holds is not kept: there may be a thousand followers.
        report = PoolReport.newBuilder()
                .setName(printable(latest.getName()))
                .setDrainMs(latest.getDrainMs())
                .setAnswersSwitchover(latest.getAnswersSwitchover())
                .setTrouble(printable(latest.getTrouble()))
                .build();
        heardAt = now;
    }

    Duration silence(long now) {
        return Duration.ofNanos(now - heardAt);
    }

    /** Each news once. Nothing piles up for one that does not read: it gets the latest when it does again. */
    void tell(PrimaryNews news) {
        if (news.getSequence() > toldSequence && call.isReady()) {
            toldSequence = news.getSequence();
            call.onNext(news);
        }
    }

    void end(Status status) {
        call.onError(status.asRuntimeException());
    }

    String name() {
        return report.getName();
    }

    Duration drain() {
        return Duration.ofMillis(Math.max(0, Math.min(report.getDrainMs(), LONGEST_DRAIN.toMillis())));
    }

    boolean hasAnswered(long switchover) {
        return report.getAnswersSwitchover() == switchover;
    }

    /** Why its clients may notice this switchover; empty when they will only wait. */
    Optional<String> trouble(long switchover) {
        return hasAnswered(switchover)
                ? Optional.of(report.getTrouble()).filter(text -> !text.isEmpty())
                : Optional.of("its transactions did not end within " + drain().toMillis() + " ms");
    }

    /** It goes into logs. */
    private static String printable(String text) {
        return text.substring(0, Math.min(text.length(), LONGEST_TEXT)).replaceAll("\\p{Cntrl}", " ");
    }
}

package io.quorate.client.pool;

import io.quorate.proto.v1.PrimaryNews;
import io.quorate.proto.v1.WritableNode;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Which of all that agents have said counts. It stays while nobody knows a primary. It goes back to an earlier epoch only where the
 * cluster was founded anew: then a primary speaks for itself, and nobody has spoken of the later epoch for a while. For one thread.
 */
final class LatestPrimary {
    /** Agents repeat their news every second, and no lease outlasts the next grant by as much. */
    private static final Duration FORGOTTEN = Duration.ofSeconds(15);

    private final LongSupplier nanoTime;
    private PrimaryNews latest = PrimaryNews.getDefaultInstance();
    private long namedAt;

    LatestPrimary(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    void hear(PrimaryNews news) {
        if (!news.hasPrimary()) {
            return;
        }
        long now = nanoTime.getAsLong();
        boolean isFoundedAnew = news.getPrimary().getFirstHand() && now - namedAt > FORGOTTEN.toNanos();
        if (!latest.hasPrimary() || isLater(news) || isFoundedAnew) {
            latest = news;
        }
        if (news.getPrimary().getEpoch() == latest.getPrimary().getEpoch()) {
            namedAt = now;
        }
    }

    /** Empty until one has been heard of. */
    Optional<WritableNode> get() {
        return latest.hasPrimary() ? Optional.of(latest.getPrimary()) : Optional.empty();
    }

    /** Within an epoch only the primary's own agent knows whether its server is about to stop. */
    private boolean isLater(PrimaryNews news) {
        long epoch = news.getPrimary().getEpoch();
        if (epoch != latest.getPrimary().getEpoch()) {
            return epoch > latest.getPrimary().getEpoch();
        }
        boolean isOvertaken = news.getAgentIncarnation().equals(latest.getAgentIncarnation())
                && news.getSequence() <= latest.getSequence();
        return news.getPrimary().getFirstHand() && !isOvertaken;
    }
}

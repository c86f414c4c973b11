package io.quorate.client.pool;

import io.quorate.proto.v1.PrimaryNews;
import io.quorate.proto.v1.WritableNode;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Tracks the current primary from the updates of all agents. The last known primary is kept while no agent knows one.
 * An earlier epoch is accepted only if the cluster was created again, which is assumed when a primary reports itself
 * and no agent has mentioned the later epoch for a while. Not thread-safe.
 */
final class LatestPrimary {
    /**
     * The time after which an epoch that no agent mentions is considered obsolete. Agents repeat their updates every
     * second, and no lease outlasts the next grant by this long.
     */
    private static final Duration EPOCH_EXPIRY = Duration.ofSeconds(15);

    /** The time after which a primary that no agent mentions may have stopped accepting writes. */
    private static final Duration CONFIRMATION_EXPIRY = Duration.ofSeconds(4);

    private final LongSupplier nanoTime;
    private PrimaryNews latest = PrimaryNews.getDefaultInstance();
    private long namedAt;
    /** The update with the latest state of the Raft log, whether or not it names a primary. */
    private PrimaryNews state = PrimaryNews.getDefaultInstance();

    LatestPrimary(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    void update(PrimaryNews news) {
        // A demotion begins no epoch, but a promotion does.
        if (news.getLastEpoch() > state.getLastEpoch()
                || (news.getLastEpoch() == state.getLastEpoch() && !state.getFollowing())) {
            state = news;
        }
        if (!news.hasPrimary()) {
            return;
        }
        long now = nanoTime.getAsLong();
        boolean isClusterRecreated = news.getPrimary().getFirstHand() && now - namedAt > EPOCH_EXPIRY.toNanos();
        if (isClusterRecreated) {
            state = news;
        }
        if (!latest.hasPrimary() || isLater(news) || isClusterRecreated) {
            latest = news;
        }
        if (news.getPrimary().getEpoch() == latest.getPrimary().getEpoch()) {
            namedAt = now;
        }
    }

    /** Returns the current primary, or empty if none has been reported yet. */
    Optional<WritableNode> get() {
        return latest.hasPrimary() ? Optional.of(latest.getPrimary()) : Optional.empty();
    }

    /** Returns the current primary only while an agent confirms that it accepts writes. */
    Optional<WritableNode> confirmed() {
        return get().filter(
                        primary -> !isFollowing() && nanoTime.getAsLong() - namedAt <= CONFIRMATION_EXPIRY.toNanos());
    }

    /** Returns true if the cluster was a standby cluster when its agents last reported. */
    boolean isFollowing() {
        return state.getFollowing()
                && state.getLastEpoch() >= latest.getPrimary().getEpoch();
    }

    /**
     * Returns true if the other cluster's promotion has verified the demotion that is still in force here. The proof alone is not
     * enough, because a lost site still has it when it returns. Every later promotion here has begun another timeline.
     *
     * @param knownEpoch an epoch that this cluster is known to have reached, which excludes the reports of outdated agents
     */
    boolean hasHandedOverTo(LatestPrimary other, long knownEpoch) {
        return state.getDemotedTimeline() != 0
                && state.getLastEpoch() >= knownEpoch
                && state.getSystemIdentifier() == other.state.getSystemIdentifier()
                && other.confirmed()
                        .filter(primary -> primary.getProvenDemotionTimeline() == state.getDemotedTimeline())
                        .isPresent();
    }

    /**
     * Returns true if the update is newer than the current one. Within an epoch, only the primary's own agent knows
     * whether its server is about to stop.
     */
    private boolean isLater(PrimaryNews news) {
        long epoch = news.getPrimary().getEpoch();
        if (epoch != latest.getPrimary().getEpoch()) {
            return epoch > latest.getPrimary().getEpoch();
        }
        boolean isStale = news.getAgentIncarnation().equals(latest.getAgentIncarnation())
                && news.getSequence() <= latest.getSequence();
        return news.getPrimary().getFirstHand() && !isStale;
    }
}

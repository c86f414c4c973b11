package io.quorate.client.pool;

import io.quorate.proto.v1.PrimaryNews;
import io.quorate.proto.v1.WritableNode;
import java.util.Optional;

/** Which of all that agents have said counts. It never goes back to an earlier epoch, and stays while nobody knows a primary. Pure. */
final class LatestPrimary {
    private PrimaryNews latest = PrimaryNews.getDefaultInstance();

    void hear(PrimaryNews news) {
        if (news.hasPrimary() && (!latest.hasPrimary() || isLater(news))) {
            latest = news;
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

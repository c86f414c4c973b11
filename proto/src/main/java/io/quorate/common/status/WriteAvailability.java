package io.quorate.common.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StatusSource;
import java.util.Optional;

/**
 * Whether clients can write. This is the headline of the web page and of {@code clusterctl status --watch}.
 *
 * @param primary the node that accepts writes; empty unless the state is {@link Writes#YES}
 * @param reason why writes are unavailable or their availability is unknown; empty if the state is {@link Writes#YES}
 * @param isStandbyCluster whether writes are unavailable by design
 */
public record WriteAvailability(Writes writes, String primary, String reason, boolean isStandbyCluster) {
    /** The web page's JSON contains these names in lower case. */
    public enum Writes {
        YES,
        NOT_KNOWN,
        NO
    }

    /** Summarizes the status for an authenticated client. The reason can name databases and paths. */
    public static WriteAvailability of(ClusterStatus status) {
        return of(status, MemberHealth.ofPrimary(status));
    }

    /** Summarizes the status for the web page, which needs no login. The reason omits the details of health findings. */
    public static WriteAvailability withoutDetails(ClusterStatus status) {
        return of(status, MemberHealth.ofPrimary(status).withoutDetails());
    }

    private static WriteAvailability of(ClusterStatus status, MemberHealth primaryHealth) {
        if (status.getSource() != StatusSource.STATUS_SOURCE_QUORUM) {
            return unknown("a majority of the voters did not confirm this status");
        }
        String holder = status.getLease().getHolder();
        boolean isHolderUnreachable = status.getMembersList().stream()
                .anyMatch(member -> member.getMember().getName().equals(holder) && !member.getReachable());
        if (isHolderUnreachable) {
            return unknown(holder + " holds the lease but is unreachable");
        }
        if (status.getLease().getIsDoubted()) {
            return unknown("the standbys suspect that " + holder + " has failed");
        }
        Optional<String> obstacle = WritablePrimary.obstacle(status, primaryHealth);
        if (obstacle.isPresent()) {
            boolean isStandbyCluster = SourceStatus.isFollowing(status)
                    && !status.hasLease()
                    && !status.getPause().getStopped();
            return new WriteAvailability(Writes.NO, "", obstacle.get(), isStandbyCluster);
        }
        return WritablePrimary.uncertainty(status, primaryHealth)
                .map(WriteAvailability::unknown)
                .orElseGet(() -> new WriteAvailability(Writes.YES, holder, "", false));
    }

    /** Returns the summary for a status that does not show whether clients can write. */
    public static WriteAvailability unknown(String reason) {
        return new WriteAvailability(Writes.NOT_KNOWN, "", reason, false);
    }

    /** Returns the state in a few words, without the reason. */
    public String headline() {
        return switch (writes) {
            case YES -> primary + " accepts writes";
            case NOT_KNOWN -> "Write availability is unknown";
            case NO -> isStandbyCluster() ? "Read-only" : "Writes are unavailable";
        };
    }
}

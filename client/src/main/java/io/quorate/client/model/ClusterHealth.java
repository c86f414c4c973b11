package io.quorate.client.model;

import io.quorate.common.status.MemberHealth;
import io.quorate.common.status.MemberRole;
import io.quorate.common.status.MemberView;
import io.quorate.common.status.ProblemList;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StatusSource;
import java.util.List;

/** The overall health of a cluster according to one status. A paused cluster can still be healthy. */
public enum ClusterHealth {
    /**
     * A majority has confirmed that one running primary holds the lease and accepts writes, that every standby is
     * streaming and replaying, and that every node is reachable and none is less fit than another.
     * A standby cluster follows the primary of its source instead.
     */
    HEALTHY,
    /** A majority has confirmed the status, but the cluster is not healthy. */
    DEGRADED,
    /** No majority has confirmed the status. */
    PARTIAL;

    public static ClusterHealth of(ClusterStatus status) {
        if (status.getSource() != StatusSource.STATUS_SOURCE_QUORUM) {
            return PARTIAL;
        }
        List<MemberView> members =
                status.getMembersList().stream().map(MemberView::of).toList();
        boolean isHealthy = hasExpectedPrimary(status, members)
                && SourceStatus.fault(status).isEmpty()
                && members.stream().allMatch(MemberView::isHealthy)
                && status.getMembersList().stream()
                        .allMatch(member -> MemberHealth.of(member).fault().isEmpty()
                                && ProblemList.unfitnessOf(status, member).isEmpty());
        return isHealthy ? HEALTHY : DEGRADED;
    }

    private static boolean hasExpectedPrimary(ClusterStatus status, List<MemberView> members) {
        List<String> primaries = members.stream()
                .filter(member -> member.role() == MemberRole.PRIMARY)
                .map(MemberView::name)
                .toList();
        if (SourceStatus.isFollowing(status)) {
            return primaries.isEmpty();
        }
        return status.hasLease()
                && status.getLease().getHolder().equals(status.getPrimary())
                && primaries.equals(List.of(status.getPrimary()));
    }
}

package io.quorate.client.model;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;

/** Distinguishes a running node from one that has just failed, which the cluster considers reachable for a few seconds. */
public final class Reports {
    private Reports() {}

    /** Returns true if the node sent its last report at most the given time before the status was created. */
    public static boolean hasReportedWithin(ClusterStatus status, String node, long ms) {
        return status.getMembersList().stream()
                .filter(MemberStatus::getReachable)
                .anyMatch(member -> member.getMember().getName().equals(node) && member.getAgeMs() <= ms);
    }
}

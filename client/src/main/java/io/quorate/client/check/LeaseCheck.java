package io.quorate.client.check;

import io.quorate.client.check.Finding.Judgement;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterSettings;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.LeaseFigures;
import io.quorate.proto.v1.MemberStatus;

/** Compares the longest recent delay of a lease renewal with the delay at which the primary would be stopped. */
final class LeaseCheck {
    /** With the default lease this share is 3 s, so an ordinary Raft election causes no warning. */
    private static final double WARNING_SHARE = 0.75;

    private static final double MILLIS_PER_SECOND = 1000;

    private LeaseCheck() {}

    static Judgement judge(ClusterStatus status) {
        if (SourceStatus.isFollowing(status)) {
            return Judgement.ok("a standby cluster grants no lease");
        }
        String holder = status.getLease().getHolder();
        return status.getMembersList().stream()
                .filter(member -> member.getMember().getName().equals(holder))
                .filter(MemberStatus::getReachable)
                .map(member -> member.getStatus().getLeaseFigures())
                .findFirst()
                .map(figures -> judge(
                        holder, figures, status.getSettings(), status.getLease().getDurationMs()))
                .orElseGet(() -> Judgement.unknown("no lease holder is reporting its renewals"));
    }

    private static Judgement judge(String holder, LeaseFigures figures, ClusterSettings policy, long leaseMs) {
        if (!figures.hasLongestRenewalDelayMs() && !figures.hasWorstRoundTripMs()) {
            return Judgement.ok("the agent on " + holder + " has not renewed the lease yet");
        }
        // Older agents report only round trips.
        long delay = Math.max(figures.getLongestRenewalDelayMs(), figures.getWorstRoundTripMs());
        // The holder may have extended both its lease and its margin, because its server is slow to stop.
        long tolerated = Math.max(leaseMs, policy.getLeaseDurationMs())
                - Math.max(figures.getMarginMs(), policy.getLeaseMarginMs())
                - policy.getRenewalIntervalMs();
        String text = "the slowest recent renewal on " + holder + " took " + Unit.MILLISECONDS.text(delay)
                + "; the lease allows " + Unit.MILLISECONDS.text(tolerated);
        if (delay <= WARNING_SHARE * tolerated) {
            return Judgement.ok(text);
        }
        long seconds = (long) Math.ceil((policy.getLeaseDurationMs() + 2 * delay - tolerated) / MILLIS_PER_SECOND);
        return Judgement.warning(text + ": run 'clusterctl policy set lease.duration=" + seconds + "s'");
    }
}

package io.quorate.common.status;

import io.quorate.common.ProblemCode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.HealthEffect;
import io.quorate.proto.v1.HealthFinding;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.NodeRole;
import io.quorate.proto.v1.NodeStatus;
import java.util.Comparator;
import java.util.Optional;

/**
 * The health findings that a member's agent reports about its PostgreSQL server. An older agent reports none, which is
 * not a failure.
 */
public final class MemberHealth {
    private final NodeStatus status;
    private final boolean includesDetails;

    private MemberHealth(NodeStatus status, boolean includesDetails) {
        this.status = status;
        this.includesDetails = includesDetails;
    }

    /** Returns the findings of the member. The last report of an unreachable member is ignored. */
    public static MemberHealth of(MemberStatus member) {
        return new MemberHealth(
                MemberView.of(member).isIn(MemberState.UNREACHABLE)
                        ? NodeStatus.getDefaultInstance()
                        : member.getStatus(),
                true);
    }

    public static MemberHealth ofPrimary(ClusterStatus cluster) {
        return of(cluster.getMembersList().stream()
                .filter(member -> member.getMember().getName().equals(cluster.getPrimary()))
                .findFirst()
                .orElse(MemberStatus.getDefaultInstance()));
    }

    /** Returns a copy that reports only the summary of each finding, because its detail can name databases and paths. */
    public MemberHealth withoutDetails() {
        return new MemberHealth(status, false);
    }

    /** Returns why the server refuses clients or their writes. */
    public Optional<String> refusal() {
        return first(HealthEffect.HEALTH_EFFECT_WRITES_REFUSED);
    }

    /** Returns why a standby does not apply the WAL that it receives. */
    public Optional<String> replayStop() {
        return status.getReplayPaused()
                ? Optional.of("WAL replay is paused")
                : first(HealthEffect.HEALTH_EFFECT_NOT_REPLAYING);
    }

    /** Returns why the agent's checks fail. */
    public Optional<String> checkFailure() {
        return first(HealthEffect.HEALTH_EFFECT_UNKNOWN);
    }

    /** Returns why the state of a running server is unknown, including the moment before its first check. */
    public Optional<String> uncertainty() {
        boolean isRunning =
                status.getRole() == NodeRole.NODE_ROLE_PRIMARY || status.getRole() == NodeRole.NODE_ROLE_STANDBY;
        boolean isPending =
                isRunning && status.hasHealth() && !status.getHealth().getServerChecked();
        return checkFailure()
                .or(() -> isPending ? Optional.of("PostgreSQL has not been checked yet") : Optional.empty());
    }

    public Optional<String> warning() {
        return first(HealthEffect.HEALTH_EFFECT_WARNING);
    }

    /** Returns why the member does not count as healthy although it is running or streaming. */
    public Optional<String> fault() {
        boolean isPrimary = status.getRole() == NodeRole.NODE_ROLE_PRIMARY;
        return (isPrimary ? refusal() : replayStop()).or(this::checkFailure);
    }

    private Optional<String> first(HealthEffect effect) {
        return status.getHealth().getFindingsList().stream()
                .filter(finding -> finding.getEffect() == effect)
                // An outdated server can stay so for months, and must not hide a new warning.
                .min(Comparator.comparing(finding -> ProblemCode.of(finding.getCode()) == ProblemCode.SERVER_OUTDATED))
                .map(this::text);
    }

    private String text(HealthFinding finding) {
        return includesDetails ? finding.getSummary() + ": " + finding.getDetail() : finding.getSummary();
    }
}

package io.quorate.common.status;

import io.quorate.common.ByteText;
import io.quorate.common.ProblemCode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Problem;
import io.quorate.proto.v1.StandbyCluster;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;

/** Describes the relation of a cluster to its present or former source, according to one status. */
public final class SourceStatus {
    /** The reason for refusing an operation that needs a primary. */
    public static final String NO_PRIMARY =
            "this is a standby cluster, which has no primary until 'clusterctl standby-cluster promote'";

    private static final Set<ProblemCode> FAULTS =
            Set.of(ProblemCode.SOURCE_IS_PRIMARY, ProblemCode.SOURCE_UNAVAILABLE, ProblemCode.DEMOTING);

    private SourceStatus() {}

    /** Returns true if the cluster is a standby cluster now. */
    public static boolean isFollowing(ClusterStatus status) {
        return status.getStandby().getPhase() == StandbyCluster.Phase.PHASE_FOLLOWING;
    }

    /** Returns true if the cluster has a source, or still watches a former one. */
    public static boolean hasSource(ClusterStatus status) {
        return status.getStandby().getSource().getHostsCount() > 0;
    }

    /** Returns why an operation that needs a primary is refused while there is none. */
    public static String whyNoPrimary(ClusterStatus status, String otherwise) {
        return isFollowing(status) ? NO_PRIMARY : otherwise;
    }

    /** Returns the address of the source host from which the nodes stream. */
    public static Optional<String> upstream(ClusterStatus status) {
        return Optional.of(status.getStandby().getUpstream().getAddress())
                .filter(address -> isFollowing(status) && !address.isEmpty());
    }

    /** Returns how many bytes of the source's WAL no voting node has received. It is unknown while the source is unavailable. */
    public static Optional<Long> lagBytes(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(member -> !member.getMember().getNonVoting())
                .flatMap(member -> MemberView.of(member).lagBytes().stream())
                .min(Comparator.naturalOrder())
                .filter(lag -> isFollowing(status) && fault(status).isEmpty());
    }

    /** Returns why the source, or a demotion, makes the cluster unhealthy. */
    public static Optional<String> fault(ClusterStatus status) {
        return status.getProblemsList().stream()
                .filter(problem -> FAULTS.contains(ProblemCode.of(problem.getCode())))
                .map(Problem::getWhat)
                .findFirst()
                .or(() -> isFollowing(status)
                                && !status.getStandby().getUpstream().getPrimary()
                                && !status.getStandby().getUpstream().getRelay()
                        ? Optional.of("no source host is known to be a primary")
                        : Optional.empty());
    }

    public static String phase(ClusterStatus status) {
        return switch (status.getStandby().getPhase()) {
            case PHASE_DEMOTING -> "demoting";
            case PHASE_FOLLOWING -> "following";
            case PHASE_PROMOTED -> "promoted";
            case PHASE_UNSPECIFIED, UNRECOGNIZED -> "unknown";
        };
    }

    /** Returns the phase with the upstream and the lag, or with the source hosts while there is no upstream. */
    public static String summary(ClusterStatus status) {
        return phase(status)
                + upstream(status)
                        .map(address -> " " + address + ", lag "
                                + lagBytes(status).map(ByteText::of).orElse("unknown"))
                        .orElse(" (source hosts: "
                                + String.join(
                                        ", ", status.getStandby().getSource().getHostsList()) + ")");
    }
}

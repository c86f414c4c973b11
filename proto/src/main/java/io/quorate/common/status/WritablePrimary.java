package io.quorate.common.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.SyncReplication;
import io.quorate.proto.v1.SynchronousSite;
import java.util.Optional;
import java.util.stream.Stream;

/** Determines from one cluster status whether clients can write. */
public final class WritablePrimary {
    private WritablePrimary() {}

    /**
     * Returns true if the epoch is established, meaning that the lease holder has shown that it has all previously
     * acknowledged writes. No client connection is accepted before that.
     */
    public static boolean isEstablished(ClusterStatus status) {
        return status.hasSync()
                && status.hasLease()
                && status.getSync().getEpoch() == status.getLease().getEpoch()
                && status.getSync().getHolder().equals(status.getLease().getHolder());
    }

    /**
     * Returns how many standbys have each acknowledged write, derived from the number of promises that an election
     * needs. Returns 0 if there is no synchronous standby.
     */
    public static int acknowledgements(SyncReplication sync) {
        return sync.getMembersCount() == 0 ? 0 : sync.getMembersCount() - sync.getPromises() + 1;
    }

    /** Returns the reason why clients cannot write now, or empty if they can. */
    public static Optional<String> obstacle(ClusterStatus status) {
        return obstacle(status, MemberHealth.ofPrimary(status));
    }

    static Optional<String> obstacle(ClusterStatus status, MemberHealth primaryHealth) {
        return clusterObstacle(status)
                .or(() -> primaryHealth.refusal().map(why -> "on " + status.getPrimary() + ", " + why));
    }

    /** Returns why it is unknown whether the primary's PostgreSQL accepts writes. */
    public static Optional<String> uncertainty(ClusterStatus status) {
        return uncertainty(status, MemberHealth.ofPrimary(status));
    }

    static Optional<String> uncertainty(ClusterStatus status, MemberHealth primaryHealth) {
        return primaryHealth.uncertainty().map(why -> "on " + status.getPrimary() + ", " + why);
    }

    /**
     * Returns the reason why clients cannot write, considering only the lease, the epoch and the standbys, and not the
     * health of the primary's PostgreSQL server.
     */
    public static Optional<String> clusterObstacle(ClusterStatus status) {

        if (!status.hasLease()) {
            return Optional.of(
                    status.getPause().getStopped()
                            ? "the cluster is stopped"
                            : SourceStatus.whyNoPrimary(status, "no primary: no node holds the lease"));
        }
        String holder = status.getLease().getHolder();
        if (!status.getPrimary().equals(holder)) {
            return Optional.of("no primary: " + holder + " holds the lease of epoch "
                    + status.getLease().getEpoch() + ", but does not report that it is the primary");
        }
        if (hasExpired(status)) {
            return Optional.of("the lease of " + holder + " has expired");
        }
        if (!isEstablished(status)) {
            return Optional.of("epoch " + status.getLease().getEpoch() + " is not established yet: " + holder
                    + " does not accept connections");
        }
        if (refusesClients(status, holder)) {
            return Optional.of(holder + " does not accept connections yet");
        }
        return lacksStandbys(status)
                ? Optional.of(
                        "too few standbys are streaming: " + holder + " acknowledges no commits (durability strict)")
                : Optional.empty();
    }

    /** Returns true if the lease has expired. A lease does not expire while the cluster is paused. */
    private static boolean hasExpired(ClusterStatus status) {
        return status.getPause().getKind() == PauseState.Kind.KIND_RUNNING
                && status.hasLeaseRemainingMs()
                && status.getLeaseRemainingMs() <= 0;
    }

    /**
     * Returns true if the lease holder reports that it does not accept clients yet. Older agents do not report this,
     * and accept clients a few milliseconds after the epoch is established.
     */
    private static boolean refusesClients(ClusterStatus status, String holder) {
        return status.getMembersList().stream()
                .filter(member -> member.getMember().getName().equals(holder))
                .map(MemberStatus::getStatus)
                .anyMatch(node -> node.hasAdmitsClients() && !node.getAdmitsClients());
    }

    static boolean lacksStandbys(ClusterStatus status) {
        return status.getSettings().getDurability() == Durability.DURABILITY_STRICT
                && (streamingStandbys(status) < Math.max(1, status.getSettings().getAcknowledgements())
                        || lacksRemoteStandby(status));
    }

    /** Returns true if the policy requires a standby outside the primary's site, and none is streaming. */
    static boolean lacksRemoteStandby(ClusterStatus status) {
        return status.getSettings().getSynchronousSite() == SynchronousSite.SYNCHRONOUS_SITE_REQUIRE_REMOTE
                && status.getMembersList().stream()
                        .map(MemberStatus::getMember)
                        .filter(member -> member.getName().equals(status.getPrimary()))
                        .anyMatch(primary -> acknowledging(status)
                                .allMatch(standby -> standby.getSite().equals(primary.getSite())));
    }

    static long streamingStandbys(ClusterStatus status) {
        return acknowledging(status).count();
    }

    private static Stream<Member> acknowledging(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(member -> MemberView.of(member).isIn(MemberState.STREAMING))
                .map(MemberStatus::getMember)
                .filter(member -> !member.getNeverAcknowledges());
    }
}

package io.quorate.common.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.SyncReplication;
import java.util.Optional;

/** Whether clients can write, as far as one status tells. */
public final class WritablePrimary {
    private WritablePrimary() {}

    /** Has the holder of the lease shown that it has all that was acknowledged before? No client is admitted earlier. */
    public static boolean isEstablished(ClusterStatus status) {
        return status.hasSync()
                && status.hasLease()
                && status.getSync().getEpoch() == status.getLease().getEpoch()
                && status.getSync().getHolder().equals(status.getLease().getHolder());
    }

    /** How many standbys hold each acknowledged write, by the recorded promises; 0 when the holder is alone. */
    public static int acknowledgements(SyncReplication sync) {
        return sync.getMembersCount() == 0 ? 0 : sync.getMembersCount() - sync.getPromises() + 1;
    }

    /** What is in the way of the next write; empty when nothing is. */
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

    /** Considers the lease, the epoch and the standbys, but not what the primary's PostgreSQL refuses. */
    public static Optional<String> clusterObstacle(ClusterStatus status) {
        if (!status.hasLease()) {
            return Optional.of("no primary: nobody holds the lease");
        }
        String holder = status.getLease().getHolder();
        if (!status.getPrimary().equals(holder)) {
            return Optional.of("no primary: " + holder + " holds the lease of epoch "
                    + status.getLease().getEpoch() + ", and does not say that it is primary");
        }
        if (hasRunOut(status)) {
            return Optional.of("the lease of " + holder + " has run out");
        }
        if (!isEstablished(status)) {
            return Optional.of(
                    "epoch " + status.getLease().getEpoch() + " is not established: " + holder + " admits no client");
        }
        if (refusesClients(status, holder)) {
            return Optional.of(holder + " does not admit clients yet");
        }
        return lacksStandbys(status)
                ? Optional.of("too few standbys stream: " + holder + " acknowledges nothing (durability strict)")
                : Optional.empty();
    }

    /** In a pause the lease has no end. */
    private static boolean hasRunOut(ClusterStatus status) {
        return status.getPause().getKind() == PauseState.Kind.KIND_RUNNING
                && status.hasLeaseRemainingMs()
                && status.getLeaseRemainingMs() <= 0;
    }

    /** Agents of older versions do not tell; theirs admit clients some milliseconds after the epoch is established. */
    private static boolean refusesClients(ClusterStatus status, String holder) {
        return status.getMembersList().stream()
                .filter(member -> member.getMember().getName().equals(holder))
                .map(MemberStatus::getStatus)
                .anyMatch(node -> node.hasAdmitsClients() && !node.getAdmitsClients());
    }

    private static boolean lacksStandbys(ClusterStatus status) {
        long streaming = status.getMembersList().stream()
                .map(MemberView::of)
                .filter(member -> member.isIn(MemberState.STREAMING))
                .count();
        return status.getSettings().getDurability() == Durability.DURABILITY_STRICT
                && streaming < Math.max(1, status.getSettings().getAcknowledgements());
    }
}

package io.quorate.client;

import io.grpc.Deadline;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.GetBackupsReply;
import io.quorate.proto.v1.GetBackupsRequest;
import io.quorate.proto.v1.RunBackupRequest;
import io.quorate.proto.v1.UpgradeProgress;
import java.time.Duration;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Sends the requests that concern the cluster's backups. */
public final class BackupQuestions {
    private final Channels channels;

    BackupQuestions(Channels channels) {
        this.channels = channels;
    }

    /** Returns the backups that each of the given nodes sees in the repository, by node name. */
    public SortedMap<String, Outcome<GetBackupsReply>> list(ClusterStatus status, Set<String> nodes, Duration timeout) {
        return MemberRequests.ask(
                channels,
                ClusterServiceGrpc.getGetBackupsMethod(),
                GetBackupsRequest.getDefaultInstance(),
                MemberRequests.addresses(status, nodes),
                after(timeout));
    }

    /**
     * Asks a node to create or verify a backup.
     *
     * @param phases is called at the start of each phase, on the calling thread
     */
    public Outcome<UpgradeProgress> run(
            ClusterStatus status,
            String node,
            RunBackupRequest request,
            Consumer<UpgradeProgress> phases,
            Duration timeout) {
        return MemberRequests.stream(
                channels,
                ClusterServiceGrpc.getRunBackupMethod(),
                request,
                MemberRequests.addresses(status, Set.of(node)).values(),
                phases,
                after(timeout));
    }

    private static Deadline after(Duration timeout) {
        return Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }
}

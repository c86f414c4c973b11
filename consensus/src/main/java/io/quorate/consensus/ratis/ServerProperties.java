package io.quorate.consensus.ratis;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Builds the Ratis configuration. The comments explain where and why it differs from the Ratis defaults. */
final class ServerProperties {
    private static final int KIB = 1 << 10;

    /**
     * The maximum size of a log entry; Ratis treats a larger stored entry as corrupt. The largest possible entry is the
     * first command of a quorum recovery, which contains the whole state of a cluster with a long history.
     */
    static final int LARGEST_ENTRY_BYTES = 500 * KIB;

    /** The maximum size of a command. Ratis adds at most a few hundred bytes to a command. */
    static final int LARGEST_COMMAND_BYTES = LARGEST_ENTRY_BYTES - KIB;

    private static final int MIB = 1 << 20;

    private ServerProperties() {}

    static RaftProperties of(RatisSettings settings) {
        RaftProperties properties = new RaftProperties();
        elections(properties, settings);
        storage(properties, settings);
        snapshots(properties, settings);
        buffers(properties);
        transport(properties, settings);
        return properties;
    }

    private static void elections(RaftProperties properties, RatisSettings settings) {
        RaftServerConfigKeys.Rpc.setTimeoutMin(
                properties, time(settings.tuning().electionTimeoutMin()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(
                properties, time(settings.tuning().electionTimeoutMax()));
        // By default, a leader that has lost its majority cannot be a candidate again for ten seconds.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, time(Duration.ofSeconds(1)));
        // By default, a follower that was unreachable for a few seconds is retried only once a second, and later every
        // five seconds. That is less often than it expects a heartbeat, so it keeps starting elections and catches up
        // slowly.
        RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "1ms,10, 100ms,2000000000");
        // By default, a process that was suspended for a minute closes its Raft server permanently and keeps running
        // without it.
        RaftServerConfigKeys.setCloseThreshold(properties, time(Duration.ofHours(24)));
        RaftServerConfigKeys.setStagingTimeout(properties, time(Duration.ofSeconds(30)));
        // The retry cache is never hit, because every submission has a new call ID. It is not needed either, because
        // commands carry their preconditions.
        RaftServerConfigKeys.RetryCache.setExpiryTime(properties, time(Duration.ofSeconds(60)));
    }

    private static void storage(RaftProperties properties, RatisSettings settings) {
        RaftDirectory directory = settings.raftDirectory();
        RaftServerConfigKeys.setStorageDir(properties, List.of(directory.path().toFile()));
        RaftServerConfigKeys.setRemovedGroupsDir(
                properties, directory.removedGroups().toFile());
        // The open segment is kept on the heap, and only closed segments can be purged.
        RaftServerConfigKeys.Log.setSegmentSizeMax(
                properties, bytes(settings.tuning().logSegmentBytes()));
        RaftServerConfigKeys.Log.setPreallocatedSize(
                properties, bytes(Math.min(256 * KIB, settings.tuning().logSegmentBytes())));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, bytes(2 * MIB));
        // The alternative policy truncates the log at the corruption, which would discard committed entries.
        RaftServerConfigKeys.Log.setCorruptionPolicy(properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        // Metadata entries double the writes, but they are the only stored record of the commit index. Without them, a
        // node that restarts without a quorum would return to the members, epoch and pause state of its last snapshot.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, true);
        // By default, a follower chains each append to the previous one. Concurrent requests can enter that chain in
        // the wrong order, and after one failure every later append fails too, until the agent is restarted.
        // FollowerRequests orders the requests instead.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    }

    private static void snapshots(RaftProperties properties, RatisSettings settings) {
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(
                properties, settings.tuning().snapshotThreshold());
        // Take no snapshot at shutdown, so that a clean stop and a crash leave the same files.
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setCreationGap(properties, 1);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 3);
        // A failed member must not prevent the log from being purged. It receives a snapshot when it returns.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
        RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, true);
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(properties, bytes(256 * KIB));
    }

    private static void buffers(RaftProperties properties) {
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, bytes(512 * KIB));
        RaftServerConfigKeys.Log.setQueueByteLimit(properties, bytes(MIB));
        RaftServerConfigKeys.Write.setByteLimit(properties, bytes(MIB));
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, bytes(LARGEST_ENTRY_BYTES));
        // Ratis requires at least the appender's buffer limit plus 1 MiB.
        GrpcConfigKeys.setMessageSizeMax(properties, bytes(2 * MIB));
    }

    private static void transport(RaftProperties properties, RatisSettings settings) {
        GrpcConfigKeys.Server.setHost(properties, settings.listenHost());
        GrpcConfigKeys.Server.setPort(properties, settings.listenPort());
        // By default, a new leader opens a second connection to each follower for heartbeats, and sends nothing more
        // until that TLS handshake is complete.
        GrpcConfigKeys.Server.setHeartbeatChannel(properties, false);
        GrpcConfigKeys.Server.setBossGroupSize(properties, 1);
        GrpcConfigKeys.Server.setWorkerGroupSize(properties, 2);
        GrpcConfigKeys.Client.setWorkerGroupSize(properties, 1);
    }

    private static SizeInBytes bytes(int number) {
        return SizeInBytes.valueOf(number);
    }

    private static TimeDuration time(Duration duration) {
        return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
    }
}

package io.quorate.consensus.ratis;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.ClusterState;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the {@link Replica} to the Ratis state machine interface. It passes committed entries to the replica, stores
 * its snapshots and forwards Ratis events.
 */
final class LogStateMachine extends BaseStateMachine {
    private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
    private final Replica replica;
    private final StoredFormat format;
    private final MarkerWriter marker;
    private final MarkedEntries marked = new MarkedEntries();
    private final LogEvents events;
    private volatile long lastConfiguration = RaftLog.INVALID_LOG_INDEX;
    /** The directory in which Ratis stores a snapshot that it receives from the leader. */
    private volatile @Nullable Path received;

    LogStateMachine(Replica replica, StoredFormat format, MarkerWriter marker, LogEvents events) {
        this.marker = marker;
        this.replica = replica;
        this.format = format;
        this.events = events;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage) throws IOException {
        super.initialize(server, group, raftStorage);
        received = raftStorage.getStorageDir().getTmpDir().toPath();
        getLifeCycle()
                .startAndTransition(
                        () -> {
                            deleteUnfinishedSnapshots(raftStorage
                                    .getStorageDir()
                                    .getStateMachineDir()
                                    .toPath());
                            storage.init(raftStorage);
                            load();
                        },
                        IOException.class);
    }

    /**
     * Pauses the state machine and flushes the received snapshot to disk. Ratis installs a leader's snapshot only into
     * a paused state machine, and closes the division otherwise. At this point the whole snapshot has arrived. Next,
     * Ratis replaces all earlier snapshots with it and drops the log up to that point, without flushing anything.
     * Without the flush here, the snapshot could be empty after a power loss, and this node could never start again.
     *
     * <p>This method must not run concurrently with {@link #takeSnapshot}, which runs on the apply thread. Otherwise a
     * snapshot that this node has already stored and announced in a later format could be replaced by one in an earlier
     * format.
     */
    @Override
    public synchronized void pause() {
        Path arrived = Objects.requireNonNull(received, "initialised");
        try {
            refuseOtherHistory(arrived);
            format.raise(arrived);
            SnapshotFile.forceAll(arrived);
        } catch (IOException e) {
            throw new UncheckedIOException("could not flush the Raft snapshot in \"" + arrived + "\" to disk", e);
        }
        // The state machine is already paused if the previous attempt failed after this point and the leader resent the
        // snapshot.
        if (getLifeCycleState() != LifeCycle.State.PAUSED) {
            getLifeCycle().transition(LifeCycle.State.PAUSING);
            getLifeCycle().transition(LifeCycle.State.PAUSED);
        }
    }

    /** Keeps a snapshot of another history from replacing the only record of what this node has applied. */
    private void refuseOtherHistory(Path arrived) throws IOException {
        AppliedState own = replica.applied();
        for (Path file : SnapshotFile.findComplete(arrived)) {
            AppliedState leaders = SnapshotFile.read(file).applied();
            if (leaders.index() >= own.index() && Contradictions.between(own.state(), leaders.state())) {
                String reason = "the leader's snapshot at entry " + leaders.index()
                        + " lacks events that this node has applied up to entry " + own.index();
                marker.disqualify(LogCondition.CONTRADICTED, reason);
                throw new IOException(reason);
            }
        }
    }

    @Override
    public void reinitialize() throws IOException {
        load();
        if (getLifeCycleState() == LifeCycle.State.PAUSED) {
            getLifeCycle().transition(LifeCycle.State.STARTING);
            getLifeCycle().transition(LifeCycle.State.RUNNING);
        }
    }

    @Override
    public SimpleStateMachineStorage getStateMachineStorage() {
        return storage;
    }

    @Override
    public synchronized long takeSnapshot() throws IOException {
        TermIndex last = getLastAppliedTermIndex();
        if (getLifeCycleState() != LifeCycle.State.RUNNING || !replica.isValid() || last.getIndex() < 0) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        File file = storage.getSnapshotFile(last.getTerm(), last.getIndex());
        AppliedState applied = replica.applied();
        int readers = format.next(applied.state());
        MD5Hash checksum = SnapshotFile.write(file.toPath(), applied, readers);
        storage.updateLatestSnapshot(new SingleFileSnapshotInfo(new FileInfo(file.toPath(), checksum), last));
        format.stored(readers);
        marker.snapshotStored(last.getIndex());
        return last.getIndex();
    }

    /**
     * Validates a command before the leader appends it; followers do not call this method. Errors are set on the
     * transaction, because throwing would leave the request without a response. An oversized command is rejected here,
     * because Ratis makes a leader step down when it cannot append an entry.
     */
    @Override
    public TransactionContext startTransaction(RaftClientRequest request) {
        TransactionContext transaction = TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .build();
        int bytes = request.getMessage().getContent().size();
        if (bytes > ServerProperties.LARGEST_COMMAND_BYTES) {
            return transaction.setException(new CodecException("the command is too large for the Raft log: " + bytes
                    + " bytes, expected at most " + ServerProperties.LARGEST_COMMAND_BYTES));
        }
        try {
            requireKnown(CommandCodec.decode(request.getMessage().getContent().toByteArray()));
        } catch (CodecException e) {
            return transaction.setException(e);
        }
        return transaction;
    }

    /**
     * Rejects a command that switches to a format version that this agent does not support. Once committed, such a
     * command would stop every agent of this version.
     */
    private static void requireKnown(ClusterCommand command) throws CodecException {
        if (command instanceof ClusterCommand.UseFormat next && next.version() > ClusterState.FORMAT_VERSION) {
            throw new CodecException("cannot switch the cluster to format version " + next.version()
                    + ": the agent on the Raft leader supports only 1 to " + ClusterState.FORMAT_VERSION);
        }
    }

    /**
     * Applies a committed entry. This method reads only the log entry, because any other data in the leader's
     * transaction context is missing on followers and during replay.
     */
    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        RaftProtos.LogEntryProto entry = transaction.getLogEntry();
        // A follower has marked the entry already. The leader does so here, before the command has any effect on it.
        boolean isMarked = marked.includes(entry);
        if (isMarked) {
            marker.raise(TermIndex.valueOf(entry));
        }
        byte[] command = entry.getStateMachineLogEntry().getLogData().toByteArray();
        byte[] reply = replica.apply(entry.getIndex(), command);
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        if (isMarked) {
            marker.applied(replica.applied());
        }
        return CompletableFuture.completedFuture(Message.valueOf(ByteString.copyFrom(reply)));
    }

    /** Notes the index only, because Ratis also reports the voters that arrive with a snapshot, before their log entry. */
    @Override
    public void notifyConfigurationChanged(long term, long index, RaftProtos.RaftConfigurationProto voters) {
        lastConfiguration = index;
    }

    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        if (index == lastConfiguration) {
            marker.raise(TermIndex.valueOf(term, index));
        }
        super.notifyTermIndexUpdated(term, index);
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId leader) {
        events.changed();
    }

    @Override
    public void notifyLeaderReady() {
        events.changed();
    }

    /**
     * Reports that this node is no longer the leader. Pending commands may still commit, so their proposers receive an
     * unknown outcome.
     */
    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        events.changed();
    }

    @Override
    public void notifyLogFailed(Throwable cause, RaftProtos.LogEntryProto entry) {
        events.died("could not write the Raft log: " + cause);
    }

    @Override
    public void notifyServerShutdown(RaftProtos.RoleInfoProto role, boolean allServers) {
        events.died("the Raft server has shut down");
    }

    private void load() throws IOException {
        SingleFileSnapshotInfo latest = storage.loadLatestSnapshot();
        if (latest != null) {
            SnapshotFile.Content content = SnapshotFile.read(latest.getFile().getPath());
            replica.restore(content.applied());
            format.stored(content.requiredFormat());
            setLastAppliedTermIndex(latest.getTermIndex());
        }
    }

    private static void deleteUnfinishedSnapshots(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return;
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + SnapshotFile.UNFINISHED)) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
    }
}

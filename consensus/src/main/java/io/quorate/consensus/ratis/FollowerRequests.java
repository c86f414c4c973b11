package io.quorate.consensus.ratis;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.JavaUtils;
import org.apache.ratis.util.ProtoUtils;

/**
 * Passes the requests of other voters to Ratis in a safe order. Ratis checks the term under its lock but appends after
 * releasing it, so it could acknowledge an entry and also vote for a candidate that lacks it (RATIS-2644). It also
 * acknowledges a repeated request before the first one is flushed.
 *
 * <p>The lock is held until the entries are in memory, where a vote takes them into account. Acknowledgements then follow
 * each other in the same order, so several requests can share a flush, and a vote does not wait for the disk.
 */
final class FollowerRequests {
    private static final long WAIT_MILLIS = 2000;

    private final RaftServer.Division division;
    private final RaftLog log;
    private final long committedAtStart;
    private final long termAtStart;
    private final MarkerWriter marker;
    private final LogEvents events;
    private final BooleanSupplier canRepair;
    private final ReentrantLock lock = new ReentrantLock(true);
    private MarkedEntries marked = new MarkedEntries();
    private long nextToMark;

    /** Completes when all entries that were passed to Ratis are flushed and marked. Guarded by the lock. */
    private CompletableFuture<?> stored = CompletableFuture.completedFuture(null);

    /**
     * Creates the handler for a server that has started.
     *
     * @param canRepair whether the cluster's storage format allows a new Raft identity. Until then, the leader sends lost
     *     entries again.
     */
    FollowerRequests(RaftServer.Division division, MarkerWriter marker, LogEvents events, BooleanSupplier canRepair) {
        this.division = division;
        this.log = division.getRaftLog();
        this.committedAtStart = log.getLastCommittedIndex();
        this.termAtStart = division.getInfo().getCurrentTerm();
        this.marker = marker;
        this.events = events;
        this.canRepair = canRepair;
    }

    CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request) throws IOException {
        requireOwnGroup(request.getServerRequest());
        compareWithLeader(request);
        if (request.getEntriesCount() == 0
                && request.getLeaderTerm() <= division.getInfo().getCurrentTerm()) {
            requireQualified();
            return pass(request);
        }
        acquire();
        try {
            return request.getEntriesCount() == 0 ? pass(request) : appendEntries(withPreviousEntry(request));
        } finally {
            lock.unlock();
        }
    }

    /** Runs the handler of a vote request. The stored vote has no checksum, so it is not repeated after a restart. */
    void vote(RequestVoteRequestProto request, Runnable handler) throws IOException {
        requireOwnGroup(request.getServerRequest());
        long term = request.getCandidateTerm();
        if (term == termAtStart && term == division.getInfo().getCurrentTerm()) {
            throw new IOException(division.getId() + " may have voted in term " + term + " before its restart");
        }
        elect(() -> {
            marker.mayVoteIn(term);
            handler.run();
        });
    }

    private void requireOwnGroup(RaftRpcRequestProto request) throws GroupMismatchException {
        if (!ProtoUtils.toRaftGroupId(request.getRaftGroupId())
                .equals(division.getMemberId().getGroupId())) {
            throw new GroupMismatchException(division.getMemberId() + " belongs to another Raft group");
        }
    }

    /** Runs the handler of a request that can change the term or the vote. */
    void elect(Runnable handler) throws IOException {
        acquire();
        try {
            handler.run();
        } finally {
            lock.unlock();
        }
    }

    /** Stores a chunk of a snapshot, and flushes a complete snapshot before it is acknowledged. */
    CompletableFuture<InstallSnapshotReplyProto> install(InstallSnapshotRequestProto request) throws IOException {
        // The snapshot must be compared with the whole committed history that it replaces.
        if (division.getInfo().getLastAppliedIndex() < committedAtStart) {
            throw new IOException(division.getId() + " is still replaying its own log");
        }
        acquire();
        try {
            awaitStored();
            InstallSnapshotReplyProto reply;
            marker.limitTo(log.getLastCommittedIndex());
            try {
                reply = division.getRaftServer().installSnapshot(prepareFor(request));
                marker.snapshotStored(log.getSnapshotIndex());
            } finally {
                marker.limitTo(Long.MAX_VALUE);
            }
            if (reply.getResult() == InstallSnapshotResult.SUCCESS
                    && request.getSnapshotChunk().getDone()) {
                marker.raise(TermIndex.valueOf(request.getSnapshotChunk().getTermIndex()));
            }
            return CompletableFuture.completedFuture(reply);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Ensures that Ratis installs a snapshot only beyond the end of the log, and returns the request to pass on. Ratis
     * would keep a longer log even if it conflicts with the snapshot, and could not append to one that matches it.
     */
    private InstallSnapshotRequestProto prepareFor(InstallSnapshotRequestProto request) throws IOException {
        TermIndex last = TermIndex.valueOf(request.getSnapshotChunk().getTermIndex());
        // This heartbeat checks the leader's term, and commits a matching log, which makes the snapshot unnecessary.
        AppendResult result = append(AppendEntriesRequestProto.newBuilder()
                        .setServerRequest(request.getServerRequest())
                        .setLeaderTerm(request.getLeaderTerm())
                        .setPreviousLog(last.toProto())
                        .setLeaderCommit(last.getIndex())
                        .setInitializing(true)
                        .build())
                .join()
                .getResult();
        if (result == AppendResult.NOT_LEADER || last.getIndex() <= log.getLastCommittedIndex()) {
            // Ratis adopts the voters of a request even if it refuses the snapshot.
            return request.toBuilder().clearLastRaftConfigurationLogEntryProto().build();
        }
        if (result == AppendResult.SUCCESS) {
            throw new IOException("entry " + last.getIndex() + " is still waiting for the disk");
        }
        if (conflictsWith(last)) {
            marker.lower(Objects.requireNonNullElse(log.getTermIndex(last.getIndex() - 1), TermIndex.valueOf(0, -1)));
            log.truncate(last.getIndex()).join();
        }
        return request;
    }

    private CompletableFuture<AppendEntriesReplyProto> appendEntries(AppendEntriesRequestProto request)
            throws IOException {
        Optional<TermIndex> kept = lastKeptByTruncation(request);
        CompletableFuture<AppendEntriesReplyProto> flushed =
                kept.isPresent() ? replace(request, kept.get()) : pass(request);
        if (request.getEntries(0).getIndex() != nextToMark) {
            // After a delayed or refused request, the command that precedes these entries is unknown.
            marked = new MarkedEntries();
        }
        nextToMark = request.getEntries(0).getIndex() + request.getEntriesCount();
        List<TermIndex> toMark = request.getEntriesList().stream()
                .filter(marked::includes)
                .map(TermIndex::valueOf)
                .toList();
        CompletableFuture<AppendEntriesReplyProto> acknowledged = flushed.thenCombine(stored, (reply, earlier) -> {
            if (reply.getResult() == AppendResult.SUCCESS) {
                // A former leader can already have an entry that it has not flushed yet.
                toMark.stream()
                        .filter(entry -> entry.getIndex() <= log.getFlushIndex())
                        .max(Comparator.naturalOrder())
                        .ifPresent(marker::raise);
            }
            return reply;
        });
        CompletableFuture<?> before = stored;
        stored = acknowledged
                .thenRun(() -> {})
                .exceptionallyCompose(failure -> isHarmless(request, failure)
                        ? before.thenRun(() -> {})
                        : CompletableFuture.failedFuture(failure));
        return acknowledged;
    }

    /** Returns the entry before the first one that the request would replace, or empty if it replaces none. */
    private Optional<TermIndex> lastKeptByTruncation(AppendEntriesRequestProto request) {
        TermIndex kept =
                request.hasPreviousLog() ? TermIndex.valueOf(request.getPreviousLog()) : TermIndex.valueOf(0, -1);
        if (request.getLeaderTerm() < division.getInfo().getCurrentTerm() || conflictsWith(kept)) {
            return Optional.empty();
        }
        for (LogEntryProto entry : request.getEntriesList()) {
            if (conflictsWith(TermIndex.valueOf(entry))) {
                return Optional.of(kept);
            }
            kept = TermIndex.valueOf(entry);
        }
        return Optional.empty();
    }

    private boolean conflictsWith(TermIndex entry) {
        TermIndex own = entry.getIndex() > log.getSnapshotIndex() ? log.getTermIndex(entry.getIndex()) : null;
        return own != null && !own.equals(entry);
    }

    /** Lowers the marker, and waits until the entries after {@code kept} have been replaced. */
    private CompletableFuture<AppendEntriesReplyProto> replace(AppendEntriesRequestProto request, TermIndex kept)
            throws IOException {
        awaitStored();
        TermIndex before = marker.entry();
        marker.limitTo(kept.getIndex());
        marker.lower(kept);
        CompletableFuture<AppendEntriesReplyProto> reply = pass(request);
        var _ = reply.handle((done, failure) -> done).join();
        marker.limitTo(Long.MAX_VALUE);
        if (before.getIndex() > kept.getIndex() && log.contains(before)) {
            marker.raise(before);
        }
        return reply;
    }

    private CompletableFuture<AppendEntriesReplyProto> pass(AppendEntriesRequestProto request) throws IOException {
        return division.getRaftServer()
                .appendEntriesAsync(withVerifiedCommit(request))
                .whenComplete((reply, failure) -> {
                    // After a failed append, Ratis never restarts the election timer.
                    if (failure != null && !isHarmless(request, failure)) {
                        events.died(
                                "could not append to the Raft log: " + JavaUtils.unwrapCompletionException(failure));
                    }
                })
                // Ratis can report a commit index beyond the flushed entries, whose loss would then look like damage.
                .thenApply(reply -> reply.toBuilder()
                        .setFollowerCommit(Math.min(log.getLastCommittedIndex(), marker.limit()))
                        .build());
    }

    /**
     * A leader omits the previous entry if it assumes that this node's snapshot ends there. If it does not, Ratis would
     * answer every repetition with an error. An entry that cannot match makes the leader send its snapshot instead.
     */
    private AppendEntriesRequestProto withPreviousEntry(AppendEntriesRequestProto request) {
        long previous = request.getEntries(0).getIndex() - 1;
        boolean isAnchored = request.hasPreviousLog() || previous < 0 || previous == log.getSnapshotIndex();
        return isAnchored
                ? request
                : request.toBuilder()
                        .setPreviousLog(TermIndex.valueOf(request.getLeaderTerm() + 1, previous)
                                .toProto())
                        .build();
    }

    /** Without a previous entry, Ratis counts from index 0, and commits one more entry than it has compared with the leader's. */
    private static AppendEntriesRequestProto withVerifiedCommit(AppendEntriesRequestProto request) {
        return request.hasPreviousLog()
                ? request
                : request.toBuilder()
                        .setLeaderCommit(Math.min(request.getLeaderCommit(), request.getEntriesCount() - 1L))
                        .build();
    }

    /** Returns true if Ratis has refused the request before it changed anything. A leader may have purged the previous entry. */
    private static boolean isHarmless(AppendEntriesRequestProto request, Throwable failure) {
        return JavaUtils.unwrapCompletionException(failure) instanceof ServerNotReadyException
                || (!request.hasPreviousLog()
                        && request.getEntriesCount() > 0
                        && request.getEntries(0).getIndex() > 0);
    }

    /** Disqualifies this voter if the request shows that it has forgotten entries, or that the leader has another history. */
    private void compareWithLeader(AppendEntriesRequestProto request) {
        // A leader has all entries that were committed up to its term, so the term must be read last.
        TermIndex applied = division.getStateMachine().getLastAppliedTermIndex();
        if (request.getLeaderTerm() >= division.getInfo().getCurrentTerm()) {
            Stream.concat(
                            Stream.of(request.getPreviousLog())
                                    .filter(previous -> previous.getTerm() > 0)
                                    .map(TermIndex::valueOf),
                            request.getEntriesList().stream().map(TermIndex::valueOf))
                    .filter(entry -> Contradictions.between(applied, entry))
                    .findFirst()
                    .ifPresent(entry -> marker.disqualify(
                            LogCondition.CONTRADICTED,
                            "this node has applied entry " + applied.getIndex() + " of term " + applied.getTerm()
                                    + ", but the leader has entry " + entry.getIndex() + " of term "
                                    + entry.getTerm()));
        }
        for (CommitInfoProto confirmed : request.getCommitInfosList()) {
            if (confirmed.getServer().getId().equals(division.getId().toByteString())
                    && confirmed.getCommitIndex() >= log.getNextIndex()
                    && confirmed.getCommitIndex() > log.getLastCommittedIndex()
                    && canRepair.getAsBoolean()) {
                marker.disqualify(
                        LogCondition.DAMAGED,
                        "this node has confirmed entry " + confirmed.getCommitIndex()
                                + " to the leader, but its log ends at entry " + (log.getNextIndex() - 1)
                                + ": its disk was reverted or has lost writes");
            }
        }
    }

    void requireQualified() throws IOException {
        if (marker.isDisqualified()) {
            throw new IOException(division.getId() + " no longer takes part in the Raft group");
        }
    }

    private void acquire() throws IOException {
        requireQualified();
        try {
            if (!lock.tryLock(WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
                throw new IOException("an earlier request is still waiting for the disk");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for an earlier request", e);
        }
    }

    private void awaitStored() throws IOException {
        try {
            stored.join();
        } catch (CompletionException e) {
            throw new IOException("an earlier append has failed", e);
        }
    }
}

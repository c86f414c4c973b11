package io.quorate.consensus.ratis;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.ratis.RatisNodes.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.model.ClusterState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests one real follower, node-a. The test sends the requests of the other two voters, each on a new gRPC stream. */
@Tag("membership")
class FollowerRequestsIT {
    private static final Logger LOG = LoggerFactory.getLogger(FollowerRequestsIT.class);
    private static final int ROUNDS = Integer.getInteger("raft.rounds", 3000);

    /** The Ratis test hook that the log writer runs once, before its first task. */
    private static final String WRITER_STARTS = "SegmentedRaftLogWorker.runWorker";

    /** The Ratis test hook that a follower runs after it has queued entries for the log writer. */
    private static final String ENTRIES_QUEUED = "RaftServerImpl.appendEntries.logComplete";

    /** A tuning with which the follower starts no election during a test. */
    private static final RaftTuning NO_ELECTIONS =
            RatisNodes.TUNING.withElectionTimeouts(Duration.ofSeconds(59), Duration.ofSeconds(60));

    @TempDir
    static Path root;

    private final RatisNodes nodes = new RatisNodes(root, NO_ELECTIONS);
    private final CompletableFuture<Boolean> writerResumed = new CompletableFuture<>();
    private final CompletableFuture<Boolean> entriesQueued = new CompletableFuture<>();
    private ManagedChannel channel;

    @BeforeEach
    void startFollower() throws LogStartException {
        nodes.startOnly(NODE_A);
        channel = connect();
    }

    @AfterEach
    void stopFollower() {
        writerResumed.complete(true);
        CodeInjectionForTesting.remove(WRITER_STARTS);
        CodeInjectionForTesting.remove(ENTRIES_QUEUED);
        channel.shutdownNow();
        nodes.close();
    }

    @AfterAll
    static void awaitClosed() {
        RatisNodes.awaitClosed();
    }

    /** Races the two requests (RATIS-2644). All entries have term 1, because each new term would start a segment file. */
    @Test
    void a_follower_never_acknowledges_an_entry_and_votes_for_a_candidate_that_lacks_it() {
        assertAcknowledged(entries(1, 1, 0, 0));
        long last = 0;
        int votes = 0;
        int violations = 0;
        long headStartNanos = 0;
        for (int term = 1; term <= ROUNDS; term++) {
            var request = renewal(last + 1)
                    .setServerRequest(header(term))
                    .setLeaderTerm(term)
                    .setLeaderCommit(last);
            CompletableFuture<Boolean> acknowledged;
            CompletableFuture<Boolean> granted;
            if (headStartNanos >= 0) {
                acknowledged = append(request);
                LockSupport.parkNanos(headStartNanos);
                granted = vote(term + 1, last);
            } else {
                granted = vote(term + 1, last);
                LockSupport.parkNanos(-headStartNanos);
                acknowledged = append(request);
            }
            last += acknowledged.join() ? 1 : 0;
            votes += granted.join() ? 1 : 0;
            violations += acknowledged.join() && granted.join() ? 1 : 0;
            // The loser is sent earlier in the next round, which keeps the race close on any machine.
            headStartNanos += granted.join() ? 10_000 : -10_000;
        }

        LOG.info("{} rounds: {} acknowledgements, {} votes, {} violations", ROUNDS, last, votes, violations);
        assertThat(violations).as("rounds in which both requests succeeded").isZero();
        assertThat(last).as("acknowledgements").isGreaterThan(ROUNDS / 10);
        assertThat(votes).as("votes").isGreaterThan(ROUNDS / 10);
        assertThat(health()).isEqualTo(new LogHealth.Healthy());
    }

    @Test
    void a_repeated_append_is_acknowledged_only_after_it_is_written() throws Exception {
        assertAcknowledged(entries(1, 1, 0, 4));
        stopAndSuspendWriter();
        nodes.start(NODE_A);

        assertRepetitionWaitsForWriter(entries(1, 1, 5, 5));
    }

    @Test
    void a_repeated_overwrite_is_acknowledged_only_after_it_is_written() throws Exception {
        assertAcknowledged(entries(1, 1, 0, 4));
        stopAndSuspendWriter();
        nodes.start(NODE_A);

        assertRepetitionWaitsForWriter(entries(2, 2, 4, 4));
    }

    @Test
    void a_joining_node_acknowledges_a_repeated_append_only_after_it_is_written() throws Exception {
        stopAndSuspendWriter();
        nodes.startNew(NODE_A, 2);

        assertRepetitionWaitsForWriter(entries(1, 1, 0, 4).setInitializing(true));
    }

    /** Entry 4 replaces an entry, and entry 5 extends the log. */
    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void a_vote_does_not_wait_indefinitely_for_a_hanging_log_writer(int index) throws Exception {
        assertAcknowledged(entries(1, 1, 0, 4));
        stopAndSuspendWriter();
        nodes.start(NODE_A);
        CompletableFuture<Boolean> hanging = append(entries(2, 2, index, index));
        assertThat(entriesQueued).succeedsWithin(TIMEOUT);

        assertThat(vote(3, 4)).succeedsWithin(Duration.ofSeconds(8)).isEqualTo(false);

        writerResumed.complete(true);
        assertThat(hanging).succeedsWithin(TIMEOUT);
        assertAcknowledged(entries(4, 4, index, index));
    }

    @Test
    void a_follower_continues_after_a_snapshot_that_ends_inside_its_log() throws Exception {
        assertAcknowledged(entries(1, 1, 0, 9));
        installSnapshot(1, 5);

        assertAcknowledged(entries(1, 1, 6, 9));
        assertAcknowledged(entries(2, 2, 10, 10).setLeaderCommit(10));

        await().atMost(TIMEOUT).until(() -> applied() == 10);
        assertThat(health()).isEqualTo(new LogHealth.Healthy());
    }

    /** The leader takes a snapshot that the follower has declined for one that it has, and omits the previous entry. */
    @Test
    void entries_without_a_previous_entry_are_inconsistent_unless_they_follow_the_snapshot() throws Exception {
        assertAcknowledged(entries(1, 1, 0, 4).setLeaderCommit(4));
        send(snapshot(1, 4));

        var reply = PeerNetwork.send(
                channel,
                RaftServerProtocolServiceGrpc.getAppendEntriesMethod(),
                entries(1, 1, 5, 5).clearPreviousLog().build());

        assertThat(reply.join().getResult()).isEqualTo(AppendResult.INCONSISTENCY);
        assertThat(reply.join().getNextIndex()).isEqualTo(4);
        installSnapshot(1, 9);
        assertAcknowledged(entries(1, 1, 10, 10).clearPreviousLog());
    }

    /** A failed write leaves an empty file. Ratis writes the second file only when it applies a configuration. */
    @ParameterizedTest
    @ValueSource(strings = {"raft-meta.bootstrap", "raft-meta.conf"})
    void a_new_node_starts_again_with_an_empty_list_of_voters(String name) throws Exception {
        stop();
        Path directory = nodes.settings(NODE_A).raftDirectory().groupDirectory();
        Files.writeString(directory.resolve(RaftDirectory.LOG).resolve(name), "");

        nodes.start(NODE_A);

        assertThat(nodes.log(NODE_A).voters()).hasValue(3);
        assertAcknowledged(entries(1, 1, 0, 4));
    }

    /** As a leader, the node would send the remaining entries to other followers as if they were committed. */
    @Test
    void a_snapshot_removes_the_entries_that_conflict_with_it() throws Exception {
        assertAcknowledged(entries(1, 1, 0, 9));

        installSnapshot(2, 5);

        assertThat(append(heartbeat(2).setPreviousLog(position(1, 4))).join())
                .as("has entry 4 of term 1")
                .isFalse();
        assertThat(vote(3, 9).join())
                .as("votes for a candidate that lacks the snapshot")
                .isFalse();
        assertAcknowledged(entries(4, 4, 6, 6).setPreviousLog(position(2, 5)));
        restart();
        assertAcknowledged(entries(4, 4, 7, 7).setPreviousLog(position(4, 6)));
    }

    /** The request comes from a deposed leader in term 1, and was overtaken by entries in term 2. */
    @ParameterizedTest
    @CsvSource({"1, 20", "2, 5"})
    void an_outdated_snapshot_does_not_change_the_voters(int leaderTerm, int index) throws Exception {
        assertAcknowledged(entries(2, 1, 0, 9).setLeaderCommit(9));
        var formerVoters = RaftProtos.RaftConfigurationProto.newBuilder()
                .addPeers(RaftNames.peer(nodes.asWitness(NODE_B)).getRaftPeerProto());

        send(snapshot(1, index)
                .setServerRequest(header(leaderTerm))
                .setLeaderTerm(leaderTerm)
                .setLastRaftConfigurationLogEntryProto(
                        LogEntryProto.newBuilder().setConfigurationEntry(formerVoters)));

        assertThat(nodes.log(NODE_A).voters()).hasValue(3);
    }

    @Test
    void a_heartbeat_does_not_commit_the_first_entry_of_a_deposed_leader() {
        assertAcknowledged(entries(1, 1, 0, 0));

        assertAcknowledged(heartbeat(2).setLeaderCommit(0));

        assertAcknowledged(entries(2, 2, 0, 1));
    }

    @Test
    void a_renewal_after_another_command_is_marked_despite_a_delayed_repetition() throws IOException {
        assertAcknowledged(renewal(0));
        assertAcknowledged(entries(1, 1, 1, 1));
        assertAcknowledged(renewal(0));

        assertAcknowledged(renewal(2));

        assertThat(LogMarker.read(nodes.settings(NODE_A).marker()).map(LogMarker::index))
                .hasValue(2L);
    }

    private AppendEntriesRequestProto.Builder renewal(long index) {
        var request = entries(1, 1, index, index);
        request.getEntriesBuilder(0)
                .getStateMachineLogEntryBuilder()
                .setLogData(ByteString.copyFrom(CommandCodec.encode(RatisNodes.RENEWAL)));
        return request;
    }

    /** Ratis never restarts the election timer after such an append. */
    @Test
    void an_append_that_throws_is_reported_as_a_dead_log() throws LogStartException {
        assertAcknowledged(entries(1, 1, 0, 4));

        assertThat(append(entries(1, 0, 5, 5)).join()).isFalse();

        await().untilAsserted(() -> assertThat(health()).isInstanceOf(LogHealth.Dead.class));

        restart();
        assertAcknowledged(entries(1, 1, 5, 5));
    }

    /** Each replacement is one flipped bit. */
    @ParameterizedTest
    @CsvSource({"node-b, node-c", "term=3, term=2"})
    void a_damaged_vote_is_not_cast_again(String intact, String damaged) throws Exception {
        assertAcknowledged(entries(1, 1, 0, 4));
        assertThat(vote(3, 4).join()).isTrue();
        stop();
        Path file = nodes.settings(NODE_A).raftDirectory().groupDirectory().resolve("current/raft-meta");
        Files.writeString(file, Files.readString(file).replace(intact, damaged));
        nodes.start(NODE_A);

        assertThat(append(entries(2, 2, 5, 5)).join())
                .as("follows the deposed leader")
                .isFalse();
        assertThat(vote(header(2), 3, 4).join())
                .as("votes for node-c in the same term")
                .isFalse();
        assertThat(vote(4, 4).join()).isTrue();
    }

    private void assertRepetitionWaitsForWriter(AppendEntriesRequestProto.Builder request) {
        CompletableFuture<Boolean> first = append(request);
        assertThat(entriesQueued).succeedsWithin(TIMEOUT);
        CompletableFuture<Boolean> repeated = append(request);

        assertThat(repeated.completeOnTimeout(false, 1, TimeUnit.SECONDS).join())
                .as("acknowledged while the log writer is suspended")
                .isFalse();
        assertThat(first).isNotDone();

        writerResumed.complete(true);
        assertThat(first.join()).isTrue();
        assertAcknowledged(request);
    }

    private void assertAcknowledged(AppendEntriesRequestProto.Builder request) {
        assertThat(append(request).join()).as(nodes::describe).isTrue();
    }

    /** Stops the follower. After the next start, its log writer waits for {@link #writerResumed}. */
    private void stopAndSuspendWriter() {
        stop();
        CodeInjectionForTesting.put(WRITER_STARTS, (local, remote, arguments) -> writerResumed.join());
        CodeInjectionForTesting.put(ENTRIES_QUEUED, (local, remote, arguments) -> entriesQueued.complete(true));
    }

    private void restart() throws LogStartException {
        stop();
        nodes.start(NODE_A);
    }

    private void stop() {
        channel.shutdownNow();
        nodes.stop(NODE_A);
        channel = connect();
    }

    private ManagedChannel connect() {
        return PeerNetwork.connect(new InetSocketAddress(
                InetAddress.getLoopbackAddress(), nodes.settings(NODE_A).listenPort()));
    }

    private LogHealth health() {
        return nodes.log(NODE_A).health();
    }

    private long applied() {
        return nodes.log(NODE_A).applied().index();
    }

    private AppendEntriesRequestProto.Builder heartbeat(long term) {
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header(term))
                .setLeaderTerm(term)
                .setLeaderCommit(RaftLog.INVALID_LOG_INDEX);
    }

    /** Returns a request with entries that follow an entry of term 1. The request commits nothing. */
    private AppendEntriesRequestProto.Builder entries(long leaderTerm, long entryTerm, long first, long last) {
        var request = heartbeat(leaderTerm);
        if (first > 0) {
            request.setPreviousLog(position(1, first - 1));
        }
        for (long index = first; index <= last; index++) {
            var command = StateMachineLogEntryProto.newBuilder()
                    .setClientId(ClientId.randomId().toByteString())
                    .setLogData(ByteString.copyFrom(CommandCodec.encode(RatisNodes.BOOTSTRAP)));
            request.addEntries(LogEntryProto.newBuilder()
                    .setTerm(entryTerm)
                    .setIndex(index)
                    .setStateMachineLogEntry(command));
        }
        return request;
    }

    /** Returns whether the follower acknowledges the request. An error counts as a refusal. */
    private CompletableFuture<Boolean> append(AppendEntriesRequestProto.Builder request) {
        return PeerNetwork.send(channel, RaftServerProtocolServiceGrpc.getAppendEntriesMethod(), request.build())
                .handle((reply, failure) -> failure == null && reply.getResult() == AppendResult.SUCCESS);
    }

    /** Returns whether the follower votes for a candidate whose last entry has term 1. An error counts as a refusal. */
    private CompletableFuture<Boolean> vote(long term, long lastIndex) {
        return vote(header(term), term, lastIndex);
    }

    private CompletableFuture<Boolean> vote(RaftRpcRequestProto.Builder candidate, long term, long lastIndex) {
        var request = RequestVoteRequestProto.newBuilder()
                .setServerRequest(candidate)
                .setCandidateTerm(term)
                .setCandidateLastEntry(position(1, lastIndex));
        return PeerNetwork.send(channel, RaftServerProtocolServiceGrpc.getRequestVoteMethod(), request.build())
                .handle((reply, failure) ->
                        failure == null && reply.getServerReply().getSuccess());
    }

    private void installSnapshot(long term, long index) throws IOException {
        send(snapshot(term, index));
        await().atMost(TIMEOUT).until(() -> applied() == index);
    }

    private InstallSnapshotRequestProto.Builder snapshot(long term, long index) throws IOException {
        Path file = root.resolve("snapshot." + term + "_" + index);
        MD5Hash checksum = SnapshotFile.write(file, new AppliedState(index, ClusterState.EMPTY), 1);
        var content = FileChunkProto.newBuilder()
                .setFilename("sm/" + file.getFileName())
                .setData(ByteString.copyFrom(Files.readAllBytes(file)))
                .setFileDigest(ByteString.copyFrom(checksum.getDigest()))
                .setDone(true);
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(header(term))
                .setLeaderTerm(term)
                .setSnapshotChunk(InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                        .setRequestId(UUID.randomUUID().toString())
                        .setTermIndex(position(term, index))
                        .addFileChunks(content)
                        .setDone(true));
    }

    private void send(InstallSnapshotRequestProto.Builder request) {
        assertThat(PeerNetwork.send(channel, RaftServerProtocolServiceGrpc.getInstallSnapshotMethod(), request.build()))
                .succeedsWithin(TIMEOUT);
    }

    /** Returns the header of a request from the term's leader or candidate. The two simulated voters take turns. */
    private RaftRpcRequestProto.Builder header(long term) {
        RatisSettings follower = nodes.settings(NODE_A);
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(
                        RaftNames.peerId(term % 2 == 1 ? NODE_B : NODE_C, 1).toByteString())
                .setReplyId(RaftNames.peerId(NODE_A, follower.incarnation()).toByteString())
                .setRaftGroupId(RaftGroupIdProto.newBuilder()
                        .setId(RaftNames.group(follower.cluster(), follower.recovery())
                                .toByteString()));
    }

    private static TermIndexProto position(long term, long index) {
        return TermIndex.valueOf(term, index).toProto();
    }
}

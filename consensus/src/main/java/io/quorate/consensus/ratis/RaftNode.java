package io.quorate.consensus.ratis;

import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.transport.PeerTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.LeaderElectionManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps the Raft server in this process. Requests may block on Ratis locks, but the methods that only report the node's
 * current view do not.
 */
final class RaftNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);

    private final RaftServer server;
    private final RaftServer.Division division;
    private final RaftGroupId group;
    private final Path directory;
    private final InetSocketAddress listen;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong lastCall = new AtomicLong();

    private RaftNode(
            RaftServer server,
            RaftServer.Division division,
            RaftGroupId group,
            Path directory,
            InetSocketAddress listen) {
        this.listen = listen;
        this.directory = directory;
        this.server = server;
        this.division = division;
        this.group = group;
    }

    /**
     * Starts the Raft server.
     *
     * @param network an additional customizer for the gRPC transport, applied on top of {@link PeerServiceOnly}
     */
    static RaftNode start(
            RatisSettings settings,
            StateMachine stateMachine,
            Function<RaftServer.Division, FollowerRequests> requests,
            GrpcServices.Customizer network)
            throws LogStartException {
        ProcessExit.disableInRatis();
        VoterResolver.install();
        RaftGroupId group = RaftNames.group(settings.cluster(), settings.recovery());
        RaftServer server = null;
        try {
            AppendGate appends = new AppendGate();
            server = build(settings, group, stateMachine, appends, network);
            server.start();
            appends.open(requests.apply(server.getDivision(group)));
            return new RaftNode(
                    server,
                    server.getDivision(group),
                    group,
                    settings.raftDirectory().groupDirectory(),
                    new InetSocketAddress(settings.listenHost(), settings.listenPort()));
        } catch (IOException | RuntimeException e) {
            if (server != null) {
                RaftShutdown.close(server);
            }
            throw new LogStartException(
                    "could not start the Raft log in \"" + settings.directory() + "\" for node " + settings.self()
                            + " on " + settings.listenHost() + ":" + settings.listenPort() + ": " + rootOf(e),
                    e);
        }
    }

    private static RaftServer build(
            RatisSettings settings,
            RaftGroupId group,
            StateMachine stateMachine,
            AppendGate appends,
            GrpcServices.Customizer network)
            throws IOException {
        RaftPeer[] peers = settings.voters().stream().map(RaftNames::peer).toArray(RaftPeer[]::new);
        RaftPeerId self = RaftNames.peerId(settings.self(), settings.incarnation());
        PeerServiceOnly peersOnly = new PeerServiceOnly(self);
        Parameters parameters = new Parameters();
        GrpcServices.Customizer portGate = (builder, types) -> builder;
        if (settings.tls().isPresent()) {
            PeerTls tls = settings.tls().get();
            portGate = new RaftPortGate(tls);
            if (tls.connectsWithTls()) {
                GrpcConfigKeys.Server.setTlsConf(parameters, RaftPortGate.clientTlsConfig(tls));
            }
        }
        GrpcServices.Customizer effectivePortGate = portGate;
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (builder, types) -> network.customize(
                        effectivePortGate.customize(peersOnly.customize(builder.intercept(appends), types), types),
                        types));
        return RaftServer.newBuilder()
                .setServerId(self)
                .setGroup(RaftGroup.valueOf(group, peers))
                // The builder's default option would wipe the directory.
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setProperties(ServerProperties.of(settings))
                .setParameters(parameters)
                .setStateMachine(stateMachine)
                .build();
    }

    /** Stops this node from starting elections, in which it would vote for itself. */
    void stopElections() {
        var _ = server.leaderElectionManagementAsync(
                LeaderElectionManagementRequest.newPause(client, server.getId(), group, lastCall.incrementAndGet()));
    }

    Leadership leadership() {
        DivisionInfo info = division.getInfo();
        return new Leadership(info.getCurrentTerm(), leader(), isReadyLeader());
    }

    boolean isReadyLeader() {
        DivisionInfo info = division.getInfo();
        return info.getLifeCycleState().isRunning() && info.isLeader() && info.isLeaderReady();
    }

    /** Returns the Raft leader as far as this node knows, or empty if there is none or this node is the leader. */
    Optional<NodeId> otherLeader() {
        NodeId self = RaftNames.node(server.getId());
        return leader().filter(leader -> !leader.equals(self));
    }

    long committed() {
        return division.getRaftLog().getLastCommittedIndex();
    }

    /** Returns true if the Raft log has neither an entry nor a snapshot. */
    boolean hasEmptyLog() {
        return division.getRaftLog().getNextIndex() == RaftLog.LEAST_VALID_LOG_INDEX;
    }

    long applied() {
        return division.getInfo().getLastAppliedIndex();
    }

    boolean hasLeader() {
        return leader().isPresent();
    }

    /** Returns the reason why the server has failed permanently, or empty while it works. */
    Optional<String> failureReason() {
        return failureReason("Raft server", server.getLifeCycleState())
                .or(() ->
                        failureReason("Raft group division", division.getInfo().getLifeCycleState()));
    }

    /**
     * Submits a command with a new call ID, so that Ratis cannot return a cached reply instead of applying the command.
     */
    CompletableFuture<RaftClientReply> submit(byte[] command) throws IOException {
        return server.submitClientRequestAsync(RaftClientRequest.newBuilder()
                .setClientId(client)
                .setServerId(server.getId())
                .setGroupId(group)
                .setCallId(lastCall.incrementAndGet())
                .setMessage(Message.valueOf(ByteString.copyFrom(command)))
                .setType(RaftClientRequest.writeRequestType())
                .build());
    }

    /** Returns true if this node is the leader and has had no response from a majority within the limit. */
    boolean lacksMajorityFor(Duration limit) {
        if (!division.getInfo().isLeader()) {
            return false;
        }
        RaftProtos.RoleInfoProto role = division.getInfo().getRoleInfoProto();
        if (!role.hasLeaderInfo() || role.getRoleElapsedTimeMs() < limit.toMillis()) {
            return false;
        }
        return !reachesMajorityOf(division.getRaftConf().getAllPeers(), limit);
    }

    /**
     * Returns true if a majority of the given voters has responded to this leader within the limit. The leader counts
     * itself if it is one of them.
     */
    boolean reachesMajorityOf(Collection<RaftPeer> voters, Duration limit) {
        long reached = responsiveAmong(voters, limit).size()
                + voters.stream().filter(this::isSelf).count();
        return 2 * reached > voters.size();
    }

    /**
     * Returns those of the given voters that have responded to this leader within the limit. The list is empty if this
     * node is not the leader.
     */
    List<RaftPeer> responsiveAmong(Collection<RaftPeer> voters, Duration limit) {
        if (!division.getInfo().isLeader()) {
            return List.of();
        }
        Set<ByteString> responsive =
                division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                        .filter(follower -> follower.getLastRpcElapsedTimeMs() <= limit.toMillis())
                        .map(follower -> follower.getId().getId())
                        .collect(Collectors.toSet());
        return voters.stream()
                .filter(voter ->
                        !isSelf(voter) && responsive.contains(voter.getId().toByteString()))
                .toList();
    }

    /**
     * Returns true if this node has been the leader for longer than the given time. Ratis treats every follower as
     * responsive when a leadership begins, so response times are reliable only after this time.
     */
    boolean hasLedFor(Duration time) {
        if (!division.getInfo().isLeader()) {
            return false;
        }
        RaftProtos.RoleInfoProto role = division.getInfo().getRoleInfoProto();
        return role.hasLeaderInfo() && role.getRoleElapsedTimeMs() > time.toMillis();
    }

    long lastIndex() {
        return division.getRaftLog().getNextIndex() - 1;
    }

    /** Returns the last index that each other voter has stored. The map is empty unless this node leads settled voters. */
    Map<NodeId, Long> storedByFollowers() {
        long[] indexes = division.getInfo().getFollowerMatchIndices();
        var followers = division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
        Map<NodeId, Long> stored = new TreeMap<>();
        if (indexes != null
                && indexes.length == followers.size()
                && division.getRaftConf().getPreviousPeers().isEmpty()) {
            for (int i = 0; i < indexes.length; i++) {
                RaftPeerId id = RaftPeerId.valueOf(followers.get(i).getId().getId());
                if (division.getRaftConf().getPeer(id, RaftPeerRole.FOLLOWER) != null) {
                    stored.put(RaftNames.node(id), indexes[i]);
                }
            }
        }
        return stored;
    }

    /** Returns all voters except this node, including voters that are being added or removed. */
    List<RaftPeer> otherVoters() {
        return division.getRaftConf().getAllPeers().stream()
                .filter(voter -> !isSelf(voter))
                .toList();
    }

    /** Returns the other voters except the leader. The list is empty unless this node is a voter that follows a leader. */
    List<RaftPeer> fellowFollowers() {
        Optional<NodeId> leader = otherLeader();
        if (leader.isEmpty() || voters().stream().noneMatch(this::isSelf)) {
            return List.of();
        }
        return otherVoters().stream()
                .filter(voter -> !RaftNames.node(voter.getId()).equals(leader.get()))
                .toList();
    }

    /**
     * Waits for the voter's reply to a request that has no effect, and connects if necessary. The request is a pre-vote
     * that claims an empty log, because a pre-vote that is granted would restart the voter's election timer.
     */
    void ping(RaftPeer voter) throws IOException {
        try {
            server.getServerRpc()
                    .requestVote(RaftProtos.RequestVoteRequestProto.newBuilder()
                            .setServerRequest(RaftProtos.RaftRpcRequestProto.newBuilder()
                                    .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group))
                                    .setRequestorId(server.getId().toByteString())
                                    .setReplyId(voter.getId().toByteString()))
                            .setPreVote(true)
                            .build());
        } catch (StatusRuntimeException e) {
            throw GrpcUtil.unwrapIOException(e);
        }
    }

    /**
     * Closes the connection that this node has opened to the voter. The next message opens a new one. The thread is
     * interrupted first, because Ratis otherwise waits 3 s for the old connection to close.
     */
    void reconnect(RaftPeer voter) {
        Thread.currentThread().interrupt();
        try {
            server.getServerRpc()
                    .handleException(voter.getId(), new IOException("resetting the connection after a failure"), true);
        } finally {
            Thread.interrupted();
        }
    }

    boolean isSelf(RaftPeer peer) {
        return peer.getId().equals(server.getId());
    }

    List<RaftPeer> voters() {
        return List.copyOf(division.getRaftConf().getCurrentPeers());
    }

    List<RaftPeer> listeners() {
        return List.copyOf(division.getRaftConf().getCurrentPeers(RaftPeerRole.LISTENER));
    }

    /**
     * Returns false while a change of the voters is in progress. Until the change is committed, a majority of the
     * previous voters must agree as well.
     */
    boolean hasSettledVoters() {
        RaftConfiguration voters = division.getRaftConf();
        return voters.getPreviousPeers().isEmpty() && voters.getLogEntryIndex() <= committed();
    }

    /**
     * Takes a snapshot of the state that this node has applied. No snapshot is taken if nothing was applied since the
     * last one.
     */
    CompletableFuture<RaftClientReply> takeSnapshot(Duration deadline) {
        return server.snapshotManagementAsync(SnapshotManagementRequest.newCreate(
                client, server.getId(), group, lastCall.incrementAndGet(), deadline.toMillis()));
    }

    /**
     * Changes the voters and the listeners. The request fails if the current voters differ from {@code present}. A new voter
     * starts voting once it has caught up.
     */
    CompletableFuture<RaftClientReply> changeVoters(
            List<RaftPeer> present, List<RaftPeer> next, List<RaftPeer> nextListeners) throws IOException {
        return server.setConfigurationAsync(new SetConfigurationRequest(
                client,
                server.getId(),
                group,
                lastCall.incrementAndGet(),
                SetConfigurationRequest.Arguments.newBuilder()
                        .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                        .setServersInCurrentConf(present)
                        .setServersInNewConf(next)
                        .setListenersInCurrentConf(listeners())
                        .setListenersInNewConf(nextListeners)
                        .build()));
    }

    /** Gives up leadership, so that the voters elect a new leader. */
    CompletableFuture<RaftClientReply> stepDown() throws IOException {
        return transferLeadership((RaftPeerId) null, Duration.ofSeconds(1));
    }

    /** Transfers leadership to the given node, whichever Raft incarnation it currently has. */
    CompletableFuture<RaftClientReply> transferLeadership(NodeId to, Duration deadline) throws IOException {
        RaftPeerId target = division.getRaftConf().getAllPeers().stream()
                .map(RaftPeer::getId)
                .filter(peer -> RaftNames.node(peer).equals(to))
                .findFirst()
                .orElseThrow(() -> new IOException(to + " is not a Raft voter"));
        return transferLeadership(target, deadline).whenComplete((reply, failure) -> {
            if (failure != null || !reply.isSuccess()) {
                leadOrStepDown();
            }
        });
    }

    /**
     * Steps down if this leader still rejects commands after a failed leadership transfer. When the call to the next
     * leader fails immediately, Ratis 3.3 keeps rejecting every command as if the transfer were in progress. That state
     * lasts until a leader is elected, which may be this node again.
     */
    private void leadOrStepDown() {
        var _ = send(() -> submit(CommandCodec.encode(new ClusterCommand.Observe())))
                .thenCompose(reply -> reply.getException() instanceof LeaderSteppingDownException
                        ? send(this::stepDown)
                        : CompletableFuture.completedFuture(reply))
                .whenComplete((reply, failure) -> {
                    if (failure != null) {
                        LOG.atWarn()
                                .log(
                                        "could not determine whether this node is still the Raft leader: {}",
                                        failure.toString());
                    }
                });
    }

    private static CompletableFuture<RaftClientReply> send(Request request) {
        try {
            return request.begin();
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public void close() {
        RaftShutdown.closeUntil(server, listen, this::isClosed);
        if (isClosed()) {
            // Ratis grants votes under this lock, and a vote that was requested at the last moment may still be being
            // written.
            synchronized (division) {
                flushVotes();
            }
        }
    }

    private boolean isClosed() {
        return division.getInfo().getLifeCycleState() == LifeCycle.State.CLOSED;
    }

    private void flushVotes() {
        try {
            LostVotes.flushVotes(directory);
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not confirm that the last Raft vote was flushed to disk");
        }
    }

    private CompletableFuture<RaftClientReply> transferLeadership(@Nullable RaftPeerId target, Duration deadline)
            throws IOException {
        return server.transferLeadershipAsync(new TransferLeadershipRequest(
                client, server.getId(), group, lastCall.incrementAndGet(), target, deadline.toMillis()));
    }

    private Optional<NodeId> leader() {
        DivisionInfo info = division.getInfo();
        return info.isAlive() ? Optional.ofNullable(info.getLeaderId()).map(RaftNames::node) : Optional.empty();
    }

    private static Optional<String> failureReason(String what, LifeCycle.State state) {
        boolean isDead = switch (state) {
            case NEW, STARTING, RUNNING, PAUSING, PAUSED -> false;
            case EXCEPTION, CLOSING, CLOSED -> true;
        };
        return isDead ? Optional.of("the " + what + " is in state " + state) : Optional.empty();
    }

    /** Returns the innermost cause that has a message. */
    private static Throwable rootOf(Throwable failure) {
        Throwable root = failure;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause.getMessage() != null) {
                root = cause;
            }
        }
        return root;
    }

    private interface Request {
        CompletableFuture<RaftClientReply> begin() throws IOException;
    }
}

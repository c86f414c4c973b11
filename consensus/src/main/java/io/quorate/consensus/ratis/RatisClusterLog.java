package io.quorate.consensus.ratis;

import io.quorate.common.host.FailureText;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.log.LogStorage;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.ratis.grpc.server.GrpcServices;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the Raft log with Apache Ratis. This class is thread-safe.
 *
 * <p>Futures complete on the {@code log-outcomes} thread, and listeners are called on the {@code log-listener} thread.
 * Callbacks on either thread must not block.
 */
public final class RatisClusterLog implements ClusterLog, LogStorage {
    private static final Logger LOG = LoggerFactory.getLogger(RatisClusterLog.class);

    private final AtomicReference<@Nullable String> failureReason = new AtomicReference<>();
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private final Submissions submissions = new Submissions();
    private final StallWatch stall = new StallWatch();
    private final LogListener listener;
    private final StoredFormat storedFormat = new StoredFormat();
    private final MarkerWriter marker;
    private final Replica replica;
    private final RaftNode node;
    private final LeaderDuties leaderDuties;
    private final VoterChanges voterChanges;
    private final FormatSnapshots formatSnapshots;
    private final LinkWatch links;
    private final ElectionLinks electionLinks;

    private RatisClusterLog(RatisSettings settings, GrpcServices.Customizer network) throws LogStartException {
        LogEvents events = new Events();
        marker = new MarkerWriter(
                settings.marker(), settings.raftDirectory().groupDirectory(), StoredLogCheck.prepare(settings), events);
        replica = new Replica(events);
        listener = new LogListener(replica::applied, this::leadership, this::watch, this::died);
        node = RaftNode.start(
                settings,
                new LogStateMachine(replica, storedFormat, marker, events),
                division -> new FollowerRequests(division, marker, events, this::canRepair),
                network);
        leaderDuties = new LeaderDuties(node, submissions, settings.tuning());
        voterChanges = new VoterChanges(node);
        formatSnapshots = new FormatSnapshots(node, submissions, storedFormat);
        links = new LinkWatch(node);
        links.start();
        electionLinks = new ElectionLinks(node);
        electionLinks.start();
        listener.start();
    }

    /**
     * Starts the Raft server, and returns without waiting for a leader.
     *
     * @throws LogStartException if the server cannot be started; no thread is left running in that case
     */
    public static RatisClusterLog open(RatisSettings settings) throws LogStartException {
        return open(settings, (builder, types) -> builder);
    }

    static RatisClusterLog open(RatisSettings settings, GrpcServices.Customizer network) throws LogStartException {
        return new RatisClusterLog(settings, network);
    }

    @Override
    public CompletableFuture<ProposalOutcome> propose(ClusterCommand command, Duration deadline) {
        byte[] bytes = CommandCodec.encode(command);
        return submissions.request(deadline, ProposalOutcome.Unknown::new, answer -> submit(bytes, answer));
    }

    @Override
    public AppliedState applied() {
        return replica.applied();
    }

    @Override
    public Leadership leadership() {
        return node.leadership();
    }

    @Override
    public void subscribe(Consumer<AppliedState> subscriber) {
        listener.subscribe(subscriber);
    }

    @Override
    public CompletableFuture<Boolean> transferLeadership(NodeId to, Duration deadline) {
        return submissions.request(
                deadline,
                reason -> {
                    LOG.atInfo().addKeyValue("to", to).log("could not transfer Raft leadership: {}", reason);
                    return false;
                },
                answer -> transfer(to, deadline, answer));
    }

    @Override
    public void stepDown() {
        leaderDuties.stepDown();
    }

    @Override
    public boolean isVoter(Member member) {
        return (member.isVoter() ? node.voters() : node.listeners()).contains(RaftNames.peer(member));
    }

    @Override
    public int format() {
        return storedFormat.stored();
    }

    @Override
    public void storeInFormat(int version) {
        storedFormat.require(version);
    }

    @Override
    public LogHealth health() {
        Optional<String> reason = Optional.ofNullable(failureReason.get()).or(node::failureReason);
        return reason.<LogHealth>map(LogHealth.Dead::new).orElseGet(LogHealth.Healthy::new);
    }

    /** Returns true if this node has never stored a log entry or a snapshot, either as a follower or as the leader. */
    public boolean isEmpty() {
        return node.hasEmptyLog();
    }

    /**
     * Returns the number of voters as far as this node knows. Returns empty while a change of the voters is not yet
     * committed, because the voters being removed may still be needed.
     */
    OptionalInt voters() {
        return node.hasSettledVoters() ? OptionalInt.of(node.voters().size()) : OptionalInt.empty();
    }

    @Override
    public void close() {
        if (isClosed.getAndSet(true)) {
            return;
        }
        failureReason.compareAndSet(null, "the Raft log is closed");
        submissions.close();
        links.close();
        electionLinks.close();
        listener.close();
        node.close();
    }

    private void submit(byte[] command, CompletableFuture<ProposalOutcome> answer) {
        if (!node.isReadyLeader()) {
            ProposalOutcome notLeader = new ProposalOutcome.NotLeader(node.otherLeader());
            submissions.outcomes().execute(() -> answer.complete(notLeader));
            return;
        }
        try {
            var _ = node.submit(command)
                    .whenCompleteAsync(
                            (reply, failure) -> answer.complete(Outcomes.of(reply, failure)), submissions.outcomes());
        } catch (IOException e) {
            answer.complete(Outcomes.unknown(e));
        }
    }

    private void transfer(NodeId to, Duration deadline, CompletableFuture<Boolean> answer) {
        try {
            var _ = node.transferLeadership(to, deadline)
                    .whenCompleteAsync(
                            (reply, failure) -> answer.complete(failure == null && reply.isSuccess()),
                            submissions.outcomes());
        } catch (IOException e) {
            LOG.atInfo().addKeyValue("to", to).log("could not transfer Raft leadership: {}", FailureText.of(e));
            answer.complete(false);
        }
    }

    private boolean canRepair() {
        return replica.applied().state().formatVersion() >= ClusterCommand.REPAIR_FORMAT;
    }

    private boolean watch() {
        if (marker.isDisqualified()) {
            node.stopElections();
            return false;
        }
        long now = System.nanoTime();
        leaderDuties.poll(now, replica.applied());
        voterChanges.poll(now, replica::applied);
        formatSnapshots.poll(now, replica.applied().state());
        stall.observe(now, node.hasLeader(), node.committed(), node.applied()).ifPresent(this::died);
        return node.otherLeader().isPresent();
    }

    private void died(String reason) {
        if (failureReason.compareAndSet(null, reason)) {
            LOG.atError().log("the Raft log on this node has failed: {}", reason);
        }
        listener.changed();
    }

    /**
     * Forwards Ratis events. Events can arrive while the server is starting, before all fields of the enclosing object
     * are set.
     */
    private final class Events implements LogEvents {
        @Override
        public void changed() {
            listener.changed();
        }

        @Override
        public void died(String reason) {
            RatisClusterLog.this.died(reason);
        }
    }
}

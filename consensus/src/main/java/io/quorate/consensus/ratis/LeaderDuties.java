package io.quorate.consensus.ratis;

import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftClientReply;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the tasks of a Raft leader that Ratis 3.3 omits. A single thread calls this class about every 100 ms. */
final class LeaderDuties {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderDuties.class);
    private static final Duration DEADLINE = Duration.ofSeconds(2);
    private static final int POLLS_UNTIL_STEP_DOWN = 3;
    private static final int TIMEOUTS_UNTIL_READY = 3;

    private final RaftNode node;
    private final Submissions submissions;
    private final RaftTuning tuning;
    private final LeaderLag lag = new LeaderLag();
    private int pollsWithoutMajority;
    private long lastApplied = -1;
    private long lastCommitted = Long.MIN_VALUE;
    private long committedAtNanos;
    private long idleSinceNanos;
    private long timeoutsUntilReady = TIMEOUTS_UNTIL_READY;

    LeaderDuties(RaftNode node, Submissions submissions, RaftTuning tuning) {
        this.node = node;
        this.submissions = submissions;
        this.tuning = tuning;
    }

    void poll(long nanos, AppliedState applied) {
        stepDownWhenPartitioned(nanos);
        stepDownWhenNeverReady(applied.index());
        handOverWhenLagging(nanos, applied.state().lease().map(Lease::holder));
        writeWhenIdle(nanos, applied.index());
    }

    /** Transfers leadership if only this node's disk delays the log. The agent's control loop may hang on the same disk. */
    private void handOverWhenLagging(long nanos, Optional<NodeId> holder) {
        Map<NodeId, Long> stored = node.applied() < node.lastIndex() ? node.storedByFollowers() : Map.of();
        int majority = (stored.size() + 1) / 2 + 1;
        if (stored.size() < majority) {
            lag.reset();
            return;
        }
        long byMajority = stored.values().stream().sorted().toList().get(stored.size() - majority);
        if (lag.observe(nanos, node.lastIndex(), byMajority, node.applied())) {
            NodeId next = stored.entrySet().stream()
                    .filter(voter -> voter.getValue() >= byMajority)
                    .map(Map.Entry::getKey)
                    .min(Comparator.comparing(voter -> holder.equals(Optional.of(voter))))
                    .orElseThrow();
            submit(() -> node.isReadyLeader() ? node.transferLeadership(next, DEADLINE) : node.stepDown());
            LOG.atWarn()
                    .log("giving up Raft leadership: this node stores entries much more slowly than the other voters");
        }
    }

    void stepDown() {
        submit(node::stepDown);
    }

    /**
     * Steps down if this leader cannot reach a majority. Ratis checks for a majority only after an election timeout
     * without any other event, so a partitioned leader that receives commands more often than that would remain leader
     * forever. A leader that is not ready yet accepts no commands and is left to Ratis. It may still be connecting to its
     * followers, and a second election could outlast the lease.
     */
    private void stepDownWhenPartitioned(long nanos) {
        if (node.committed() != lastCommitted) {
            lastCommitted = node.committed();
            committedAtNanos = nanos;
        }
        // A recent commit proves a majority, and is much cheaper to check. It may be one poll older than it seems.
        boolean isProven = nanos - committedAtNanos
                < tuning.electionTimeoutMax()
                        .minusMillis(LogListener.POLL_MILLIS)
                        .toNanos();
        boolean isPartitioned = !isProven && node.isReadyLeader() && node.lacksMajorityFor(tuning.electionTimeoutMax());
        pollsWithoutMajority = isPartitioned ? pollsWithoutMajority + 1 : 0;
        if (pollsWithoutMajority == POLLS_UNTIL_STEP_DOWN) {
            pollsWithoutMajority = 0;
            LOG.atWarn().log("stepping down as Raft leader: could not reach a majority of the voters");
            submit(node::stepDown);
        }
    }

    /**
     * Steps down if the first entry of this leader's term is not committed in time. If the replies to that entry are
     * lost, Ratis neither repeats it nor accepts commands, while its heartbeats prevent an election. The limit doubles
     * until a command is applied, so that a leader with slow disks still becomes ready.
     */
    private void stepDownWhenNeverReady(long applied) {
        Duration limit = tuning.electionTimeoutMax().multipliedBy(timeoutsUntilReady);
        if (applied != lastApplied) {
            timeoutsUntilReady = TIMEOUTS_UNTIL_READY;
        } else if (!node.isReadyLeader() && node.hasLedFor(limit)) {
            timeoutsUntilReady *= 2;
            LOG.atWarn().log("stepping down as Raft leader: could not commit the first entry of the term");
            submit(node::stepDown);
        }
    }

    /**
     * Appends a no-op entry when the Raft log has been idle. Ratis notices that a follower has lost the end of its log
     * only when the leader has entries to send (RATIS-2523).
     */
    private void writeWhenIdle(long nanos, long applied) {
        if (applied != lastApplied || !node.isReadyLeader()) {
            lastApplied = applied;
            idleSinceNanos = nanos;
        } else if (nanos - idleSinceNanos > tuning.idleWriteInterval().toNanos()) {
            idleSinceNanos = nanos;
            submit(() -> node.submit(CommandCodec.encode(new ClusterCommand.Observe())));
        }
    }

    private void submit(Submission submission) {
        CompletableFuture<String> _ = submissions.request(DEADLINE, reason -> reason, answer -> {
            try {
                var ignored = submission
                        .submit()
                        .whenCompleteAsync((reply, failure) -> answer.complete("done"), submissions.outcomes());
            } catch (IOException e) {
                answer.complete(e.toString());
            }
        });
    }

    /** Submits a request to Ratis. A later poll shows whether the request took effect. */
    private interface Submission {
        CompletableFuture<RaftClientReply> submit() throws IOException;
    }
}

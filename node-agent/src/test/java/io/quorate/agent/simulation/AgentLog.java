package io.quorate.agent.simulation;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives one simulated agent access to the Raft log, through its own Raft member and through the leader's member over
 * the network.
 */
public final class AgentLog implements ClusterLog {
    private static final Logger LOG = LoggerFactory.getLogger(AgentLog.class);
    private static final long RETRY = 50 * Dice.MS;

    private final RaftMember member;
    private final Network network;
    private final SimProcess process;
    private final Runnable wake;
    private final Dice dice;
    private boolean isClosed;
    private final List<Consumer<AppliedState>> listeners = new ArrayList<>();

    /**
     * Creates the log client of one agent.
     *
     * @param wake runs whenever something may have changed
     */
    AgentLog(RaftMember member, Network network, SimProcess process, Runnable wake, Dice dice) {
        this.member = member;
        this.network = network;
        this.process = process;
        this.wake = wake;
        this.dice = dice;
    }

    /** Proposes a command on the local member, as the coordinator does. */
    @Override
    public CompletableFuture<ProposalOutcome> propose(ClusterCommand command, Duration deadline) {
        Answer answer = new Answer(deadline);
        if (isClosed) {
            answer.complete(new ProposalOutcome.NotLeader(Optional.empty()));
        } else {
            member.propose(command, outcome -> process.after(0, () -> answer.complete(outcome)));
        }
        return answer.future;
    }

    /**
     * Forwards a command to the current leader, as any node does. Retries as long as it is certain that no leader has
     * accepted the command.
     */
    CompletableFuture<ProposalOutcome> route(ClusterCommand command, Duration deadline) {
        Answer answer = new Answer(deadline);
        tryOnce(command, answer);
        return answer.future;
    }

    private void tryOnce(ClusterCommand command, Answer answer) {
        Optional<NodeId> leader = member.leadership().leader();
        if (answer.future.isDone()) {
            return;
        }
        if (leader.isEmpty() || !network.isOpen(member.id(), leader.get())) {
            process.after(RETRY, () -> tryOnce(command, answer));
            return;
        }
        answer.isSubmitted = true;
        RaftMember leading = member.other(leader.get());
        network.send(
                member.id(),
                leading.id(),
                () -> leading.propose(
                        command,
                        outcome -> reply(leading, () -> {
                            answered(command, answer, outcome);
                        })));
    }

    private void reply(RaftMember from, Runnable arrival) {
        network.send(from.id(), member.id(), () -> process.after(0, arrival));
    }

    private void answered(ClusterCommand command, Answer answer, ProposalOutcome outcome) {
        if (outcome instanceof ProposalOutcome.NotLeader) {
            answer.isSubmitted = false;
            process.after(RETRY, () -> tryOnce(command, answer));
        } else {
            answer.complete(outcome);
        }
    }

    void notifyListeners() {
        AppliedState newest = member.applied();
        listeners.forEach(listener -> notifyListener(listener, newest));
        wake.run();
    }

    /** Notifies a listener. As in the real Raft log, a listener that fails does not stop processing. */
    private static void notifyListener(Consumer<AppliedState> listener, AppliedState newest) {
        try {
            listener.accept(newest);
        } catch (RuntimeException failed) {
            LOG.atError().setCause(failed).log("a Raft log listener failed");
        }
    }

    @Override
    public AppliedState applied() {
        return member.applied();
    }

    @Override
    public boolean isVoter(Member asked) {
        return true;
    }

    @Override
    public Leadership leadership() {
        Leadership seen = member.leadership();
        return isClosed ? new Leadership(seen.term(), Optional.empty(), false) : seen;
    }

    @Override
    public void subscribe(Consumer<AppliedState> listener) {
        listeners.add(listener);
    }

    @Override
    public CompletableFuture<Boolean> transferLeadership(NodeId to, Duration deadline) {
        CompletableFuture<Boolean> moved = new CompletableFuture<>();
        process.after(dice.millis(20, 600), () -> {
            moved.complete(!isClosed && member.transferTo(to));
            wake.run();
        });
        return moved;
    }

    @Override
    public LogHealth health() {
        return new LogHealth.Healthy();
    }

    @Override
    public void close() {
        isClosed = true;
        listeners.clear();
    }

    /** The outcome of a proposal, which is completed no later than its deadline. */
    private final class Answer {
        private final CompletableFuture<ProposalOutcome> future = new CompletableFuture<>();
        private boolean isSubmitted;

        Answer(Duration deadline) {
            process.after(
                    deadline.toNanos(),
                    () -> complete(
                            isSubmitted
                                    ? new ProposalOutcome.Unknown("no answer within " + deadline)
                                    : new ProposalOutcome.NotLeader(Optional.empty())));
        }

        void complete(ProposalOutcome outcome) {
            if (future.complete(outcome)) {
                wake.run();
            }
        }
    }

    @Override
    public void stepDown() {
        member.stepDown();
    }
}

package io.quorate.agent.feature.upgrade;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A single-node Raft log that starts from a given state and can drop replies. */
public final class StateLog implements ClusterLog {
    private AppliedState applied;
    private int lost;

    StateLog(ClusterState state) {
        applied = new AppliedState(1, state);
    }

    synchronized void loseAnswers(int count) {
        lost = count;
    }

    synchronized Transition apply(ClusterCommand command) {
        Transition transition = ClusterStateMachine.apply(applied.state(), command);
        applied = new AppliedState(applied.index() + 1, transition.state());
        return transition;
    }

    @Override
    public synchronized CompletableFuture<ProposalOutcome> propose(ClusterCommand command, Duration deadline) {
        Transition transition = apply(command);
        if (lost > 0) {
            lost--;
            return CompletableFuture.completedFuture(new ProposalOutcome.Unknown("lost"));
        }
        return CompletableFuture.completedFuture(transition
                .rejection()
                .<ProposalOutcome>map(why -> new ProposalOutcome.Rejected(applied.index(), why))
                .orElseGet(() -> new ProposalOutcome.Applied(applied.index())));
    }

    @Override
    public synchronized AppliedState applied() {
        return applied;
    }

    @Override
    public Leadership leadership() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void subscribe(Consumer<AppliedState> listener) {}

    @Override
    public CompletableFuture<Boolean> transferLeadership(NodeId to, Duration deadline) {
        return CompletableFuture.completedFuture(false);
    }

    @Override
    public boolean isVoter(Member member) {
        return true;
    }

    @Override
    public LogHealth health() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}

    @Override
    public void stepDown() {
        throw new UnsupportedOperationException("this log has no slow links");
    }
}

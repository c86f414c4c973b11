package io.quorate.agent.rpc;

import io.grpc.StatusRuntimeException;
import io.quorate.agent.decision.Wording;
import io.quorate.agent.decision.operator.OperatorRule;
import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.AddMember;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.CancelClusterRelease;
import io.quorate.consensus.command.ClusterCommand.ChangeMember;
import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ReleaseCluster;
import io.quorate.consensus.command.ClusterCommand.RemoveMember;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Takes what an operator asked for to the log, if this node coordinates; turns every other outcome into its refusal. */
public final class OperatorCommands {
    private static final Duration CONFIRMATION_DEADLINE = Duration.ofSeconds(1);
    private static final Duration DEADLINE = Duration.ofSeconds(5);

    private final ClusterLog log;
    private final Journal journal;

    public OperatorCommands(ClusterLog log, Journal journal) {
        this.log = log;
        this.journal = journal;
    }

    /** @throws io.grpc.StatusRuntimeException with the coordinator's address, if this node does not coordinate */
    public void requireCoordinator() {
        Leadership leadership = log.leadership();
        if (!leadership.isSelfReady()) {
            throw Refusals.elsewhere(leadership.leader(), log.applied().state());
        }
    }

    public boolean isVoter(Member member) {
        return log.isVoter(member);
    }

    /** Whether a majority confirms now what this node knows; false at once when it does not coordinate. */
    public CompletableFuture<Boolean> confirm() {
        if (!log.leadership().isSelfReady()) {
            return CompletableFuture.completedFuture(false);
        }
        return log.propose(new ClusterCommand.Observe(), CONFIRMATION_DEADLINE).thenApply(ProposalOutcome::isApplied);
    }

    /** For what only a coordinator may answer: fails unless a majority confirms now that this node is one. */
    public CompletableFuture<Void> requireConfirmed() {
        return log.propose(new ClusterCommand.Observe(), CONFIRMATION_DEADLINE).thenAccept(outcome -> {
            if (outcome instanceof ProposalOutcome.NotLeader notLeader) {
                throw Refusals.elsewhere(notLeader.leader(), log.applied().state());
            }
            if (!outcome.isApplied()) {
                throw Refusals.unknown("no majority has confirmed that this node still coordinates");
            }
        });
    }

    /**
     * Completes with what the reply says of the state once the command is applied, else with the refusal. The command is never passed on to another
     * leader: this node's state would not show it yet. The caller is sent there instead.
     */
    public <T> CompletableFuture<T> apply(ClusterCommand command, Function<ClusterState, T> reply) {
        requireCoordinator();
        return log.propose(command, DEADLINE)
                .whenComplete((outcome, unused) -> note(command, outcome))
                .thenApply(outcome ->
                        outcome.<Supplier<T>>accept(new Reading<>(reply)).get());
    }

    private void note(ClusterCommand command, ProposalOutcome outcome) {
        Epoch epoch = log.applied().state().lastEpoch();
        if (!outcome.isApplied()) {
            return;
        }
        if (command instanceof PauseCluster pause) {
            journal.note(
                    Note.asked(epoch, "pauses the cluster: no automatic action, no failover", pause.requestedBy()));
        } else if (command instanceof ResumeCluster resume) {
            journal.note(Note.asked(epoch, "resumes the cluster", resume.requestedBy()));
        } else if (command instanceof BeginSwitchover begin) {
            String what = "begins " + Wording.word(begin.kind()) + " " + begin.id() + " to " + begin.to();
            journal.note(Note.asked(epoch, what, begin.requestedBy()));
        } else if (command instanceof AddMember add) {
            String instead = add.inPlaceOf().map(node -> " in place of " + node).orElse("");
            journal.note(Note.asked(epoch, "adds member " + add.member().id() + instead, add.requestedBy()));
        } else if (command instanceof RemoveMember remove) {
            journal.note(Note.asked(epoch, "removes member " + remove.node(), remove.requestedBy()));
        } else if (command instanceof ChangeMember change) {
            journal.note(Note.asked(epoch, change.change().words(), change.requestedBy()));
        } else if (command instanceof ChangeSettings change) {
            String what = "changes PostgreSQL's settings to version "
                    + change.version().number();
            journal.note(Note.asked(epoch, what, change.version().requestedBy()));
        } else if (command instanceof ReleaseCluster release) {
            String what = "releases the cluster: the data of " + release.holder() + " go back to their owner";
            journal.note(Note.asked(epoch, what, release.requestedBy()));
        } else if (command instanceof CancelClusterRelease cancel) {
            journal.note(Note.asked(epoch, "has the cluster go on: it is not released", cancel.requestedBy()));
        }
    }

    /** An operator had this node do something with its own server. */
    public void noteOrder(String what, String requestedBy) {
        journal.note(Note.asked(log.applied().state().lastEpoch(), what, requestedBy));
    }

    /** An operator asked for something that cannot be now. */
    public void noteRefusal(OperatorRule rule, List<String> reasons, String requestedBy) {
        journal.note(Note.refused(log.applied().state().lastEpoch(), rule, reasons, requestedBy));
    }

    /** Notes it when what an operator asks for is refused, at once or by the log. */
    public <T> CompletableFuture<T> judge(OperatorRule rule, String requestedBy, Supplier<CompletableFuture<T>> request) {
        CompletableFuture<T> answer;
        try {
            answer = request.get();
        } catch (StatusRuntimeException refused) {
            answer = CompletableFuture.failedFuture(refused);
        }
        return answer.whenComplete((value, failure) ->
                Refusals.reason(failure).ifPresent(reason -> noteRefusal(rule, List.of(reason), requestedBy)));
    }

    private final class Reading<T> implements ProposalOutcome.Handler<Supplier<T>> {
        private final Function<ClusterState, T> reply;

        Reading(Function<ClusterState, T> reply) {
            this.reply = reply;
        }

        @Override
        public Supplier<T> applied(ProposalOutcome.Applied outcome) {
            return () -> reply.apply(log.applied().state());
        }

        @Override
        public Supplier<T> rejected(ProposalOutcome.Rejected outcome) {
            throw Refusals.refused(outcome.rejection());
        }

        @Override
        public Supplier<T> notLeader(ProposalOutcome.NotLeader outcome) {
            throw Refusals.elsewhere(outcome.leader(), log.applied().state());
        }

        @Override
        public Supplier<T> unknown(ProposalOutcome.Unknown outcome) {
            throw Refusals.unknown(outcome.reason());
        }
    }
}
